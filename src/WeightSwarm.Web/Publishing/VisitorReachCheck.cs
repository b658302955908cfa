using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Import.Sites;
using WeightSwarm.Node.Networking.Finding;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.V1;

namespace WeightSwarm.Web.Publishing;

/// <summary>Reports the models of a site that its visitors cannot download.</summary>
internal sealed class VisitorReachCheck(GatewayChecker checker, PublicRouteDetector routes)
{
    /// <summary>Describes the problem for the models that no listed gateway serves; null if there is none.</summary>
    public Diagnostic? Diagnose(
        PublishRequest site, IReadOnlyList<GatewayUrl> gateways, SwarmStatus status, PeerReachability reach)
    {
        var isSelfOpen = routes.IsPresumedOpen(status);
        var models = new OutsiderReach(reach)
            .ListShutOut(node => (isSelfOpen && node == status.Self) || HasOpenPorts(node))
            .Where(entry => checker.SelectServing(gateways, entry).Count == 0)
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
}
