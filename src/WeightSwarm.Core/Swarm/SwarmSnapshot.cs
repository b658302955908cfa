using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// A <see cref="SwarmStatus"/> with the view, which is built on demand, and with the facts that depend on the time. It
/// lets work on the whole catalogue run on another thread; on the event loop, its delays would look like overload.
/// </summary>
public sealed class SwarmSnapshot(SwarmCore core) : SwarmStatus(core)
{
    private readonly long _awakeSinceMs = core.AwakeSinceMs;
    private readonly ImmutableSortedDictionary<NodeId, long> _stopped = core.Stopped;

    // Needed only by a node without peers.
    private readonly ImmutableArray<(NodeId Node, long SinceMs)> _unheard = core.Peers.Any() ? []
        : [.. (core.View?.Nodes.Values ?? []).Where(node => node.Id != core.Self && node.AbsentSinceMs is null)
            .Select(node => (node.Id, Math.Max(core.GetUnheardSinceMs(node.Id), core.AwakeSinceMs)))];

    /// <inheritdoc cref="SwarmCore.Now"/>
    public Instant Now { get; } = core.Now;

    /// <inheritdoc cref="SwarmCore.View"/>
    public SwarmView? View { get; init; } = core.View;

    /// <inheritdoc cref="SwarmCore.Curation"/>
    public CuratorStorageBudgetChecker Curation { get; } = core.Curation;
    /// <inheritdoc cref="SwarmCore.Fetching"/>
    public ImmutableSortedDictionary<Hash256, SliceSet> Fetching { get; } = core.Fetching;

    /// <inheritdoc cref="SwarmCore.HasReconciled"/>
    public bool HasReconciled { get; } = core.HasReconciled;

    /// <inheritdoc cref="SwarmCore.IsCaughtUp"/>
    public bool IsCaughtUp { get; } = core.IsCaughtUp;

    /// <inheritdoc cref="SwarmCore.ClockSuspectReason"/>
    public string? ClockSuspectReason { get; } = core.ClockSuspectReason;

    /// <summary>
    /// Returns which nodes are online and reachable, for reports; null until the network rules have been received. A
    /// node without peers cannot tell whose fault that is, but must not show a node that has fallen silent as online.
    /// </summary>
    public PeerReachability? GetReachability(Instant now)
    {
        if (View is not { } view) return null;
        view = MarkStoppedNodesAbsent(view);
        var silenceMs = view.Policy.Timings.ProbeMs * view.Policy.Timings.ProbeMisses;
        var awakeMs = now.MonotonicMs - _awakeSinceMs;
        if (Peers.IsEmpty && awakeMs > silenceMs)
            view = view with
            {
                Nodes = view.Nodes.SetItems(_unheard
                    .Select(unheard => view.Nodes[unheard.Node] with { AbsentSinceMs = unheard.SinceMs })
                    .Where(node => node.GetAbsentMs(now) > silenceMs)
                    .Select(node => KeyValuePair.Create(node.Id, node))),
            };
        var connectivity = new NodeConnectivity(view, Nodes, Peers.Select(peer => peer.Peer))
        {
            RelayedPeers = Peers.Where(peer => peer.IsRelayed).Select(peer => peer.Peer),
        };
        return new PeerReachability(view, connectivity, now)
        {
            AwakeMs = awakeMs,
            HaveOthersStopped = Peers.IsEmpty && view.Nodes.Keys.All(id => id == Self || _stopped.ContainsKey(id)),
        };
    }

    private SwarmView MarkStoppedNodesAbsent(SwarmView view)
    {
        foreach (var (id, sinceMs) in _stopped)
        {
            var isRunning = id == Self || Peers.Any(peer => peer.Peer == id);
            if (!isRunning && view.Nodes.GetValueOrDefault(id) is { AbsentSinceMs: null } node)
                view = view with { Nodes = view.Nodes.SetItem(id, node with { AbsentSinceMs = sinceMs }) };
        }
        return view;
    }
}
