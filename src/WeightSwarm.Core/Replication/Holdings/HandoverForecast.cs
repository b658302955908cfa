using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Allocation;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>
/// Tells which other nodes will copy the slices that this node hands over. It uses the planner's own
/// <see cref="SpaceAllocation"/>, or a handover would wait for nodes that never start. A node that was seen in the last
/// day, or is away as usual, is taken to be asleep. The others are left out.
/// </summary>
internal sealed class HandoverForecast
{
    // A node also needs space for metadata, so one with barely enough may never start.
    private const int DoubtedSpaceDivisor = 16;

    private readonly PlannerNodeTable _nodes;
    private readonly SpaceAllocation _allocation;
    private readonly NodeConnectivity _paths;

    /// <param name="view">The network.</param>
    /// <param name="slices">The slices that leave this node, whether or not it has published that yet.</param>
    /// <param name="now">The current time.</param>
    /// <param name="isOptimistic">
    /// True to include the copies that may be made, so that no false alarm is raised. False to include only those that
    /// are worth waiting for: without new nodes that have not started, tight fits, or room that is yet to be made.
    /// </param>
    public HandoverForecast(
        SwarmView view, IEnumerable<(Hash256 Model, int Slice)> slices, Instant now, bool isOptimistic)
    {
        var leaving = slices.ToLookup(key => key.Model, key => key.Slice);
        View = view with
        {
            Nodes = view.Nodes.Values.Where(node => node.Id == view.Self || IsExpected(node))
                .ToImmutableSortedDictionary(node => node.Id, Wake),
            Models = [.. view.Models.Select(MarkLeaving)],
        };
        (_nodes, _paths) = (new PlannerNodeTable(View, now), new NodeConnectivity(View, [], []));
        _allocation = new SpaceAllocation(
            _nodes, View.Models, new() { IsForecast = isOptimistic, DoubtsUntrustedNodes = !isOptimistic });

        bool IsExpected(NodeView node) =>
            node.IsAwayAsUsual(now) || node.GetAwayMs(now) <= view.Policy.Timings.RecentMs;

        NodeView Wake(NodeView node) => node.AsReturned() with
        {
            AcceptsNothingNew = node.AcceptsNothingNew || node.Id == view.Self,
            FreeBytes = isOptimistic ? AdvertisedDiskSizeRounder.GetUpperBound(node.FreeBytes)
                : node.FreeBytes - node.FreeBytes / DoubtedSpaceDivisor,
        };

        ModelView MarkLeaving(ModelView model)
        {
            var id = model.Entry.ModelId;
            if (!leaving.Contains(id) || model.Holders.BinarySearch(view.Self) is not { } own) return model;
            var marked = own with { Releasing = own.Releasing.Union(SliceSet.Create(leaving[id])) };
            return model with { Holders = model.Holders.Replace(own, marked) };
        }
    }

    /// <summary>The network with its sleeping nodes online. It must never be used to count proofs.</summary>
    public SwarmView View { get; }

    /// <summary>Lists the nodes that are fetching a slice, or will, and can connect to one of its holders.</summary>
    public ImmutableArray<NodeId> ListTakers(Hash256 id, int slice)
    {
        if (FindRun(id, slice) is not { } run) return [];
        var model = View.Find(id)!;
        var takers = run.Replicas.Exclusions.Where(each => each.Kind == NodeExclusionKind.Holding)
            .Select(each => each.Node).Concat(run.Takers).Select(node => _nodes.Ids[node])
            .Where(node => !model.IsStoredOn(node, slice)).ToList();
        if (takers.Count == 0) return [];
        var sources = model.Holders.Aggregate(ConnectivityFlags.None, (all, one) => all | _paths.GetPaths(one.Node));
        return [.. takers.Where(node => _paths.CanConnect(node, sources))];
    }

    /// <summary>Whether no other node could take a further replica of a slice.</summary>
    public bool IsExhausted(Hash256 id, int slice)
    {
        if (FindRun(id, slice) is not { } run || !ListTakers(id, slice).IsEmpty) return false;
        if (run.Replicas.Tally.Need > 0) return true;
        // While sleeping holders meet the target, the planner allocates nothing, however much space there is.
        var marks = run.Mark(_nodes);
        return !Enumerable.Range(0, _nodes.Count).Any(
            node => _nodes.IsInLine(node) && _nodes.FreeBytes[node] >= run.SliceBytes && !marks.IsExcluded(node));
    }

    private SliceRun? FindRun(Hash256 id, int slice) =>
        _allocation.Find(id) is { } model && slice < model.View.Entry.Slices ? model.FindRun(slice) : null;
}
