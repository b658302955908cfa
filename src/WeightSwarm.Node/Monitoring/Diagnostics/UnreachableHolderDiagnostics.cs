using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Durability;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>
/// Reports models that cannot be restored or copied because nodes cannot connect to each other. An unreachable node is
/// not reported if its models can still be restored and copied.
/// </summary>
internal sealed class UnreachableHolderDiagnostics(SwarmCoreWorkQueue inbox, PortForwardingAdvice ports, Clock clock)
    : IDiagnosticSource
{
    public async Task<IEnumerable<Diagnostic>> CheckAsync(CancellationToken cancellation) =>
        await inbox.QueryAsync(PeerReachability.FromCore, cancellation) is { } reach
        && Check(reach, reach.View.Watched, clock.Now, ports.Text) is { } diagnostic ? [diagnostic] : [];

    /// <summary>
    /// Reports models that cannot be restored or copied because the nodes that store them are unreachable. Returns null
    /// if there are no such models, or if this node has no peers.
    /// </summary>
    internal static Diagnostic? Check(
        PeerReachability reach, IEnumerable<ModelReplicationSnapshot> models, Instant now, string portAdvice)
    {
        if (!reach.Connectivity.HasPeers || reach.View.Nodes.Values.All(node => node.IsDialable)) return null;
        var placement = new UnplaceableSliceFinder(reach.View, now, reach.Connectivity);
        var (unrestorable, stalled, holders) = (new List<string>(), new List<string>(), new SortedSet<NodeId>());
        foreach (var model in models)
        {
            var found = reach.Check(model);
            if (found.Slices > 0 && found.Holders.Where(h => h.Reason == UnreachableReason.NoPath).ToList() is
                { Count: > 0 } withoutPath)
            {
                unrestorable.Add(model.Entry.Model);
                holders.UnionWith(withoutPath.Select(holder => holder.Node));
            }
            if (placement.Find(model) is { LacksPath: true }) stalled.Add(model.Entry.Model);
        }
        List<string> sentences = [];
        if (unrestorable.Count > 0)
            sentences.Add(
                $"{SentenceFormatter.JoinFirst(unrestorable)} cannot be restored here, because this node cannot " +
                $"reach {(holders.Count == 1 ? "the holder" : "the holders")} " +
                SentenceFormatter.JoinFirst([.. holders.Select(holder => holder.ToString()[..12])]));
        if (stalled.Count > 0)
            sentences.Add(
                $"No more copies of {SentenceFormatter.JoinFirst(stalled)} can be made, because the nodes that could " +
                "take one cannot reach any holder");
        if (sentences.Count == 0) return null;
        sentences.Add("These nodes accept no incoming connections, and " + (reach.Connectivity.HasRelay
            ? "some run a version that cannot use the network's relay" : "no online member relays for them"));
        return new Diagnostic(
            DiagnosticKinds.HoldersUnreachable, "", string.Join(". ", sentences), GetRemedy(reach, portAdvice))
        {
            Items = [.. unrestorable.Union(stalled)],
        };
    }

    internal static string GetRemedy(PeerReachability reach, string portAdvice) =>
        reach.Connectivity.HasRelay
            ? "Ask the owners of nodes with an older version to upgrade, or to forward their ports"
            : (portAdvice.Length > 0 ? $"{portAdvice}. " : "")
                + "A member with open ports relays for the others, unless it runs an older version or has " +
                "`enabled = false` in [relay] of its configuration";
}
