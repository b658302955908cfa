using WeightSwarm.Core.Content.Torrents;

namespace WeightSwarm.Core.Content.Models;

/// <summary>
/// The range of one file's 16 KiB Merkle leaves that lies within a model slice. <c>File</c> is an index into the
/// torrent's file list, and <c>FirstLeaf</c> an index within that file. Leaves are never split, since slices and files
/// start on piece boundaries.
/// </summary>
public readonly record struct MerkleLeafRange(int File, long FirstLeaf, long Leaves);

/// <summary>A 16 KiB Merkle leaf: its file's index in the torrent, and its own index within that file.</summary>
public readonly record struct MerkleLeafPosition(int File, long Leaf);

/// <summary>
/// An immutable map from a model's slices to their 16 KiB Merkle leaves, on which both sides of an audit must agree.
/// Built from the manifest or .torrent and the catalogue entry's piece length and pieces per slice.
/// </summary>
public sealed class SliceMerkleLeafMap
{
    private readonly ImmutableArray<MetainfoFileEntry> _files;
    private readonly int _piecesPerSlice;
    private readonly int _pieces;

    private SliceMerkleLeafMap(ImmutableArray<MetainfoFileEntry> files, long pieceLength, int piecesPerSlice)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(piecesPerSlice, 1);
        _files = files;
        _piecesPerSlice = piecesPerSlice;
        _pieces = files.IsEmpty ? 0 : files[^1].FirstPiece + files[^1].Pieces;
        PieceLength = pieceLength;
    }

    /// <summary>Builds the map of slices to Merkle leaves from a model's manifest and its catalogue entry.</summary>
    public static SliceMerkleLeafMap Create(Manifest manifest, CatalogueEntry entry)
    {
        var files = TorrentFileLayout.PlaceFiles(
            manifest.Files.Select(f => (f.Path, f.Bytes, f.PiecesRoot)), entry.PieceLength, out _);
        return new SliceMerkleLeafMap(files, entry.PieceLength, entry.PiecesPerSlice);
    }

    /// <summary>Builds the map from a .torrent.</summary>
    public static SliceMerkleLeafMap Create(Metainfo metainfo, int piecesPerSlice) =>
        new(metainfo.Files, metainfo.PieceLength, piecesPerSlice);

    /// <summary>The piece length in bytes.</summary>
    public long PieceLength { get; }

    /// <summary>Number of slices that the model is divided into.</summary>
    public int Slices => (_pieces - 1) / _piecesPerSlice + 1;

    /// <summary>Returns a file by its index.</summary>
    public MetainfoFileEntry GetFile(int index) => _files[index];

    /// <summary>Returns a model slice's Merkle leaves, one range per file; empty if there is no such slice.</summary>
    public ImmutableArray<MerkleLeafRange> GetRuns(int slice)
    {
        if (slice < 0 || slice >= Slices) return [];
        var (from, to) = ((long)slice * _piecesPerSlice, Math.Min(_pieces, (slice + 1L) * _piecesPerSlice));
        var runs = ImmutableArray.CreateBuilder<MerkleLeafRange>();
        for (var index = FindFileAtPiece((int)from); index < _files.Length && _files[index].FirstPiece < to; index++)
        {
            var file = _files[index];
            var first = Math.Max(0, from - file.FirstPiece) * LeavesPerPiece;
            var end = Math.Min(MerkleTree.CountLeaves(file.Bytes), (to - file.FirstPiece) * LeavesPerPiece);
            if (end > first) runs.Add(new MerkleLeafRange(index, first, end - first));
        }
        return runs.DrainToImmutable();
    }

    /// <summary>
    /// Returns the Merkle leaves of the pieces of a model slice that a progress bitmap marks as downloaded, one range
    /// per piece. Ignores bits beyond the end of the slice.
    /// </summary>
    public ImmutableArray<MerkleLeafRange> GetRuns(int slice, SliceProgressMap parts)
    {
        if (slice < 0 || slice >= Slices) return [];
        var (first, end) = (slice * _piecesPerSlice, (int)Math.Min(_pieces, (slice + 1L) * _piecesPerSlice));
        var perPart = SliceProgressMap.GetPiecesPerPart(end - first);
        return [.. Enumerable.Range(first, end - first)
            .Where(piece => parts.Contains((piece - first) / perPart)).Select(GetPieceRun)];
    }

    /// <summary>Returns the index of the torrent piece that contains a Merkle leaf.</summary>
    public int GetPieceIndex(MerkleLeafPosition position) =>
        _files[position.File].FirstPiece + (int)(position.Leaf / LeavesPerPiece);

    /// <summary>Returns the number of bytes that a Merkle leaf covers: 16 KiB, or less at the end of a file.</summary>
    public int GetLeafBytes(MerkleLeafPosition position) =>
        (int)Math.Min(Torrents.PieceLength.LeafBytes,
            _files[position.File].Bytes - position.Leaf * Torrents.PieceLength.LeafBytes);

    /// <summary>Returns the height of a file's Merkle tree: the number of hashes between a leaf and the root.</summary>
    public int GetTreeHeight(int file) => _files[file].Pieces > 1
        ? MerkleTree.GetPieceHeight(PieceLength) + MerkleTree.GetHeight(_files[file].Pieces)
        : MerkleTree.GetHeight(MerkleTree.CountLeaves(_files[file].Bytes));

    private long LeavesPerPiece => PieceLength / Torrents.PieceLength.LeafBytes;

    private MerkleLeafRange GetPieceRun(int piece)
    {
        var index = FindFileAtPiece(piece);
        var first = (piece - _files[index].FirstPiece) * LeavesPerPiece;
        return new MerkleLeafRange(
            index, first, Math.Min(LeavesPerPiece, MerkleTree.CountLeaves(_files[index].Bytes) - first));
    }

    private int FindFileAtPiece(int piece) => TorrentFileLayout.FindFile(_files, piece);
}
