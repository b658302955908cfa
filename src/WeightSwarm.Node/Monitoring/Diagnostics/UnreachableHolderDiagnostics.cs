using WeightSwarm.Core.Replication.Planning.Alerts;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>
/// Reports models that cannot be restored or copied because nodes cannot connect to each other. An unreachable node is
/// not reported if its models can still be restored and copied.
/// </summary>
public sealed class UnreachableHolderDiagnostics(PortForwardingAdvice ports) : IDiagnosticSource
{
    /// <inheritdoc/>
    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot) =>
        snapshot?.Reach is { } reach && Check(reach, ports.Text) is { } diagnostic ? [diagnostic] : [];

    /// <summary>
    /// Reports models that cannot be restored or copied because the nodes that store them are unreachable. Returns null
    /// if there are no such models, if this node has no peers, or if it only lacks a relay that is away as usual.
    /// </summary>
    public static Diagnostic? Check(PeerReachability reach, string portAdvice)
    {
        if (!reach.Connectivity.HasPeers || reach.View.Nodes.Values.All(node => node.IsDialable)) return null;
        var items = new AlertEvaluator(reach).Classify(each => Find(each).Select(model => model.Name).Distinct());
        if (items.Count == 0) return null;
        var found = Find(reach).IntersectBy(items.Select(each => each.Item), model => model.Name).ToList();
        List<string> sentences = [];
        AddUnreadable(found.FindAll(model => model.IsUnrestorable), names => $"{names} cannot be restored here");
        AddUnreadable(
            found.FindAll(model => !model.IsUnrestorable && model.Holders.Count > 0),
            names => $"Only one copy of {names} can be read here");
        if (found.Where(model => model.IsStalled).Select(model => model.Name).ToList() is { Count: > 0 } stalled)
            sentences.Add(
                $"No more copies of {SentenceFormatter.JoinFirst(stalled)} can be made, because the nodes that could " +
                "take one cannot reach any copy");
        sentences.Add("These nodes accept no incoming connections, and " + (reach.Connectivity.HasRelay
            ? "some run a version that cannot use the network's relay" : "no online node relays for them"));
        return new Diagnostic(
            DiagnosticKinds.HoldersUnreachable, "", string.Join(". ", sentences), GetRemedy(reach, portAdvice))
            .WithItems(items);

        void AddUnreadable(List<AffectedModel> models, Func<string, string> describe)
        {
            var holders = models.SelectMany(model => model.Holders).Distinct().Order()
                .Select(id => NodeName.Format(reach.View.GetName(id), $"{id}")).ToList();
            if (holders.Count > 0)
                sentences.Add(
                    $"{describe(SentenceFormatter.JoinFirst([.. models.Select(model => model.Name)]))}, because this " +
                    $"node cannot reach the node{(holders.Count == 1 ? "" : "s")} " +
                    SentenceFormatter.JoinFirst(holders));
        }
    }

    /// <summary><c>Holders</c> are those without a path, if too few copies can be read without them.</summary>
    private sealed record AffectedModel(string Name, List<NodeId> Holders, bool IsUnrestorable, bool IsStalled);

    private static IEnumerable<AffectedModel> Find(PeerReachability reach)
    {
        var placement = new UnplaceableSliceFinder(reach.View, reach.Now, reach.Connectivity);
        foreach (var (model, health) in reach.View.Models.Zip(ModelHealthReport.Enumerate(reach)))
        {
            var isUnrestorable = health.Unreachable.Slices > 0;
            var holders = health.Unreachable.Holders
                .Where(holder => holder.Reason == UnreachableReason.NoPath && (isUnrestorable || health.LacksPath))
                .Select(holder => holder.Node).ToList();
            var isStalled = placement.Find(model) is { LacksPath: true };
            if (holders.Count > 0 || isStalled)
                yield return new AffectedModel(health.Entry.Model, holders, isUnrestorable, isStalled);
        }
    }

    /// <summary>Says how to get a path to holders that this node cannot reach.</summary>
    public static string GetRemedy(PeerReachability reach, string portAdvice) =>
        reach.Connectivity.HasRelay ? "Ask the owners of these nodes to forward their ports"
            : (portAdvice.Length > 0 ? $"{portAdvice}. " : "")
                + "A node with open ports relays for the others, unless it has turned the setting relay.enabled off";
}
