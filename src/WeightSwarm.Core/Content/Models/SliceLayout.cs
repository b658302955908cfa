using WeightSwarm.Core.Content.Torrents;

namespace WeightSwarm.Core.Content.Models;

/// <summary>How a model's torrent pieces are grouped into model slices, as its catalogue entry records.</summary>
/// <param name="PiecesPerSlice">Number of pieces per slice, at least 1. The last slice may have fewer.</param>
/// <param name="SliceLeaves">The size of each slice without padding, in units of 16 KiB, rounded up.</param>
public sealed record SliceLayout(int PiecesPerSlice, ImmutableArray<int> SliceLeaves)
{
    /// <summary>Maximum number of slices per model. A model that would exceed it gets larger slices.</summary>
    public const int MaxSlices = 4096;

    /// <summary>
    /// Computes the layout for model slices of about <paramref name="sliceBytes"/> (from the network rules). A slice is
    /// one or more whole pieces, enlarged if the model would otherwise exceed <see cref="MaxSlices"/> slices.
    /// </summary>
    public static SliceLayout Compute(Metainfo metainfo, long sliceBytes)
    {
        var perSlice = ComputePiecesPerSlice(metainfo.Pieces, metainfo.PieceLength, sliceBytes);
        return new SliceLayout(perSlice, ComputeSliceLeaves(metainfo, perSlice));
    }

    /// <summary>Whether the layout in a catalogue entry matches the one computed from the torrent's files.</summary>
    public static bool Fits(Metainfo metainfo, int piecesPerSlice, ImmutableArray<int> sliceLeaves) =>
        piecesPerSlice >= 1 && (metainfo.Pieces - 1L) / piecesPerSlice + 1 == sliceLeaves.Length
        && ComputeSliceLeaves(metainfo, piecesPerSlice).SequenceEqual(sliceLeaves);

    /// <summary>Returns <see cref="PiecesPerSlice"/> for a torrent with at least one piece.</summary>
    public static int ComputePiecesPerSlice(int pieces, long pieceLength, long sliceBytes)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(sliceBytes, 1);
        var wanted = Math.Max(1, sliceBytes / pieceLength);
        var minPieces = (pieces + MaxSlices - 1) / MaxSlices;
        return (int)Math.Min(pieces, Math.Max(wanted, minPieces));
    }

    private static ImmutableArray<int> ComputeSliceLeaves(Metainfo metainfo, int perSlice)
    {
        var bytes = new long[(metainfo.Pieces - 1) / perSlice + 1];
        foreach (var file in metainfo.Files)
            AddFile(bytes, file, perSlice, metainfo.PieceLength);
        return [.. bytes.Select(sum => checked((int)MerkleTree.CountLeaves(sum)))];
    }

    private static void AddFile(long[] bytes, MetainfoFileEntry file, int perSlice, long pieceLength)
    {
        var end = file.FirstPiece + file.Pieces;
        for (var piece = file.FirstPiece; piece < end;)
        {
            var slice = piece / perSlice;
            var next = (int)Math.Min(end, (slice + 1L) * perSlice);
            var from = (piece - file.FirstPiece) * pieceLength;
            var to = Math.Min(file.Bytes, (next - file.FirstPiece) * pieceLength);
            bytes[slice] += to - from;
            piece = next;
        }
    }
}
