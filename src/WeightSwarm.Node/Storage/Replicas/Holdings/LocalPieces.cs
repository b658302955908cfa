using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// Tracks which pieces of a model are verified and on disk, including those of incomplete slices. Single writer; any
/// thread may query a piece.
/// </summary>
internal sealed class LocalPieces(Entry entry, SliceSet held)
{
    private readonly bool[] _here = Of(entry, held.Slices);
    private readonly SortedSet<int> _bad = [];

    /// <summary>Returns one flag per piece of the model, set for the pieces of the given slices.</summary>
    public static bool[] Of(Entry entry, IEnumerable<int> slices)
    {
        var pieces = new bool[entry.Pieces];
        foreach (var slice in slices)
        {
            var (first, count) = entry.PiecesOf(slice);
            pieces.AsSpan(first, count).Fill(true);
        }
        return pieces;
    }

    /// <summary>Whether a piece is present. Thread-safe; returns false for an index out of range.</summary>
    public bool Has(int piece) => piece >= 0 && piece < _here.Length && Volatile.Read(ref _here[piece]);

    /// <summary>Whether a piece was found corrupt on disk and has not been fetched since.</summary>
    public bool IsBad(int piece) => _bad.Contains(piece);

    /// <summary>Marks a piece as present after it was fetched or verified.</summary>
    public void Arrived(int piece)
    {
        _here[piece] = true;
        _bad.Remove(piece);
    }

    /// <summary>Marks a piece as absent after its download failed verification.</summary>
    public void Lost(int piece) => _here[piece] = false;

    /// <summary>Marks a piece as corrupt on disk.</summary>
    public void Spoilt(int piece)
    {
        _here[piece] = false;
        _bad.Add(piece);
    }

    /// <summary>Replaces all flags with the result of the engine's scan of the folder.</summary>
    public void Found(bool[] pieces)
    {
        pieces.CopyTo(_here, 0);
        _bad.RemoveWhere(piece => pieces[piece]);
    }

    /// <summary>Records a slice's verification: all of its pieces are present except <paramref name="bad"/>.</summary>
    public void Read(int slice, IEnumerable<int> bad)
    {
        Part(slice).Fill(true);
        foreach (var piece in bad) _here[piece] = false;
        _bad.RemoveWhere(piece => _here[piece]);
    }

    /// <summary>Resets the flags so that exactly the pieces of these slices are present.</summary>
    public void KeepOnly(SliceSet slices) => Of(entry, slices.Slices).CopyTo(_here, 0);

    /// <summary>Marks the pieces of these slices as absent.</summary>
    public void Forget(SliceSet slices)
    {
        foreach (var slice in slices.Slices) Part(slice).Clear();
    }

    /// <summary>Returns one flag per piece, set for present pieces and for all pieces of these slices.</summary>
    public bool[] With(SliceSet slices)
    {
        var pieces = Of(entry, slices.Slices);
        for (var piece = 0; piece < pieces.Length; piece++) pieces[piece] |= _here[piece];
        return pieces;
    }

    /// <summary>Whether the engine's flags for a slice match the pieces that are present.</summary>
    public bool AgreesWith(bool[] pieces, int slice)
    {
        var (first, count) = entry.PiecesOf(slice);
        return pieces.AsSpan(first, count).SequenceEqual(Part(slice));
    }

    /// <summary>Whether all pieces of a slice are present.</summary>
    public bool IsComplete(int slice) => !Part(slice).Contains(false);

    /// <summary>Returns the percentage of a slice's pieces that are present, rounded down.</summary>
    public int Percent(int slice) => Part(slice).Count(true) * 100 / Part(slice).Length;

    /// <summary>Returns the map of a slice's present pieces.</summary>
    public PartMap Parts(int slice) => PartMap.Of(Part(slice));

    private Span<bool> Part(int slice)
    {
        var (first, count) = entry.PiecesOf(slice);
        return _here.AsSpan(first, count);
    }
}
