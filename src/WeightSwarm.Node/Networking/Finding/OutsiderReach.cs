using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Core.Replication.Planning.Alerts;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Node.Networking.Finding;

/// <summary>Finds the models that members can restore through relays, but outsiders cannot without a gateway.</summary>
/// <param name="reach">The network.</param>
/// <param name="isSelfOpen">Whether this node counts as having open ports, whatever its record says.</param>
public sealed class OutsiderReach(PeerReachability reach, bool isSelfOpen = false)
{
    private readonly HashSet<NodeId> _expected = ListExpected(reach);

    /// <summary>Lists the complete models of which no node with open ports has some slice.</summary>
    public IEnumerable<CatalogueEntry> ListShutOut(Func<NodeId, bool> hasOpenPorts)
    {
        var open = _expected.Where(hasOpenPorts).ToHashSet();
        return reach.View.Models.Where(model => !IsOn(model, open) && IsComplete(model)).Select(one => one.Entry);
    }

    /// <summary>Lists the complete findable models for which no reachable holder or gateway answers.</summary>
    internal IEnumerable<CatalogueEntry> ListUnanswered(IReadOnlyDictionary<NodeId, V1.Node> records)
    {
        var (answering, gateways) = FindAnswering(records);
        return ListShutOut(answering.Contains)
            .Where(entry => !gateways.Exists(gateway => Accepts(gateway, entry)))
            .Where(entry => entry.FirstCommit.IsProvedPublic());
    }

    /// <summary>
    /// Lists the members other than <paramref name="self"/> from which a stranger gets all of a model: its holders, or
    /// else gateways. <paramref name="isSeeded"/> means that a complete copy exists, which the view may not show yet.
    /// </summary>
    internal List<NodeId> ListOtherSources(
        ModelView model, IReadOnlyDictionary<NodeId, V1.Node> records, NodeId self, bool isSeeded)
    {
        var (answering, gateways) = FindAnswering(records);
        answering.Remove(self);
        if (IsOn(model, answering))
            return [.. model.Holders.Where(one => !one.Verified.IsEmpty).Select(one => one.Node).Intersect(answering)];
        var isIncomplete = !isSeeded && !IsComplete(model);
        return isIncomplete ? [] : gateways.FindAll(gateway => gateway != self && Accepts(gateway, model.Entry));
    }

    /// <summary>Lists the members that accept connections at a public address.</summary>
    internal IEnumerable<NodeId> ListOpenNodes(IReadOnlyDictionary<NodeId, V1.Node> records) =>
        _expected.Where(node => records.TryGetValue(node, out var record) && IsOpen(node, record));

    /// <summary>
    /// Finds the one member with open ports on which a network of three or more depends. Null if there are more or
    /// none, or if every member can be dialled, as on one LAN or VPN.
    /// </summary>
    internal NodeId? FindOnlyOpenNode(IReadOnlyDictionary<NodeId, V1.Node> records)
    {
        var members = _expected.Where(
            node => reach.View.Nodes[node].Standing is not (MemberStanding.Blocked or MemberStanding.BlockedHere))
            .ToList();
        if (members.Count < 3 || ListOpenNodes(records).Intersect(members).ToList() is not [var only]) return null;
        return members.Exists(node => node != only && !reach.View.Nodes[node].IsDialable) ? only : null;
    }

    /// <summary>Whether every slice is on a member that is online or expected back.</summary>
    internal bool IsComplete(ModelView model) => IsOn(model, _expected);

    private bool IsOpen(NodeId node, V1.Node record) => (isSelfOpen && node == reach.View.Self)
        || NodeRecordAddresses.GetGossip(record).Any(at => IpAddressPrefix.IsPublic(at.Address));

    private (HashSet<NodeId> Nodes, List<NodeId> Gateways) FindAnswering(IReadOnlyDictionary<NodeId, V1.Node> records)
    {
        var nodes = ListOpenNodes(records).Where(node => !records[node].Unfindable).ToHashSet();
        return (nodes, nodes.Where(node => records[node].FindableGateway).ToList());
    }

    private bool Accepts(NodeId gateway, CatalogueEntry entry) =>
        reach.View.Nodes[gateway].Declines.FindMatchingRule(entry) is null;

    // A node that is away for a night still counts, or a problem would come and go daily.
    private static HashSet<NodeId> ListExpected(PeerReachability members)
    {
        var alerts = new AlertEvaluator(members);
        return [.. members.View.Nodes.Values.Where(node => !alerts.IsOverdue(node)).Select(node => node.Id)];
    }

    private static bool IsOn(ModelView model, HashSet<NodeId> nodes)
    {
        var slices = SliceSet.Empty;
        foreach (var holder in model.Holders)
        {
            if (holder.IsUnchecked || !nodes.Contains(holder.Node)) continue;
            slices = holder.Verified.Union(slices);
            if (slices.Count == model.Entry.Slices) return true;
        }
        return false;
    }
}
