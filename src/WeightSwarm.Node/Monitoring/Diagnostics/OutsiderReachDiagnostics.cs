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
public sealed class OutsiderReachDiagnostics(FindableSetting findable, LiveSettings settings, DaemonOptions options)
    : IDiagnosticSource
{
    private const string UsualPort = "6895";

    /// <inheritdoc/>
    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot) =>
        snapshot?.Reach is { } reach && Diagnose(snapshot, reach) is { } note ? [note] : [];

    /// <summary>Returns the note for one model; null if there is none.</summary>
    public Diagnostic? FindNote(SwarmSnapshot? snapshot, Hash256 model) =>
        snapshot?.GetReachability(snapshot.Now) is { } reach && reach.View.Find(model) is { } one
            ? Diagnose(snapshot, reach.WithView(reach.View with { Models = [one] })) : null;

    private Diagnostic? Diagnose(SwarmStatus status, PeerReachability reach)
    {
        if (!findable.IsOn || !reach.Others.Any()) return null;
        var outsiders = new OutsiderReach(reach);
        var names = outsiders.ListUnanswered(status.Nodes).Select(entry => entry.ShortName).Distinct()
            .Order(StringComparer.Ordinal).ToList();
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
