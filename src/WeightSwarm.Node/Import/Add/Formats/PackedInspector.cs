using System.IO.Compression;
using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Node.Import.Add.Scanning;

namespace WeightSwarm.Node.Import.Add.Formats;

/// <summary>
/// Inspects a compressed file, such as joblib's. Decompresses up to a limit if .NET supports the format, and otherwise
/// reports the content as unknown.
/// </summary>
internal sealed class PackedInspector(string path, FileBytes bytes, CancellationToken cancellation)
{
    private const long MaxInflated = 256 << 20;

    /// <summary>Inspects the file.</summary>
    /// <param name="head">The file's first bytes.</param>
    /// <param name="isPickled">Whether the file name indicates a pickle.</param>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public FileFinding Inspect(ReadOnlySpan<byte> head, bool isPickled)
    {
        var by = FileSignature.Compression(head);
        var inner = new HeadParser(path);
        if (by == PackedBy.Other || !Run(by, inner))
            return Finding(isPickled, [Unknown.Of(path, "is compressed and was not inspected")]);
        if (FileSignature.IsPickle(inner.Bytes) || isPickled)
        {
            var pickle = new PickleParser(path);
            var isWhole = Run(by, pickle);
            if (pickle.IsMeant && isWhole) return Finding(false, Pickles.Hazards(path, pickle));
            return Finding(true, [Unknown.Of(path, "is a compressed pickle that could not be read in full")]);
        }
        return FileForms.Of("", inner.Bytes) == FileForm.Other
            ? Finding(isPickled, [])
            : Finding(isPickled, [Unknown.Of(path, "is compressed, and its content was not inspected")]);
    }

    private bool Run(PackedBy by, ChunkParser parser)
    {
        using var packed = new MemberStream(bytes);
        using Stream stream = by == PackedBy.Gzip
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

    private FileFinding Finding(bool isPickled, IEnumerable<Hazard> hazards) => new()
    {
        Path = path,
        Hazards = isPickled
            ? [new Hazard(HazardLabels.ContainsPickle, path, "is a compressed pickle"), .. hazards]
            : [.. hazards],
    };
}
