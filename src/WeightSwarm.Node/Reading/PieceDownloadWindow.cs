using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Node.Reading;

/// <summary>
/// Limits one read's download to a sliding window of torrent pieces, so that a small buffer is enough for any model.
/// The window takes pieces evenly from all model slices. All nodes that store them can therefore send concurrently, and
/// a slow one cannot occupy the whole window. Not thread-safe.
/// </summary>
/// <param name="pieces">The pieces that the read still needs.</param>
/// <param name="piecesPerSlice">As in the model's entry; null to take the pieces strictly in ascending order.</param>
internal sealed class PieceDownloadWindow(IEnumerable<int> pieces, int? piecesPerSlice)
{
    private readonly SortedDictionary<int, PerSlicePieceQueue> _slices = new(pieces
        .GroupBy(piece => piece / piecesPerSlice ?? 0)
        .ToDictionary(slice => slice.Key, slice => new PerSlicePieceQueue([.. slice], [])));

    private sealed record PerSlicePieceQueue(SortedSet<int> Waiting, SortedSet<int> Active);

    public bool IsInOrder => piecesPerSlice is null;

    /// <summary>Whether to download a piece that is in the window. The read may expect it from a disk.</summary>
    public Func<int, bool> IsWanted { get; init; } = _ => true;

    /// <summary>The torrent pieces that are in the window, in ascending order.</summary>
    public IEnumerable<int> Active => _slices.Values.SelectMany(slice => slice.Active);

    /// <summary>The pieces that the read still needs, whether or not they are in the window.</summary>
    public IEnumerable<int> Needed => _slices.Values.SelectMany(slice => slice.Active.Concat(slice.Waiting));

    /// <summary>Whether a piece is in <see cref="Needed"/>.</summary>
    public bool Needs(int piece) =>
        Find(piece) is { } queue && (queue.Active.Contains(piece) || queue.Waiting.Contains(piece));

    /// <summary>Removes a delivered piece, making room for another.</summary>
    public void Complete(int piece)
    {
        if (Find(piece) is { } queue && !queue.Active.Remove(piece)) queue.Waiting.Remove(piece);
    }

    /// <summary>Fills the window, or shrinks it.</summary>
    /// <param name="capacity">The most pieces in the window; at least 1.</param>
    /// <param name="run">How many consecutive pieces enter together; from 1 to the capacity.</param>
    /// <param name="sourceless">The slices without an online source, which come last.</param>
    public void Fill(int capacity, int run, SliceSet sourceless)
    {
        if (IsInOrder) sourceless = SliceSet.Empty;
        foreach (var (_, queue) in _slices.Where(slice => sourceless.Contains(slice.Key)))
        {
            queue.Waiting.UnionWith(queue.Active);
            queue.Active.Clear();
        }
        var free = capacity - _slices.Values.Sum(slice => slice.Active.Count);
        for (; free < 0; free++)
        {
            var largest = _slices.Values.MaxBy(slice => slice.Active.Count)!;
            largest.Waiting.Add(largest.Active.Max);
            largest.Active.Remove(largest.Active.Max);
        }
        if (free < run) return;
        var candidates = new PriorityQueue<PerSlicePieceQueue, (bool IsSourceless, int Active, int Slice)>(_slices
            .Where(slice => slice.Value.Waiting.Count > 0)
            .Select(slice => (slice.Value, (sourceless.Contains(slice.Key), slice.Value.Active.Count, slice.Key))));
        while (free >= run && candidates.TryDequeue(out var next, out var rank))
        {
            var entering = next.Waiting.Take(run).ToList();
            next.Waiting.ExceptWith(entering);
            next.Active.UnionWith(entering);
            free -= entering.Count;
            if (next.Waiting.Count > 0) candidates.Enqueue(next, rank with { Active = next.Active.Count });
        }
    }

    private PerSlicePieceQueue? Find(int piece) => _slices.GetValueOrDefault(piece / piecesPerSlice ?? 0);
}
