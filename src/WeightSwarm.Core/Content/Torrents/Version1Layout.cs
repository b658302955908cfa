using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Content.Torrents;

/// <summary>
/// The files and v1 piece hashes of a model's hybrid or v1-only torrent. A magnet link yields no piece layers, which
/// <see cref="Metainfo"/> requires. Every file starts on a piece boundary.
/// </summary>
public sealed class Version1Layout
{
    private const int MaxPieceLength = 256 << 20;

    private readonly SortedDictionary<string, (int First, int Count)> _pieces = new(StringComparer.Ordinal);
    private readonly ThirdPartyTorrent _torrent;
    private readonly byte[] _hashes;
    private long _paddedBytes;

    private Version1Layout(ThirdPartyTorrent torrent, Hash256 id, int pieceLength, byte[] hashes) =>
        (_torrent, Id, PieceLength, _hashes) = (torrent, id, pieceLength, hashes);

    /// <summary>SHA-256 of the info dictionary, which for a hybrid is the model id.</summary>
    public Hash256 Id { get; }

    /// <inheritdoc cref="ThirdPartyTorrent.InfoHashes"/>
    public ImmutableArray<string> InfoHashes => _torrent.InfoHashes;

    /// <inheritdoc cref="Metainfo.Name"/>
    public string Name => _torrent.Name;

    /// <inheritdoc cref="Metainfo.Files"/>
    public ImmutableArray<ThirdPartyTorrentFile> Files => _torrent.Files;

    /// <summary>Piece length in bytes.</summary>
    public int PieceLength { get; }

    /// <summary>Number of pieces.</summary>
    public int Pieces => _hashes.Length / Sha1.Size;

    /// <summary>Parses an untrusted .torrent; null if it is malformed or not laid out as a model's is.</summary>
    public static Version1Layout? Parse(ReadOnlyMemory<byte> bytes)
    {
        if (ThirdPartyTorrent.Parse(bytes, out _) is not { } torrent
            || ModelPath.ValidateSegment(torrent.Name) is not null
            || !BencodeDocument.Parse(bytes, ThirdPartyTorrent.Limits, out _)!.Root.TryGet("info"u8, out var info)
            || !info.TryGet("files"u8, out var files) || !info.TryGet("pieces"u8, out var hashes)
            || !info.TryGet("piece length"u8, out var node) || !node.TryGetInteger(out var length)
            || length is < 1 or > MaxPieceLength) return null;
        var layout = new Version1Layout(torrent, Hash256.Compute(info.Span), (int)length, hashes.Span.ToArray());
        return files.Items.All(layout.TryAdd) && layout._pieces.Count == torrent.Files.Length ? layout : null;
    }

    /// <summary>Returns the pieces of one of the <see cref="Files"/>, in order.</summary>
    public IEnumerable<int> GetPieces(string path) => Enumerable.Range(_pieces[path].First, _pieces[path].Count);

    /// <summary>Whether a piece's data, padded with zeros to the piece length, matches its hash.</summary>
    public bool Matches(int piece, ReadOnlySpan<byte> padded) => _hashes.AsSpan(piece * Sha1.Size, Sha1.Size)
        .SequenceEqual(Sha1.Compute(padded[..(int)Math.Min(PieceLength, _paddedBytes - (long)piece * PieceLength)]));

    private bool TryAdd(BencodeNode node)
    {
        var (file, offset) = (ThirdPartyTorrent.ReadFile(node), _paddedBytes);
        if (file.Bytes < 0 || file.Bytes > (long)Pieces * PieceLength - offset) return false;
        _paddedBytes += file.Bytes;
        // The other attributes would create symbolic links and executable files.
        if (node.TryGet("attr"u8, out var attributes)) return attributes.Span.SequenceEqual("p"u8);
        var range = ((int)(offset / PieceLength), (int)((file.Bytes + PieceLength - 1) / PieceLength));
        return (file.Bytes == 0 || offset % PieceLength == 0) && ModelPath.Validate(file.Path) is null
            && file == Files.ElementAtOrDefault(_pieces.Count) && _pieces.TryAdd(file.Path, range);
    }
}
