using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Scrub;

/// <summary>
/// Reads a slice piece by piece and compares each with its BEP 52 hash. A bad piece is read a second time before it
/// counts. Modifies nothing.
/// </summary>
internal sealed class SliceReading
{
    private readonly HeldModel _model;
    private readonly IScrubReader _reader;
    private readonly int _end;
    private readonly List<BadPiece> _bad = [];
    private readonly byte[] _leaves;

    /// <summary>Starts at <paramref name="firstPiece"/>, which must be in the slice.</summary>
    public SliceReading(HeldModel model, int slice, int firstPiece, IScrubReader reader, long startedMs)
    {
        (_model, Slice, Piece, _reader, StartedMs) = (model, slice, firstPiece, reader, startedMs);
        var (first, count) = model.Content.Entry.PiecesOf(slice);
        _end = first + count;
        ArgumentOutOfRangeException.ThrowIfLessThan(firstPiece, first);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(firstPiece, _end);
        _leaves = new byte[model.Content.Metainfo.PieceLength / PieceLength.Leaf * Hash256.Size];
    }

    /// <summary>Resumes at the cursor of an earlier read, or starts at the beginning of the slice.</summary>
    public static SliceReading From(
        HeldModel model, int slice, ScrubCursor? cursor, IScrubReader reader, long nowMs)
    {
        var (first, count) = model.Content.Entry.PiecesOf(slice);
        return cursor is not null && cursor.Piece > first && cursor.Piece < first + count
            ? new SliceReading(model, slice, cursor.Piece, reader, cursor.StartedMs)
            : new SliceReading(model, slice, first, reader, nowMs);
    }

    public HeldModel Model => _model;
    public int Slice { get; }
    /// <summary>The next piece to read.</summary>
    public int Piece { get; private set; }
    /// <summary>The time of the first read, in Unix milliseconds.</summary>
    public long StartedMs { get; }
    public bool IsDone => Piece == _end;
    /// <summary>The findings so far.</summary>
    public SliceFinding Finding => new(_model.Key, Slice, [.. _bad], IsDone)
    {
        Repairs = _model.Repairs,
        PiecesPerSlice = _model.Content.Entry.PiecesPerSlice,
    };

    private Metainfo Metainfo => _model.Content.Metainfo;

    /// <summary>Reads the next piece. Returns its size and, if it is bad, the fault.</summary>
    public (long Bytes, BadPiece? Bad) Next()
    {
        var piece = Piece;
        var bad = Try(piece) is null ? null : Try(piece);
        Piece++;
        if (bad is not null) _bad.Add(bad);
        return (Metainfo.PieceBytes(piece), bad);
    }

    private BadPiece? Try(int piece)
    {
        if (Look(piece) is { } absent) return absent;
        try
        {
            return Compare(piece);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return Failed(piece, e);
        }
    }

    private BadPiece? Look(int piece)
    {
        try
        {
            var (content, bytes) = _reader.Look(PathOf(piece), _model.InPlace);
            if (content == PathContent.Nothing) return Bad(piece, PieceFault.Missing, "is missing");
            if (content == PathContent.Other) return Bad(piece, PieceFault.NotAFile, "is not a regular file");
            var needed = OffsetOf(piece) + Metainfo.PieceBytes(piece);
            return bytes < needed ? Bad(piece, PieceFault.Cut, $"ends after {bytes} bytes") : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return Failed(piece, e);
        }
    }

    private BadPiece? Compare(int piece)
    {
        using var file = _reader.Open(PathOf(piece), _model.InPlace);
        var (offset, left, leaves, zeros) = (OffsetOf(piece), Metainfo.PieceBytes(piece), 0, true);
        while (left > 0)
        {
            var block = file.Read(offset, (int)Math.Min(left, DiskReader.BlockBytes));
            if (block.IsEmpty) return Bad(piece, PieceFault.Cut, $"ends after {offset} bytes");
            zeros &= !block.ContainsAnyExcept((byte)0);
            (offset, left) = (offset + block.Length, left - block.Length);
            for (; !block.IsEmpty; leaves++)
            {
                var leaf = block[..Math.Min(PieceLength.Leaf, block.Length)];
                MerkleTree.Leaf(leaf).CopyTo(_leaves.AsSpan(leaves * Hash256.Size));
                block = block[leaf.Length..];
            }
        }
        if (RootOf(piece, _leaves.AsSpan(0, leaves * Hash256.Size)) == Metainfo.PieceHashV2(piece)) return null;
        return zeros ? Bad(piece, PieceFault.Hole, "has a hole")
            : Bad(piece, PieceFault.Wrong, "does not match its hash");
    }

    private Hash256 RootOf(int piece, ReadOnlySpan<byte> leaves) =>
        Metainfo.Files[Metainfo.FileOf(piece)].Pieces == 1
            ? MerkleTree.SmallFileRoot(leaves)
            : MerkleTree.PieceHash(leaves, Metainfo.PieceLength);

    private BadPiece Failed(int piece, Exception e) => e is IOException io && DiskFaults.IsDiskError(io)
        ? Bad(piece, PieceFault.Unreadable, $"cannot be read: {e.Message}")
        : Bad(piece, PieceFault.Refused, $"cannot be read: {e.Message}");

    private BadPiece Bad(int piece, PieceFault fault, string what)
    {
        var file = _model.Files.Of(piece);
        var detail = FormattableString.Invariant(
            $"{Path.Combine(_model.Root, file.Path)} {what} (piece {piece}, at byte {OffsetOf(piece)})");
        return new BadPiece(piece, fault, file.Path, detail);
    }

    private string PathOf(int piece) => Path.Combine(_model.Root, _model.Files.Of(piece).Path);

    private long OffsetOf(int piece) => (piece - _model.Files.Of(piece).FirstPiece) * Metainfo.PieceLength;
}
