using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Storage.Scrub;

/// <summary>
/// Reads a slice piece by piece and compares each with its BEP 52 hash. A bad piece is read a second time before it
/// counts. Modifies nothing.
/// </summary>
public sealed class SliceVerifier
{
    private readonly IScrubReader _reader;
    private readonly List<BadPiece> _bad = [];
    private readonly byte[] _leaves;
    private int _end;

    /// <summary>Starts at <paramref name="firstPiece"/>, which must be in the slice.</summary>
    public SliceVerifier(StoredModel model, int slice, int firstPiece, IScrubReader reader, long startedMs)
    {
        (Model, Slice, Piece, _reader, StartedMs) = (model, slice, firstPiece, reader, startedMs);
        var (first, count) = model.Content.Entry.GetPieceRange(slice);
        _end = first + count;
        ArgumentOutOfRangeException.ThrowIfLessThan(firstPiece, first);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(firstPiece, _end);
        _leaves = new byte[model.Content.Metainfo.PieceLength / PieceLength.LeafBytes * Hash256.Size];
    }

    /// <summary>
    /// Starts at <paramref name="cursor"/> if that is inside the slice, otherwise at its first piece.
    /// </summary>
    public static SliceVerifier Resume(
        StoredModel model, int slice, ScrubCursor? cursor, IScrubReader reader, long nowMs)
    {
        var (first, count) = model.Content.Entry.GetPieceRange(slice);
        return cursor is not null && cursor.Piece > first && cursor.Piece < first + count
            ? new SliceVerifier(model, slice, cursor.Piece, reader, cursor.StartedMs)
            : new SliceVerifier(model, slice, first, reader, nowMs);
    }

    /// <summary>Verifies a single piece; null if it is intact.</summary>
    internal static BadPiece? Verify(StoredModel model, int piece, IScrubReader reader) =>
        new SliceVerifier(model, model.Content.Entry.GetSliceIndex(piece), piece, reader, startedMs: 0)
            .VerifyNextPiece().Bad;

    internal StoredModel Model { get; }
    internal int Slice { get; }
    internal int Piece { get; private set; }
    /// <summary>The time of the first read, in Unix milliseconds.</summary>
    internal long StartedMs { get; }

    /// <summary>Whether every piece that is due has been read.</summary>
    public bool IsDone => Piece == _end;

    /// <summary>The bad pieces found so far.</summary>
    public SliceVerificationResult Finding => new(Model.Key, Slice, [.. _bad.OrderBy(bad => bad.Piece)], IsDone)
    {
        Repairs = Model.Repairs,
        PiecesPerSlice = Model.Content.Entry.PiecesPerSlice,
    };

    private Metainfo Metainfo => Model.Content.Metainfo;

    /// <summary>Reads the next piece. Returns its size and, if it is bad, the fault.</summary>
    public (long Bytes, BadPiece? Bad) VerifyNextPiece()
    {
        var piece = Piece;
        var bad = VerifyPiece(piece) is null ? null : VerifyPiece(piece);
        Piece++;
        if (bad is not null) _bad.Add(bad);
        return (Metainfo.GetPieceBytes(piece), bad);
    }

    /// <summary>
    /// Goes on with the pieces before the first bad one, if the slice's end has just been reached. Those were read
    /// before the damage was seen, perhaps days ago, and a repair would otherwise advertise them as verified.
    /// </summary>
    internal void RereadEarlierPieces()
    {
        var (first, count) = Model.Content.Entry.GetPieceRange(Slice);
        if (Piece == first + count && _bad is [var earliest, ..]) (Piece, _end) = (first, earliest.Piece);
    }

    private BadPiece? VerifyPiece(int piece) => Model.Disk.Guard(() => ReadAndCheck(piece));

    private BadPiece? ReadAndCheck(int piece)
    {
        try
        {
            var (path, offset) = Model.Folder.Locate(piece);
            return CheckFile(piece, path, offset) ?? CheckHash(piece, path, offset);
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            return CreateBadPiece(piece, BadPiece.Classify(e), $"cannot be read: {e.Message}");
        }
    }

    private BadPiece? CheckFile(int piece, string path, long offset)
    {
        var (content, bytes) = _reader.Stat(path, Model.InPlace);
        if (content == PathEntryKind.Nothing) return CreateBadPiece(piece, PieceFault.Missing, "is missing");
        if (content == PathEntryKind.Other) return CreateBadPiece(piece, PieceFault.NotAFile, "is not a regular file");
        var needed = offset + Metainfo.GetPieceBytes(piece);
        return bytes < needed ? CreateBadPiece(piece, PieceFault.Truncated, $"ends after {bytes} bytes") : null;
    }

    private BadPiece? CheckHash(int piece, string path, long offset)
    {
        using var file = _reader.Open(path, Model.InPlace);
        var (left, leafBytes, zeros) = (Metainfo.GetPieceBytes(piece), 0, true);
        while (left > 0)
        {
            var block = file.Read(offset, (int)Math.Min(left, UncachedDiskReader.BlockBytes));
            if (block.IsEmpty) return CreateBadPiece(piece, PieceFault.Truncated, $"ends after {offset} bytes");
            zeros &= !block.ContainsAnyExcept((byte)0);
            (offset, left) = (offset + block.Length, left - block.Length);
            leafBytes += MerkleTree.HashLeaves(block, _leaves.AsSpan(leafBytes));
        }
        if (PieceHashCheck.ComputeRoot(Metainfo, piece, _leaves.AsSpan(0, leafBytes)) == Metainfo.GetPieceHashV2(piece))
            return null;
        return zeros ? CreateBadPiece(piece, PieceFault.Hole, "has a hole")
            : CreateBadPiece(piece, PieceFault.HashMismatch, "does not match its hash");
    }

    private BadPiece CreateBadPiece(int piece, PieceFault fault, string description)
    {
        var (path, offset) = Model.Folder.Locate(piece);
        var detail = FormattableString.Invariant($"{path} {description} (piece {piece}, at byte {offset})");
        return new BadPiece(piece, fault, Model.Files.GetFile(piece).Path, detail);
    }
}
