using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// Which pieces of one model were verified and lie in its files, of whole slices or not. One thread changes it; any
/// thread may ask for a piece.
/// </summary>
internal sealed class LocalPieces(Entry entry, SliceSet held)
{
    private readonly bool[] _here = Of(entry, held.Slices);
    private readonly SortedSet<int> _bad = [];

    /// <summary>One flag per piece of the model: whether it belongs to one of these slices.</summary>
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

    /// <summary>Whether a piece is here; may be asked from any thread, for any number.</summary>
    public bool Has(int piece) => piece >= 0 && piece < _here.Length && Volatile.Read(ref _here[piece]);

    /// <summary>Whether a piece was found bad on the disk, and has not been fetched since.</summary>
    public bool IsBad(int piece) => _bad.Contains(piece);

    /// <summary>A piece was fetched, or found right by a check.</summary>
    public void Arrived(int piece)
    {
        _here[piece] = true;
        _bad.Remove(piece);
    }

    /// <summary>A piece that was fetched is not right.</summary>
    public void Lost(int piece) => _here[piece] = false;

    /// <summary>A piece that was here is not right on the disk any more.</summary>
    public void Spoilt(int piece)
    {
        _here[piece] = false;
        _bad.Add(piece);
    }

    /// <summary>What the engine has found in the folder, all of it.</summary>
    public void Found(bool[] pieces)
    {
        pieces.CopyTo(_here, 0);
        _bad.RemoveWhere(piece => pieces[piece]);
    }

    /// <summary>A slice was read from the disk: all its pieces are right but the bad ones.</summary>
    public void Read(int slice, IEnumerable<int> bad)
    {
        Part(slice).Fill(true);
        foreach (var piece in bad) _here[piece] = false;
        _bad.RemoveWhere(piece => _here[piece]);
    }

    /// <summary>Only the pieces of these slices still count as here.</summary>
    public void KeepOnly(SliceSet slices) => Of(entry, slices.Slices).CopyTo(_here, 0);

    /// <summary>The pieces of these slices are gone.</summary>
    public void Forget(SliceSet slices)
    {
        foreach (var slice in slices.Slices) Part(slice).Clear();
    }

    /// <summary>One flag per piece: those that are here, and all of these slices.</summary>
    public bool[] With(SliceSet slices)
    {
        var pieces = Of(entry, slices.Slices);
        for (var piece = 0; piece < pieces.Length; piece++) pieces[piece] |= _here[piece];
        return pieces;
    }

    /// <summary>Whether the engine knows of exactly the pieces of a slice that are here.</summary>
    public bool AgreesWith(bool[] pieces, int slice)
    {
        var (first, count) = entry.PiecesOf(slice);
        return pieces.AsSpan(first, count).SequenceEqual(Part(slice));
    }

    /// <summary>Whether all pieces of a slice are here.</summary>
    public bool IsComplete(int slice) => !Part(slice).Contains(false);

    /// <summary>Percent of a slice's pieces that are here, rounded down.</summary>
    public int Percent(int slice) => Part(slice).Count(true) * 100 / Part(slice).Length;

    /// <summary>The parts of a slice that are here.</summary>
    public PartMap Parts(int slice) => PartMap.Of(Part(slice));

    private Span<bool> Part(int slice)
    {
        var (first, count) = entry.PiecesOf(slice);
        return _here.AsSpan(first, count);
    }
}
