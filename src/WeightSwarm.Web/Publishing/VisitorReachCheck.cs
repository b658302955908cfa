using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Planning.Alerts;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Import.Sites;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.V1;

namespace WeightSwarm.Web.Publishing;

/// <summary>Finds the models that members can restore through relays, but visitors cannot without a gateway.</summary>
internal static class VisitorReachCheck
{
    /// <summary>Describes the problem for the models that no listed gateway serves; null if there is none.</summary>
    public static Diagnostic? Diagnose(
        PublishRequest site, IReadOnlyList<GatewayUrl> gateways, GatewayChecker checker, SwarmStatus status,
        PeerReachability reach)
    {
        var models = Find(reach, HasOpenPorts).Where(entry => checker.SelectServing(gateways, entry).Count == 0)
            .Select(one => one.ShortName).Distinct().Order(StringComparer.Ordinal).ToList();
        var remedy = gateways.Count > 0
            ? "No listed gateway serves these. Run `weightswarm declined` on the gateway to see its rules"
            : "Set network.gateway-port on a node with a public address, and list that gateway with " +
                $"`{PublishCommandText.Format(site)} --gateway URL`";
        return models.Count == 0 ? null : new Diagnostic(
            DiagnosticKinds.VisitorsShutOut, site.Folder,
            $"Visitors cannot download {Plural.Format(models.Count, "model")} from this network, because some parts " +
            $"are only on nodes without open ports: {SentenceFormatter.JoinFirst(models)}",
            $"{remedy}. Or open the ports of a node that has all the parts")
        {
            Items = models,
        };

        // Only the gossip port is tested from outside. A network on loopback has its visitors there too.
        bool HasOpenPorts(NodeId node) => status.Nodes.TryGetValue(node, out var record)
            && NodeRecordAddresses.GetGossip(record)
                .Any(at => IpAddressPrefix.IsPublic(at.Address) || IPAddress.IsLoopback(at.Address));
    }

    /// <summary>Lists the complete models of which no node with open ports has some slice.</summary>
    internal static IEnumerable<CatalogueEntry> Find(PeerReachability reach, Func<NodeId, bool> hasOpenPorts)
    {
        // A holder that is away for a night still counts, or the problem would come and go daily.
        var alerts = new AlertEvaluator(reach);
        var expected = reach.View.Nodes.Where(node => !alerts.IsOverdue(node.Value)).Select(n => n.Key).ToHashSet();
        var open = expected.Where(hasOpenPorts).ToHashSet();
        return reach.View.Models.Where(model => !IsOn(model, open) && IsOn(model, expected)).Select(one => one.Entry);
    }

    private static bool IsOn(ModelView model, HashSet<NodeId> nodes) => model.Entry.Slices == model.Holders
        .Where(holder => nodes.Contains(holder.Node)).SelectMany(holder => holder.Verified.Slices).Distinct().Count();
}
