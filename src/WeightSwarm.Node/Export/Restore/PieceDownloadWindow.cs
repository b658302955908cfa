using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Node.Export.Restore;

/// <summary>
/// Chooses which of a download's pieces are wanted at a time, so that a buffer of fixed size is enough for any model.
/// The window is spread evenly over the slices, so that all holders send at once and a slow one cannot fill it.
/// </summary>
internal sealed class PieceDownloadWindow
{
    private readonly int _piecesPerSlice, _capacity, _run;
    private readonly SortedDictionary<int, PerSlicePieceQueue> _slices = [];

    /// <param name="pieces">The pieces to download.</param>
    /// <param name="piecesPerSlice">As in the model's entry.</param>
    /// <param name="capacity">The most pieces in the window; at least 1.</param>
    /// <param name="run">How many consecutive pieces enter together; from 1 to the capacity.</param>
    public PieceDownloadWindow(IEnumerable<int> pieces, int piecesPerSlice, int capacity, int run)
    {
        (_piecesPerSlice, _capacity, _run) = (piecesPerSlice, capacity, run);
        foreach (var slice in pieces.GroupBy(piece => piece / piecesPerSlice))
            _slices[slice.Key] = new PerSlicePieceQueue([.. slice], []);
    }

    private sealed record PerSlicePieceQueue(SortedSet<int> Waiting, List<int> Active);

    /// <summary>The pieces in the window.</summary>
    public IEnumerable<int> Active => _slices.Values.SelectMany(slice => slice.Active);

    /// <summary>Removes a piece of the window that has been delivered.</summary>
    public void Complete(int piece) => _slices[piece / _piecesPerSlice].Active.Remove(piece);

    /// <summary>Adds waiting pieces until the window is full. Slices with no online source come last.</summary>
    public void Fill(SliceSet sourceless)
    {
        foreach (var (_, queue) in _slices.Where(slice => sourceless.Contains(slice.Key)))
        {
            queue.Waiting.UnionWith(queue.Active);
            queue.Active.Clear();
        }
        for (var free = _capacity - Active.Count(); free >= _run;)
        {
            if (_slices.Where(slice => slice.Value.Waiting.Count > 0)
                .OrderBy(slice => (sourceless.Contains(slice.Key), slice.Value.Active.Count))
                .FirstOrDefault().Value is not { } next) return;
            var entering = next.Waiting.Take(_run).ToList();
            next.Waiting.ExceptWith(entering);
            next.Active.AddRange(entering);
            free -= entering.Count;
        }
    }
}
