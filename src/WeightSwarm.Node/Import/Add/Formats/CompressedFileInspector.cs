using System.IO.Compression;
using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Node.Import.Add.Scanning;

namespace WeightSwarm.Node.Import.Add.Formats;

/// <summary>
/// Inspects a compressed file, such as joblib's. Decompresses up to a limit if .NET supports the format, and otherwise
/// reports the content as unknown.
/// </summary>
internal sealed class CompressedFileInspector(string path, FileBytes bytes, CancellationToken cancellation)
{
    private const long MaxInflated = 256 << 20;

    /// <summary>Inspects the file.</summary>
    /// <param name="head">The file's first bytes.</param>
    /// <param name="isPickled">Whether the file name indicates a pickle.</param>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public FileFinding Inspect(ReadOnlySpan<byte> head, bool isPickled)
    {
        var compression = FileSignature.DetectCompression(head);
        var inner = new HeadParser(path);
        if (compression == CompressionFormat.Other || !Run(compression, inner))
            return CreateFinding(isPickled, [UnknownHazard.Create(path, "is compressed and was not inspected")]);
        if (FileSignature.IsPickle(inner.Bytes) || isPickled)
        {
            var pickle = new PickleParser(path);
            var isComplete = Run(compression, pickle);
            if (pickle.IsLikelyPickle && isComplete) return CreateFinding(false, PickleHazards.List(path, pickle));
            return CreateFinding(
                true, [UnknownHazard.Create(path, "is a compressed pickle that could not be read in full")]);
        }
        return ModelFileClassifier.Classify("", inner.Bytes) == ModelFileKind.Other
            ? CreateFinding(isPickled, [])
            : CreateFinding(
                isPickled, [UnknownHazard.Create(path, "is compressed, and its content was not inspected")]);
    }

    private bool Run(CompressionFormat compression, ChunkParser parser)
    {
        using var packed = new MemberStream(bytes);
        using Stream stream = compression == CompressionFormat.Gzip
            ? new GZipStream(packed, CompressionMode.Decompress) : new ZLibStream(packed, CompressionMode.Decompress);
        try
        {
            return HeaderReader.Run(stream, parser, MaxInflated, cancellation);
        }
        catch (InvalidDataException)
        {
            return false;
        }
    }

    private FileFinding CreateFinding(bool isPickled, IEnumerable<Hazard> hazards) => new()
    {
        Path = path,
        Hazards = isPickled
            ? [new Hazard(HazardLabels.ContainsPickle, path, "is a compressed pickle"), .. hazards]
            : [.. hazards],
    };
}
