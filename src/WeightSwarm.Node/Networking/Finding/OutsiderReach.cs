using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Core.Replication.Planning.Alerts;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Node.Networking.Finding;

/// <summary>Finds the models that members can restore through relays, but outsiders cannot without a gateway.</summary>
public sealed class OutsiderReach(PeerReachability reach)
{
    private readonly HashSet<NodeId> _expected = ListExpected(reach);

    /// <summary>Lists the complete models of which no node with open ports has some slice.</summary>
    public IEnumerable<CatalogueEntry> ListShutOut(Func<NodeId, bool> hasOpenPorts)
    {
        var open = _expected.Where(hasOpenPorts).ToHashSet();
        return reach.View.Watched.Where(model => !IsOn(model, open) && IsComplete(model)).Select(one => one.Entry);
    }

    /// <summary>Lists the complete findable models for which no reachable holder or gateway answers.</summary>
    internal IEnumerable<CatalogueEntry> ListUnanswered(IReadOnlyDictionary<NodeId, V1.Node> records)
    {
        var answering = ListOpenNodes(records).Where(node => !records[node].Unfindable).ToHashSet();
        var gateways = answering.Where(node => records[node].FindableGateway)
            .Select(node => reach.View.Nodes[node]).ToList();
        return ListShutOut(answering.Contains)
            .Where(entry => gateways.TrueForAll(gateway => gateway.Declines.FindMatchingRule(entry) is not null))
            .Where(entry => entry.FirstCommit.IsProvedPublic());
    }

    /// <summary>Lists the members that accept connections at a public address.</summary>
    internal IEnumerable<NodeId> ListOpenNodes(IReadOnlyDictionary<NodeId, V1.Node> records) =>
        _expected.Where(node => records.TryGetValue(node, out var record)
            && NodeRecordAddresses.GetGossip(record).Any(at => IpAddressPrefix.IsPublic(at.Address)));

    /// <summary>Whether every slice is on a member that is online or expected back.</summary>
    internal bool IsComplete(ModelView model) => IsOn(model, _expected);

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
            if (!nodes.Contains(holder.Node)) continue;
            slices = holder.Verified.Union(slices);
            if (slices.Count == model.Entry.Slices) return true;
        }
        return false;
    }
}
