using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>How much of one model a node stores, and whether it is fetching more.</summary>
/// <param name="Slices">Number of verified slices.</param>
/// <param name="Bytes">Size of the verified slices.</param>
/// <param name="ClaimedPercent">Total progress of its unfinished fetches; 100 is one slice.</param>
/// <param name="IdleMs">Time since any of its fetches, finished or not, last made progress. <see cref="long.MaxValue"/>
/// if it has no fetch claims, or has a record of false ones.</param>
internal readonly record struct ModelFetchProgress(int Slices, long Bytes, int ClaimedPercent, long IdleMs)
{
    private static readonly ModelFetchProgress _none = new(0, 0, 0, long.MaxValue);

    /// <summary>When the node's oldest announced fetch of the model was first seen (monotonic ms), or null.</summary>
    public long? StartedMs { get; init; }

    /// <summary>Whether it has claimed a slice with the score 0, as a node does that has the slice's files.</summary>
    public bool HasZeroScore { get; init; }

    /// <summary>Returns how much of a model each known node stores or is fetching, by node index.</summary>
    public static SortedList<int, ModelFetchProgress> Collect(PlannerNodeTable nodes, ModelView model)
    {
        var byNode = new SortedList<int, ModelFetchProgress>();
        var verified = new SortedList<int, SliceSet>();
        foreach (var holder in model.Holders)
        {
            if (holder.Verified.IsEmpty || nodes.Find(holder.Node) is not (>= 0 and var node)) continue;
            verified[node] = holder.Verified;
            byNode[node] = _none with
            {
                Slices = holder.Verified.Count,
                Bytes = GetBytes(model.Entry, holder.Verified.Slices),
            };
        }
        var disproved = model.Claims.Where(claim => claim.IsDisproved).Select(claim => claim.Node).ToList();
        foreach (var claim in model.Claims)
        {
            var node = nodes.Find(claim.Node);
            if (node < 0 || nodes.Nodes[node].BreaksClaims || disproved.Contains(claim.Node)) continue;
            var progress = byNode.GetValueOrDefault(node, _none);
            var isFulfilled = verified.TryGetValue(node, out var held) && held.Contains(claim.Slice);
            byNode[node] = progress with
            {
                ClaimedPercent = progress.ClaimedPercent + (isFulfilled ? 0 : claim.ProgressPercent),
                IdleMs = Math.Min(progress.IdleMs, nodes.Now.MonotonicMs - claim.ProgressAtMs),
                StartedMs = Math.Min(progress.StartedMs ?? long.MaxValue, claim.StartedMs),
                HasZeroScore = progress.HasZeroScore || claim.Score == 0,
            };
        }
        return byNode;
    }

    /// <summary>Adds the same node's progress on another model, if any.</summary>
    public ModelFetchProgress Combine(ModelFetchProgress? other) => other is not { } more ? this : new(
        Slices + more.Slices, Bytes + more.Bytes, ClaimedPercent + more.ClaimedPercent, Math.Min(IdleMs, more.IdleMs));

    /// <summary>Whether data might fit on a node, allowing for rounding and for its running fetches.</summary>
    public static bool MayFit(long bytes, long publishedFreeBytes) => publishedFreeBytes >= bytes / 3 * 2;

    /// <summary>Returns the size on disk of some slices of a model, ignoring numbers beyond its last slice.</summary>
    public static long GetBytes(CatalogueEntry model, IEnumerable<int> slices) =>
        slices.Sum(slice => slice < model.Slices ? model.GetSliceBytes(slice) : 0);
}
