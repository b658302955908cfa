using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Forecasts;

/// <summary>
/// Finds where a model's replicas are and where they could be, which are the inputs of the loss estimate. An instance
/// is valid for one view at one time, and is not thread-safe.
/// </summary>
public sealed class ReplicaPlacementSurvey(SwarmView view, Instant now, NodeConnectivity connectivity)
{
    private readonly PlannerNodeTable _nodes = new(view, now);
    private readonly SortedSet<string> _taken = new(StringComparer.Ordinal);

    // The nodes that may keep a copy, in the order in which they take their failure domains.
    private readonly (NodeView Node, ImmutableArray<string> Domains)[] _keepers =
    [
        .. view.Nodes.Values
            .Where(node => node.IsCounted && !node.Draining && node.GetAwayMs(now) <= view.Policy.Timings.GraceMs)
            .OrderBy(node => node.CountsLast).Select(node => (node, FailureDomains.FromNode(node, view.Policy))),
    ];

    /// <summary>
    /// Splits a model into ranges of consecutive slices, and returns for each range whether each of the model's holders
    /// has a replica of it that counts.
    /// </summary>
    public IEnumerable<bool[]> ListRanges(ModelView model)
    {
        var counter = new ModelReplicaCounter(_nodes, model);
        foreach (var (slice, _) in ColocatedSliceRange.Split(model, view))
        {
            var counted = counter.Count(slice, withOwnClaim: true);
            yield return Array.ConvertAll(counted.Statuses.ToArray(), at => at == ReplicaCountingDecision.Counted);
        }
    }

    /// <summary>
    /// Counts the copies of a model that independent nodes hold or have room for, up to <paramref name="max"/>. The
    /// result does not fall when a node fetches a slice, or is offline within the grace period.
    /// </summary>
    public int CountPossibleCopies(ModelView model, int max)
    {
        var (size, paths) = (Math.Max(1, model.Entry.Bytes), ConnectivityFlags.None);
        foreach (var holder in model.Holders)
            if (!holder.Verified.IsEmpty)
                paths |= connectivity.GetPaths(holder.Node);
        // A fetch has reserved its space.
        var claimed = model.Claims.IsEmpty ? null : ListClaimedBytes(model);
        long bytes = 0;
        _taken.Clear();
        foreach (var (node, domains) in _keepers)
            if (GetRoom(node) is > 0 and var room && FailureDomains.TryOccupy(_taken, domains)
                && (bytes += room) / size >= max)
                return max;
        return (int)(bytes / size);

        long GetRoom(NodeView node)
        {
            var held = model.Holders.BinarySearch(node.Id) is { } holder
                ? ModelFetchProgress.GetBytes(model.Entry, holder.Verified.Slices) : 0;
            if (node.AcceptsNothingNew || node.Declines.FindMatchingRule(model.Entry) is not null) return held;
            if (held == 0 && !connectivity.CanConnect(node.Id, paths)) return 0;
            return Math.Min(size, held + (claimed?[node.Id].Sum() ?? 0) + Math.Min(size, node.FreeBytes));
        }
    }

    private static ILookup<NodeId, long> ListClaimedBytes(ModelView model) =>
        model.Claims.Where(c => c.Slice < model.Entry.Slices && !model.IsStoredOn(c.Node, c.Slice))
            .ToLookup(claim => claim.Node, claim => model.Entry.GetSliceBytes(claim.Slice));
}
