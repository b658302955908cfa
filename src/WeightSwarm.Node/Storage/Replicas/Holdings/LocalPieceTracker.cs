using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// Tracks which pieces of a model are verified and on disk, including those of incomplete slices. Single writer; any
/// thread may query a piece.
/// </summary>
internal sealed class LocalPieceTracker(CatalogueEntry entry, SliceSet held)
{
    private readonly bool[] _present = CreateMask(entry, held.Slices);
    private readonly SortedSet<int> _bad = [];

    /// <summary>Returns one flag per piece of the model, set for the pieces of the given slices.</summary>
    public static bool[] CreateMask(CatalogueEntry entry, IEnumerable<int> slices)
    {
        var pieces = new bool[entry.Pieces];
        foreach (var slice in slices)
        {
            var (first, count) = entry.GetPieceRange(slice);
            pieces.AsSpan(first, count).Fill(true);
        }
        return pieces;
    }

    /// <summary>Whether a piece is present. Thread-safe; returns false for an index out of range.</summary>
    public bool Has(int piece) => piece >= 0 && piece < _present.Length && Volatile.Read(ref _present[piece]);

    /// <summary>Whether a piece was found corrupt on disk and has not been fetched since.</summary>
    public bool IsBad(int piece) => _bad.Contains(piece);

    public void MarkPresent(int piece)
    {
        _present[piece] = true;
        _bad.Remove(piece);
    }

    public void MarkAbsent(int piece) => _present[piece] = false;

    public void MarkCorrupt(int piece)
    {
        _present[piece] = false;
        _bad.Add(piece);
    }

    /// <summary>Sets every piece's state to what the torrent engine found when it checked the files.</summary>
    public void ApplyScan(bool[] pieces)
    {
        pieces.CopyTo(_present, 0);
        _bad.RemoveWhere(piece => pieces[piece]);
    }

    /// <summary>Marks a slice's <paramref name="bad"/> pieces as absent, and its other pieces as present.</summary>
    public void ApplySliceCheck(int slice, IEnumerable<int> bad)
    {
        GetFlags(slice).Fill(true);
        foreach (var piece in bad) _present[piece] = false;
        _bad.RemoveWhere(piece => _present[piece]);
    }

    /// <summary>Marks the pieces of these slices as present and all other pieces as absent.</summary>
    public void KeepOnly(SliceSet slices) => CreateMask(entry, slices.Slices).CopyTo(_present, 0);

    /// <summary>Marks the pieces of these slices as absent.</summary>
    public void Forget(SliceSet slices)
    {
        foreach (var slice in slices.Slices) GetFlags(slice).Clear();
    }

    /// <summary>Returns one flag per piece, set for present pieces and for all pieces of these slices.</summary>
    public bool[] CreateMaskWith(SliceSet slices)
    {
        var pieces = CreateMask(entry, slices.Slices);
        for (var piece = 0; piece < pieces.Length; piece++) pieces[piece] |= _present[piece];
        return pieces;
    }

    /// <summary>Whether the torrent engine's piece flags for a slice match those recorded here.</summary>
    public bool Matches(bool[] pieces, int slice)
    {
        var (first, count) = entry.GetPieceRange(slice);
        return pieces.AsSpan(first, count).SequenceEqual(GetFlags(slice));
    }

    public bool IsComplete(int slice) => !GetFlags(slice).Contains(false);

    /// <summary>Returns the percentage of a slice's pieces that are present, rounded down.</summary>
    public int GetPercent(int slice) => GetFlags(slice).Count(true) * 100 / GetFlags(slice).Length;

    public SliceProgressMap GetPartMap(int slice) => SliceProgressMap.FromPieces(GetFlags(slice));

    private Span<bool> GetFlags(int slice)
    {
        var (first, count) = entry.GetPieceRange(slice);
        return _present.AsSpan(first, count);
    }
}
