using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Tests.Core.Content.Models;

namespace WeightSwarm.Tests.Core.Replication.Audits;

/// <summary>
/// A small model with every awkward file size: empty, shorter than a leaf, exactly one leaf, one piece, one piece plus
/// a byte, and many pieces with a short last one. Slices of three pieces span several files.
/// </summary>
internal sealed class AuditedModel
{
    public const int PieceBytes = 4 * NaiveTorrent.Leaf, PiecesPerSlice = 3;

    private static readonly (string Path, int Bytes)[] _files =
    [
        ("a", 1), ("b", 0), ("c", NaiveTorrent.Leaf), ("d", NaiveTorrent.Leaf + 1), ("e", PieceBytes),
        ("f", PieceBytes + 1), ("g", 5 * PieceBytes + 3 * NaiveTorrent.Leaf + 7), ("h", 100), ("i", 0),
    ];

    private readonly byte[][] _contents;

    public AuditedModel()
    {
        _contents = [.. _files.Select((f, i) => NaiveTorrent.CreateContent(i + 1, f.Bytes))];
        var (result, bytes) = NaiveTorrent.Build(
            "model", PieceBytes, [.. _files.Select((f, i) => (f.Path, _contents[i]))]);
        Metainfo = result.Metainfo ?? throw new InvalidOperationException(result.Reason);
        Manifest = Manifest.Create(Metainfo, [.. _contents.Select(c => Hash256.Compute(c))]);
        var layout = SliceLayout.Compute(Metainfo, PieceBytes * PiecesPerSlice);
        Entry = new CatalogueEntry
        {
            ModelId = Metainfo.InfoHashV2,
            Model = "org/model",
            Revision = "1",
            InfoHashV1 = Metainfo.InfoHashV1,
            ManifestHash = Manifest.Hash,
            MetainfoHash = Hash256.Compute(bytes),
            MetainfoBytes = bytes.Length,
            PieceLength = PieceBytes,
            Pieces = Metainfo.Pieces,
            PiecesPerSlice = PiecesPerSlice,
            Bytes = Metainfo.Bytes,
            Files = Metainfo.Files.Length,
            Licence = "MIT",
            SliceLeaves = layout.SliceLeaves,
        };
        ByTorrent = SliceMerkleLeafMap.Create(Metainfo, PiecesPerSlice);
        ByManifest = SliceMerkleLeafMap.Create(Manifest, Entry);
    }

    public Metainfo Metainfo { get; }
    public Manifest Manifest { get; }
    public CatalogueEntry Entry { get; }
    public SliceMerkleLeafMap ByTorrent { get; }
    public SliceMerkleLeafMap ByManifest { get; }

    public ReadOnlySpan<byte> GetContent(int file) => _contents[file];

    /// <summary>Returns all leaves of a slice, computed by iterating over its pieces.</summary>
    public List<MerkleLeafPosition> GetLeaves(int slice)
    {
        var (first, count) = Entry.GetPieceRange(slice);
        List<MerkleLeafPosition> leaves = [];
        for (var piece = first; piece < first + count; piece++)
        {
            var file = Metainfo.GetFileIndex(piece);
            var firstLeaf = (piece - Metainfo.Files[file].FirstPiece) * (PieceBytes / NaiveTorrent.Leaf);
            for (var at = 0L; at < Metainfo.GetPieceBytes(piece); at += NaiveTorrent.Leaf)
                leaves.Add(new MerkleLeafPosition(file, firstLeaf + at / NaiveTorrent.Leaf));
        }
        return leaves;
    }

    /// <summary>Returns the proof that an honest holder would give.</summary>
    public MerkleLeafProof Prove(MerkleLeafPosition position)
    {
        var file = Metainfo.Files[position.File];
        var pieceInFile = (int)(position.Leaf / (PieceBytes / NaiveTorrent.Leaf));
        var piece = _contents[position.File].AsMemory(
            pieceInFile * PieceBytes, (int)Metainfo.GetPieceBytes(file.FirstPiece + pieceInFile));
        return PossessionProof.Prove(Metainfo, ByTorrent, position, piece);
    }
}
