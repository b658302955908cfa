using System.IO.Compression;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Files;
using WeightSwarm.Import.Add.Scanning;

namespace WeightSwarm.Import.Add.Formats;

/// <summary>
/// Inspects a compressed file, such as joblib's. Decompresses up to a limit if .NET supports the format, and otherwise
/// reports the content as unknown.
/// </summary>
internal sealed class CompressedFileInspector(string path, FileRangeReader bytes, CancellationToken cancellation)
{
    private const long MaxInflated = 256 << 20;
    private const int ProbeBytes = 256;

    /// <summary>Inspects the file, given its first bytes and whether its name indicates a pickle.</summary>
    public FileInspectionResult Inspect(ReadOnlySpan<byte> head, bool isPickled)
    {
        var compression = FileTypeSniffer.DetectCompression(head);
        if (compression == CompressionFormat.Zlib && !StartsToInflate())
            return CreateResult(false, [UnknownContentWarning.Create(path, "has an unrecognised format")]);
        var inner = new LeadingBytesParser(path);
        if (compression == CompressionFormat.Other || !Run(compression, inner))
            return CreateResult(
                isPickled, [UnknownContentWarning.Create(path, "is compressed and was not inspected")]);
        if (FileTypeSniffer.IsPickle(inner.Bytes) || isPickled)
        {
            var pickle = new PickleParser(path);
            var isComplete = Run(compression, pickle);
            if (pickle.IsLikelyPickle && isComplete)
                return CreateResult(false, PickleSafetyWarnings.List(path, pickle));
            return CreateResult(
                true, [UnknownContentWarning.Create(path, "is a compressed pickle that could not be read in full")]);
        }
        return ModelFileClassifier.Classify("", inner.Bytes) == ModelFileKind.Other
            ? CreateResult(isPickled, [])
            : CreateResult(
                isPickled, [UnknownContentWarning.Create(path, "is compressed, and its content was not inspected")]);
    }

    // Raw numbers often match zlib's signature of two bytes. They fail at once, so a loader gets nothing from them.
    private bool StartsToInflate()
    {
        using var packed = new FileRangeStream(bytes);
        using var stream = new ZLibStream(packed, CompressionMode.Decompress);
        try
        {
            return stream.ReadAtLeast(new byte[ProbeBytes], ProbeBytes, throwOnEndOfStream: false) > 0;
        }
        catch (InvalidDataException)
        {
            return false;
        }
    }

    private bool Run(CompressionFormat compression, StreamingFileParser parser)
    {
        using var packed = new FileRangeStream(bytes);
        using Stream stream = compression == CompressionFormat.Gzip
            ? new GZipStream(packed, CompressionMode.Decompress) : new ZLibStream(packed, CompressionMode.Decompress);
        try
        {
            return StreamingParserRunner.Run(stream, parser, MaxInflated, cancellation);
        }
        catch (InvalidDataException)
        {
            return false;
        }
    }

    private FileInspectionResult CreateResult(bool isPickled, IEnumerable<FileSafetyWarning> hazards) => new()
    {
        Path = path,
        Hazards = isPickled
            ? [new FileSafetyWarning(ModelSafetyLabels.ContainsPickle, path, "is a compressed pickle"), .. hazards]
            : [.. hazards],
    };
}
