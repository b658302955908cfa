using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Content.Torrents;

/// <summary>One file of a torrent.</summary>
/// <param name="Path">Relative path with '/' separators; see <see cref="ModelPath"/>.</param>
/// <param name="Bytes">The file's size.</param>
/// <param name="PiecesRoot">BEP 52 root; zero for an empty file.</param>
/// <param name="PadBytes">Zero padding after it in the v1 data; 0 if the torrent has none there.</param>
/// <param name="FirstPiece">Its first piece; for an empty file, the next file's first piece.</param>
/// <param name="Pieces">Number of pieces it covers. Each piece belongs to exactly one file.</param>
public sealed record MetainfoFileEntry(
    string Path, long Bytes, Hash256 PiecesRoot, long PadBytes, int FirstPiece, int Pieces);

/// <summary>Parsed metainfo with an empty reason, or null with the reason it was rejected.</summary>
public sealed record MetainfoParseResult(Metainfo? Metainfo, string Reason);

/// <summary>A torrent's info-hashes: v2, v1, and that of the derived v1-only torrent, if known.</summary>
public sealed record InfoHashes(Hash256 V2, ImmutableArray<byte> V1, ImmutableArray<byte> Version1Only = default);

/// <summary>
/// An immutable, internally consistent .torrent in the catalogue's canonical form (BEP 3, 47 and 52): a v1/v2 hybrid or
/// v2 only, whose info dictionary contains only names, sizes and hashes.
/// </summary>
public sealed class Metainfo
{
    /// <summary>Maximum size of a .torrent, in bytes.</summary>
    public const int MaxBytes = 64 << 20;
    /// <summary>Maximum number of files.</summary>
    public const int MaxFiles = 200_000;
    /// <summary>Maximum number of pieces.</summary>
    public const int MaxPieces = 1 << 20;

    // Space for the keys and hints around the hashes, so that the buffer need not grow.
    private const int SpareBytes = 4096;

    private readonly MetainfoHashes? _hashes;
    private readonly Func<Metainfo>? _load;
    private readonly ImmutableArray<byte> _version1InfoHash;

    // The derived v1-only info-hash may be unset; it is then computed when needed.
    internal Metainfo(
        string name, long pieceLength, ImmutableArray<MetainfoFileEntry> files, InfoHashes infoHashes,
        MetainfoHashes hashes)
    {
        (Name, PieceLength, Files, _hashes) = (name, pieceLength, files, hashes);
        Bytes = files.Sum(file => file.Bytes);
        Pieces = files[^1].FirstPiece + files[^1].Pieces;
        (InfoHashV2, InfoHashV1, _version1InfoHash) = infoHashes;
    }

    private Metainfo(Metainfo full, Func<Metainfo> load)
    {
        (Name, PieceLength, Files, Bytes, Pieces) = (full.Name, full.PieceLength, full.Files, full.Bytes, full.Pieces);
        (InfoHashV1, InfoHashV2) = (full.InfoHashV1, full.InfoHashV2);
        (_version1InfoHash, _load) = (full.GetVersion1InfoHash(), load);
    }

    /// <summary>
    /// Parses and validates an untrusted .torrent of at most <see cref="MaxBytes"/>, copying the bytes. Trackers, web
    /// seeds and comments are ignored; see <see cref="ToEngineBytes"/>.
    /// </summary>
    public static MetainfoParseResult Parse(ReadOnlyMemory<byte> bytes) =>
        MetainfoParser.Parse(bytes, isTrusted: false);

    /// <summary>
    /// Parses a .torrent without checking its piece layers against their roots, which is most of the work. The result
    /// refers to <paramref name="bytes"/> instead of copying them.
    /// </summary>
    /// <param name="bytes">The .torrent.</param>
    /// <param name="known">Precomputed info-hashes, which are not verified; null to compute them.</param>
    public static MetainfoParseResult ParseTrusted(ReadOnlyMemory<byte> bytes, InfoHashes? known = null) =>
        MetainfoParser.Parse(bytes, isTrusted: true, known);

    /// <summary>The torrent's name, which is the folder that contains its files.</summary>
    public string Name { get; }
    /// <summary>Piece length in bytes, a power of two.</summary>
    public long PieceLength { get; }
    /// <summary>The files in the order in which the torrent lists them, without padding files.</summary>
    public ImmutableArray<MetainfoFileEntry> Files { get; }
    /// <summary>Total size of the files in bytes, excluding padding.</summary>
    public long Bytes { get; }
    /// <summary>Number of pieces.</summary>
    public int Pieces { get; }
    /// <summary>SHA-1 of the info dictionary, 20 bytes; empty for a v2-only torrent.</summary>
    public ImmutableArray<byte> InfoHashV1 { get; }
    /// <summary>SHA-256 of the info dictionary: the model id.</summary>
    public Hash256 InfoHashV2 { get; }
    /// <summary>Whether the torrent also has v1 data, so that v1 clients can use it.</summary>
    public bool IsHybrid => !InfoHashV1.IsEmpty;
    /// <summary>Whether this object holds the piece hashes, rather than loading them on demand.</summary>
    public bool HasHashes => _hashes is not null;

    private MetainfoHashes Hashes => _hashes ?? _load!().Hashes;

    /// <summary>
    /// Returns a copy that holds only the file list and the info-hashes. Members that need piece hashes call
    /// <paramref name="load"/> each time, and throw whatever it throws.
    /// </summary>
    public Metainfo WithoutHashes(Func<Metainfo> load) => new(this, load);

    /// <summary>Returns this metainfo with its piece hashes in memory, so that using them cannot fail.</summary>
    public Metainfo WithHashes() => _load?.Invoke() ?? this;

