using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Node.Reading;

/// <summary>
/// Limits one read's download to a sliding window of torrent pieces, so that a small buffer is enough for any model.
/// The window is shared evenly among the groups of slices that have the same sources. All nodes that store them can
/// therefore send concurrently, and a slow one cannot occupy the whole window. Each group is taken in ascending order,
/// so that the reader can hash and write its files from start to end. Not thread-safe.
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

    /// <summary>A number for each slice, equal for those with the same sources. Slices beyond its end have 0.</summary>
    public IReadOnlyList<int> SourceGroups { get; set; } = [];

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
        var candidates = new PriorityQueue<Queue<PerSlicePieceQueue>, (bool IsSourceless, int Active, int Slice)>(
            from slice in _slices
            group slice by (IsSourceless: sourceless.Contains(slice.Key), SourceGroups.ElementAtOrDefault(slice.Key))
            into same
            select (
                new Queue<PerSlicePieceQueue>(same.Select(one => one.Value).Where(one => one.Waiting.Count > 0)),
                (same.Key.IsSourceless, same.Sum(one => one.Value.Active.Count), same.First().Key)));
        while (free >= run && candidates.TryDequeue(out var slices, out var rank))
        {
            if (!slices.TryPeek(out var next)) continue;
            var entering = next.Waiting.Take(run).ToList();
            next.Waiting.ExceptWith(entering);
            next.Active.UnionWith(entering);
            free -= entering.Count;
            if (next.Waiting.Count == 0) slices.Dequeue();
            candidates.Enqueue(slices, rank with { Active = rank.Active + entering.Count });
        }
    }

    private PerSlicePieceQueue? Find(int piece) => _slices.GetValueOrDefault(piece / piecesPerSlice ?? 0);
}
