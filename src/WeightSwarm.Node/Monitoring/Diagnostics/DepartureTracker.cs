using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>
/// Remembers which nodes stored copies, because the view forgets a node as soon as it leaves. That tells a network
/// that has shrunk from one that has yet to grow. Thread-safe.
/// </summary>
public sealed class DepartureTracker(NodeStore store, SwarmHandle swarm)
{
    // Twice the highest target. A larger network has nodes to spare, and its list would change too often.
    private const int MaxRemembered = 128;

    private readonly Lock _lock = new();
    private StoringNodes? _remembered;

    /// <summary>Lists the nodes that have stopped storing copies and that no other has replaced.</summary>
    public IReadOnlyList<MemberObstacle> ListDeparted(SwarmView view, Instant now)
    {
        if (swarm.Network is not { } network) return [];
        lock (_lock)
        {
            _remembered ??= store.Values.StoringNodes.Get();
            var before = _remembered?.Network == network ? _remembered.Nodes : [];
            var (nodes, departed) = Compare(before, view, now);
            if (!nodes.SequenceEqual(before)) Remember(new StoringNodes(network, nodes));
            return departed;
        }
    }

    /// <summary>Compares the remembered nodes with a view, and returns those to remember from now on.</summary>
    internal static (List<StoringNode> Remembered, List<MemberObstacle> Departed) Compare(
        IReadOnlyList<StoringNode> before, SwarmView view, Instant now)
    {
        var storing = NetworkDiagnostics.ListStoringNodes(view, now);
        if (view.Models.IsEmpty || storing.Count > MaxRemembered) return ([], []);

        // Nothing has failed when a handover ends, as long as two locations remain.
        var staying = storing.FindAll(node => !IsRetiring(node, view));
        if (staying.Count < storing.Count && NetworkDiagnostics.CountIndependent(view, staying) >= 2)
        {
            var retiring = storing.Except(staying).Select(node => node.Id).ToHashSet();
            (before, storing) = ([.. before.Where(former => !retiring.Contains(former.Id))], staying);
        }

        List<MemberObstacle> departed = [];
        if (NetworkDiagnostics.CountIndependent(view, storing) < view.Policy.Copies)
        {
            // Each node that has joined since replaces one that has left.
            var unreplaced = before.Count - storing.Count;
            departed.AddRange(before.Where(former => !storing.Exists(node => node.Id == former.Id))
                .Select(former => Explain(former, view, now)).OfType<MemberObstacle>().TakeLast(unreplaced));
        }
        var remembered = storing.Concat(departed.Select(each => each.Node));
        return ([.. remembered.Select(node => new StoringNode(node.Id, node.Name))], departed);
    }

    /// <summary>Whether a node takes no more copies, and is handing all of its own over without a deadline.</summary>
    private static bool IsRetiring(NodeView node, SwarmView view) => node is { Draining: true } or { DonatedBytes: 0 }
        && view.Models.SelectMany(model => model.Holders)
            .All(holder => holder.Node != node.Id || holder.Verified.IsEmpty || holder.Waits);

    /// <summary>Returns why a node no longer stores copies; null if the network's rules have excluded it.</summary>
    private static MemberObstacle? Explain(StoringNode former, SwarmView view, Instant now)
    {
        if (view.FindMember(former.Id) is not { } member)
            return new MemberObstacle(
                new NodeView { Id = former.Id, Name = former.Name, DonatedBytes = 0, FreeBytes = 0 },
                ObstacleKind.Left);
        if (!member.IsCounted) return null;
        return MemberObstacle.FromMember(view, member, now) ?? new MemberObstacle(member, ObstacleKind.NoDonation);
    }

    private void Remember(StoringNodes nodes)
    {
        _remembered = nodes;
        try
        {
            store.Values.StoringNodes.Save(nodes);
        }
        catch (NodeStoreException)
        {
            // The state disk has a problem of its own, which must not hide those of the network.
        }
    }
}
