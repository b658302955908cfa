using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Core.Replication.Holdings;

/// <summary>Finds, in the view, the other replicas of slices that this node may want to delete.</summary>
internal sealed class PeerReplicaFinder(SwarmView view, NodeId self, Instant now)
{
    private readonly SortedDictionary<NodeId, ImmutableArray<string>> _domains = [];
    private readonly SortedDictionary<Hash256, ReplicaRetentionRanking> _orders = [];
    private readonly ImmutableSortedSet<NodeId> _discredited = RepeatedAuditFailureFinder.Find(view.FailedAudits);

    /// <summary>
    /// Whether another model is waiting for this node's space. Only then is a fragment trimmed without the margin.
    /// </summary>
    public bool NeedsSpace { get; init; }

    public SwarmView View => view;

    public Instant Now => now;

    /// <summary>
    /// Returns the view with those nodes online that are away only briefly or as usual. It tells what is likely to be
    /// possible later, and must never be used to delete anything.
    /// </summary>
    public static SwarmView AssumeSleepersOnline(SwarmView view, Instant now) => view with
    {
        Nodes = view.Nodes.SetItems(view.Nodes.Values
            .Where(node => node.IsAway)
            .Where(node => node.IsAwayAsUsual(now) || node.GetAwayMs(now) <= view.Policy.Timings.OnlineMs)
            .Select(node => KeyValuePair.Create(node.Id, node.AsReturned()))),
    };

    /// <summary>Returns a slice's target, other holders and their intents; null if it is not catalogued.</summary>
    public ReleaseInput? Read(Hash256 model, int slice)
    {
        if (view.Find(model) is not { } seen) return null;
        return new ReleaseInput
        {
            // Use the catalogued target: other nodes' reports about the origin must not stop an owner from freeing
            // space.
            Target = seen.GetCataloguedTarget(view.Policy),
            Holders = [.. seen.Holders.Where(h => h.Node != self && h.Verified.Contains(slice))
                .Select(h => Describe(h.Node, view.GetAvailability(model, h, slice) == ReplicaAvailability.Staying))],
            Intents = [.. seen.Intents.Where(i => i.Slice == slice && i.Ticket.Node != self)],
            Commits = [.. view.ListOwnCommits(seen)],
            IsFragment = NeedsSpace && IsFragment(seen),
        };
    }

    /// <summary>
    /// Whether this node's replica of a slice is surplus, because enough other holders outrank it in the
    /// <see cref="ReplicaRetentionRanking"/>. All nodes use that ranking, or each would delete different slices and
    /// none would keep the complete model. Intents are ignored, because the tickets decide between concurrent releases.
    /// </summary>
    public bool IsSurplus(Hash256 model, int slice)
    {
        // Being blocked or unlocated must not make a node delete anything.
        if (view.Nodes.GetValueOrDefault(self) is { IsCounted: false } or { IsUnlocated: true }
            || Read(model, slice) is not { } input) return false;
        var required = input.GetRequiredReplicas(ReleaseReason.Trim);
        if (input.Holders.Length < required) return false;
        var order = GetOrder(view.Find(model)!);
        var ahead = input.Holders.Where(h => h.Counts && order.GetRank(h.Node) < order.GetRank(self));
        return ReleaseProcedure.CountIndependent(ahead, input.Target) >= required;
    }

    // A target that a curator has lowered keeps its margin, because the curator's key may have been stolen.
    private bool IsFragment(ModelView model)
    {
        var isLoweredByCurator = !model.IsFounderEntry && model.GetCataloguedTarget(view.Policy) < view.Policy.Copies;
        return !isLoweredByCurator && GetOrder(model).IsFragment(self);
    }

    private ReplicaRetentionRanking GetOrder(ModelView model) =>
        _orders.TryGetValue(model.Entry.ModelId, out var order) ? order
            : _orders[model.Entry.ModelId] = new ReplicaRetentionRanking(view, model, now);

    public ModelView? FindModel(Hash256 model) => view.Find(model);

    /// <summary>Describes a replica on a node, which need not have one yet.</summary>
    public PeerReplica Describe(NodeId id, bool counts)
    {
        if (!view.Nodes.TryGetValue(id, out var node)) return new PeerReplica(id, [], counts);
        var (isNew, isDiscredited) = (node.IsOnProbation(now), _discredited.Contains(id));
        return new PeerReplica(id, GetDomains(node), counts, isNew || isDiscredited)
        {
            CountsLast = node.CountsLast,
            ProbationEndMs = !isNew || isDiscredited || node.ProbationEndMs == long.MaxValue ? null
                : node.ProbationEndMs,
        };
    }

    private ImmutableArray<string> GetDomains(NodeView node) =>
        _domains.TryGetValue(node.Id, out var domains) ? domains
        : _domains[node.Id] = FailureDomains.FromNode(node, view.Policy);
}
