using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Simulation.World;

/// <summary>
/// Does for a <see cref="GossipFreeDriver"/> what gossip does when all goes well: every record reaches every running
/// node in two seconds, a stopped node is noticed after three missed probes, and every subnet is known. Simulating
/// every heartbeat of hundreds of nodes for months would take too long.
/// </summary>
internal sealed class IdealGossip(SimWorld world)
{
    private const long DelayMs = 2_000;

    private readonly SortedDictionary<int, long> _stoppedMs = [];
    private SortedDictionary<NodeId, MemberLocation>? _locations;

    public void Broadcast(SimNode author, Record record) => world.In(DelayMs, () =>
    {
        foreach (var node in world.Nodes)
            if (node != author)
                node.Receive(record);
    });

    /// <summary>Brings a node that has just started up to date, as its first reconciliation would.</summary>
    public void OnStarted(SimNode node)
    {
        if (_stoppedMs.Remove(node.Number))
            foreach (var other in world.Live) SetOffline(other, node, sinceMs: null);
        world.In(DelayMs, () =>
        {
            var peer = world.Live.FirstOrDefault(other => other != node && other.Core.Charter is not null);
            foreach (var record in peer?.Core.Records.OrderBy(record => record.Kind).ToList() ?? [])
                node.Receive(record);
            node.Amend(parts => parts.Views.SetLocations(_locations ??= Locate()));
            foreach (var (stopped, atMs) in _stoppedMs) SetOffline(node, world.Nodes[stopped], atMs);
        });
    }

    public void OnStopped(SimNode node)
    {
        var (incarnation, atMs) = (node.Incarnation, world.NowMs);
        world.In(world.Timings.ProbeMs * world.Timings.ProbeMisses, () =>
        {
            if (node.Incarnation != incarnation) return;
            _stoppedMs[node.Number] = atMs;
            foreach (var other in world.Live) SetOffline(other, node, atMs);
        });
    }

    private void SetOffline(SimNode observer, SimNode node, long? sinceMs) => observer.Amend(parts =>
        parts.Liveness.SetSilent(node.Id, sinceMs is not null, observer.Now.MonotonicMs - world.NowMs + sinceMs));

    // No node can monitor, so the failure detectors stay idle.
    private SortedDictionary<NodeId, MemberLocation> Locate() => new(world.Nodes.ToDictionary(
        node => node.Id,
        node => new MemberLocation(
            LocationEvidence.Observed, MemberLocation.FormatSubnets([world.Net.GetAddress(node.Number).Address]))
        {
            Observed = [world.Net.GetAddress(node.Number).Address],
        }));
}
