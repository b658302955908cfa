using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Finding;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>
/// Reports the findable models that no member can send to a stranger. A lone node has no peer to test its ports, and is
/// left to <see cref="PortDiagnostics"/>.
/// </summary>
public sealed class OutsiderReachDiagnostics(
    FindableSetting findable, FinderGateway gateway, PublicRouteDetector routes, LiveSettings settings,
    DaemonOptions options) : IDiagnosticSource
{
    private const string UsualPort = "6895";

    /// <inheritdoc/>
    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot)
    {
        if (!findable.IsOn || snapshot?.Reach is not { } reach || !reach.Others.Any()) return [];
        var outsiders = new OutsiderReach(reach, routes.IsPresumedOpen(snapshot));
        var note = Diagnose(snapshot, reach, outsiders) ?? CheckGateway(snapshot, outsiders);
        return note is null ? [] : [note];
    }

    /// <summary>Whether no reachable holder or gateway answers for some findable model.</summary>
    internal bool HasUnanswered(DiagnosticSnapshot? snapshot) => findable.IsOn && snapshot?.Reach is { } reach
        && new OutsiderReach(reach, routes.IsPresumedOpen(snapshot)).ListUnanswered(snapshot.Nodes).Any();

    internal static List<string> ListNames(IEnumerable<CatalogueEntry> entries) =>
        [.. entries.Select(entry => entry.ShortName).Distinct().Order(StringComparer.Ordinal)];

    // Members test only the gossip port, so a firewall in front of the gateway would otherwise go unnoticed.
    private Diagnostic? CheckGateway(SwarmStatus status, OutsiderReach outsiders)
    {
        if (!gateway.IsOn || gateway.HasBeenReached) return null;
        var answering = outsiders.ListOpenNodes(status.Nodes).Where(node => !status.Nodes[node].Unfindable).ToHashSet();
        var count = outsiders.ListShutOut(answering.Contains).Count(entry => entry.FirstCommit.IsProvedPublic());
        return count == 0 ? null : new Diagnostic(
            DiagnosticKinds.NotFindable with { Brief = "the gateway's port is untested" }, "gateway",
            $"Strangers need a gateway to get {Plural.Format(count, "model")} by name, and no request from the " +
            $"internet is known to have reached port {options.GatewayPort} since this node started",
            "Open that TCP port in the firewall and on any router, or list its reverse proxy in the site that this " +
            "node keeps published. Any request from outside, even from a browser, then ends this note");
    }

    private Diagnostic? Diagnose(SwarmStatus status, PeerReachability reach, OutsiderReach outsiders)
    {
        var names = ListNames(outsiders.ListUnanswered(status.Nodes));
        if (names.Count == 0) return null;
        var open = outsiders.ListOpenNodes(status.Nodes)
            .OrderBy(node => (status.Nodes[node].FindableGateway, node != status.Self, !reach.IsOnline(node), node))
            .ToList();
        return new Diagnostic(
            DiagnosticKinds.NotFindable with { Brief = "outsiders cannot get some models" }, "",
            $"Outsiders cannot get {Plural.Format(names.Count, "model")} by name: " +
            $"{SentenceFormatter.JoinFirst(names)}. Some parts are on no findable node whose ports are known to be " +
            "open, and no findable gateway serves them",
            open.Count == 0 ? "Open the ports of a findable node that has all the parts, and forward them on its router"
                : $"{SuggestGateway(status, open[0])}. Or open the ports of a findable node that has all the parts")
        {
            Items = names,
        };
    }

    // Steps for another node are not given as commands, because those are completed for pasting on this one.
    private string SuggestGateway(SwarmStatus status, NodeId node)
    {
        var (record, port) = (status.Nodes[node], SettingTable.GatewayPort);
        if (record.FindableGateway)
            return node == status.Self ? "This node's gateway declines them; `weightswarm declined` lists its rules"
                : $"The gateway on node {status.Describe(node)} declines them, so ask its owner to accept them";
        if (node != status.Self)
            return $"On node {status.Describe(node)}, set " +
                (record.Unfindable ? $"{SettingTable.Findable.Name} to true and " : "") +
                $"{port.Name} to {UsualPort}, open that TCP port, and restart its daemon, which must be up to date";
        if (options.GatewayPort != 0) return $"Free port {options.GatewayPort}, so that this node's gateway can start";
        var restart = ServiceSandbox.IsService ? "run `sudo systemctl restart weightswarm`" : "restart the daemon";
        return "To distribute all of the network's models from this node, " +
            $"{SettingRemedy.SuggestValue(settings.Latest, port, UsualPort)}, open that TCP port, and {restart}";
    }
}