    /// <summary>Returns a piece's 20-byte SHA-1, over <see cref="GetPieceV1Bytes"/> bytes; empty if v2 only.</summary>
    public ReadOnlySpan<byte> GetPieceHashV1(int piece) =>
        IsHybrid ? Hashes.PiecesV1.Span.Slice(piece * 20, 20) : default;

    /// <summary>Returns the number of bytes that a piece's v1 hash covers: file data plus zero padding.</summary>
    public long GetPieceV1Bytes(int piece)
    {
        var file = Files[GetFileIndex(piece)];
        return Math.Min(PieceLength, file.Bytes + file.PadBytes - (piece - file.FirstPiece) * PieceLength);
    }

    /// <summary>Returns a piece's size without padding, from 1 to the piece length.</summary>
    public long GetPieceBytes(int piece)
    {
        var file = Files[GetFileIndex(piece)];
        return Math.Min(PieceLength, file.Bytes - (piece - file.FirstPiece) * PieceLength);
    }

    /// <summary>
    /// Returns a piece's BitTorrent v2 (BEP 52) hash: its piece layer entry, or the file's Merkle root if the file has
    /// only one piece. To compute it from block hashes, use <see cref="MerkleTree.ComputePieceHash"/> or
    /// <see cref="MerkleTree.ComputeSmallFileRoot"/>.
    /// </summary>
    public Hash256 GetPieceHashV2(int piece)
    {
        var file = Files[GetFileIndex(piece)];
        return file.Pieces == 1
            ? file.PiecesRoot
            : new Hash256(GetPieceLayer(file).Slice((piece - file.FirstPiece) * Hash256.Size, Hash256.Size));
    }

    /// <summary>Returns a file's piece layer, one hash per piece. Empty for a file of at most one piece.</summary>
    public ReadOnlySpan<byte> GetPieceLayer(MetainfoFileEntry file) =>
        file.Pieces > 1 ? Hashes.LayersByRoot[file.PiecesRoot].Span : default;

    /// <summary>Returns the index of the file that contains a piece. Empty files have no pieces.</summary>
    public int GetFileIndex(int piece)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(piece);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(piece, Pieces);
        return TorrentFileLayout.FindFile(Files, piece);
    }

    /// <summary>
    /// Returns a .torrent with only the info dictionary and piece layers, so that the torrent engine contacts no
    /// third-party trackers or web seeds.
    /// </summary>
    /// <param name="hints">DHT nodes and web seeds to add for other BitTorrent clients; null for none.</param>
    public byte[] ToEngineBytes(TorrentSourceHints? hints = null)
    {
        var hashes = Hashes;
        var writer = new BencodeWriter(hashes.Info.Length + hashes.Layers.Length + SpareBytes)
            .Dictionary().Bytes("info"u8).Raw(hashes.Info.Span);
        hints?.WriteNodes(writer);
        writer.Bytes("piece layers"u8).Raw(hashes.Layers.Span);
        hints?.WriteWebSeeds(writer);
        return writer.End().ToArray();
    }

    /// <summary>Returns the 20-byte info-hash of <see cref="ToVersion1Bytes"/>; empty if v2 only.</summary>
    public ImmutableArray<byte> GetVersion1InfoHash() => !_version1InfoHash.IsDefault ? _version1InfoHash
        : IsHybrid ? [.. Sha1.Compute(WriteVersion1Head(), Hashes.PiecesV1.Span, "e"u8)] : [];

    /// <summary>
    /// Derives a v1-only torrent with the same files, pieces and padding, for clients that cannot read hybrids or that
    /// reject two pad files with one name. It has its own info-hash, and every node derives the same one.
    /// </summary>
    /// <param name="hints">DHT nodes and web seeds to add for other BitTorrent clients; null for none.</param>
    /// <exception cref="InvalidOperationException">The torrent is not a hybrid.</exception>
    public byte[] ToVersion1Bytes(TorrentSourceHints? hints = null)
    {
        if (!IsHybrid)
            throw new InvalidOperationException($"{Name} is not a hybrid torrent, so no v1 torrent can be derived");
        var hashes = Hashes;
        var writer = new BencodeWriter(hashes.Info.Length + SpareBytes).Dictionary().Bytes("info"u8)
            .Raw(WriteVersion1Head()).Raw(hashes.PiecesV1.Span).End();
        hints?.WriteNodes(writer);
        hints?.WriteWebSeeds(writer);
        return writer.End().ToArray();
    }

    /// <summary>Writes the v1 info dictionary up to its first piece hash.</summary>
    private byte[] WriteVersion1Head()
    {
        var writer = new BencodeWriter().Dictionary().Bytes("files"u8);
        MetainfoBuilder.WriteFiles(
            writer, Files.Select(file => (file.Path, file.Bytes, file.PadBytes)), hasUniquePads: true);
        return writer.Bytes("name"u8).Text(Name).Bytes("piece length"u8).Number(PieceLength).Bytes("pieces"u8)
            .Raw(Encoding.ASCII.GetBytes(FormattableString.Invariant($"{Pieces * Sha1.Size}:"))).ToArray();
    }
}

/// <summary>The large sections of a .torrent, as views of its bytes. The v1 hashes are empty if v2 only.</summary>
internal sealed record MetainfoHashes(
    ReadOnlyMemory<byte> Info, ReadOnlyMemory<byte> Layers, ReadOnlyMemory<byte> PiecesV1,
    ImmutableSortedDictionary<Hash256, ReadOnlyMemory<byte>> LayersByRoot);
