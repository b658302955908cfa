using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Export.Restore;

/// <summary>
/// Limits a download to a sliding window of torrent pieces, so that a fixed-size buffer is enough for any model. The
/// window takes pieces evenly from all model slices. All nodes that store them can therefore send concurrently, and a
/// slow one cannot occupy the whole window.
/// </summary>
/// <param name="pieces">The pieces to download.</param>
/// <param name="piecesPerSlice">As in the model's entry.</param>
/// <param name="capacity">The most pieces in the window; at least 1.</param>
/// <param name="run">How many consecutive pieces enter together; from 1 to the capacity.</param>
internal sealed class PieceDownloadWindow(IEnumerable<int> pieces, int piecesPerSlice, int capacity, int run)
{
    private readonly SortedDictionary<int, PerSlicePieceQueue> _slices = new(pieces
        .GroupBy(piece => piece / piecesPerSlice)
        .ToDictionary(slice => slice.Key, slice => new PerSlicePieceQueue([.. slice], [])));

    private sealed record PerSlicePieceQueue(SortedSet<int> Waiting, List<int> Active);

    /// <summary>The torrent pieces currently selected for download.</summary>
    public IEnumerable<int> Active => _slices.Values.SelectMany(slice => slice.Active);

    /// <summary>Removes a delivered piece from those selected for download, making room for another.</summary>
    public void Complete(int piece) => _slices[piece / piecesPerSlice].Active.Remove(piece);

    /// <summary>
    /// Fills the window to its capacity. Slices without an online source (<paramref name="sourceless"/>) come last.
    /// </summary>
    public void Fill(SliceSet sourceless)
    {
        foreach (var (_, queue) in _slices.Where(slice => sourceless.Contains(slice.Key)))
        {
            queue.Waiting.UnionWith(queue.Active);
            queue.Active.Clear();
        }
        var free = capacity - _slices.Values.Sum(slice => slice.Active.Count);
        if (free < run) return;
        var candidates = new PriorityQueue<PerSlicePieceQueue, (bool IsSourceless, int Active, int Slice)>(_slices
            .Where(slice => slice.Value.Waiting.Count > 0)
            .Select(slice => (slice.Value, (sourceless.Contains(slice.Key), slice.Value.Active.Count, slice.Key))));
        while (free >= run && candidates.TryDequeue(out var next, out var rank))
        {
            var entering = next.Waiting.Take(run).ToList();
            next.Waiting.ExceptWith(entering);
            next.Active.AddRange(entering);
            free -= entering.Count;
            if (next.Waiting.Count > 0) candidates.Enqueue(next, rank with { Active = next.Active.Count });
        }
    }
}
