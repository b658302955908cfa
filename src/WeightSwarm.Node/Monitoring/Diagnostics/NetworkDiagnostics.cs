using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports when this node has no network, cannot reach other nodes, or has too few of them.</summary>
internal sealed class NetworkDiagnostics(SwarmCoreWorkQueue inbox, DonationLedger ledger, Clock clock)
    : IDiagnosticSource
{
    public const string InviteRemedy = "Invite someone at another location: `weightswarm invite`";

    // When a stream to another node was last seen open, monotonic milliseconds.
    private long _linkedMs = clock.Now.MonotonicMs;

    public async Task<IEnumerable<Diagnostic>> CheckAsync(CancellationToken cancellation)
    {
        var (isMember, isLinked, view) = await inbox.QueryAsync(
            core => (core is not null, core?.Peers.Any() == true, core?.View), cancellation);
        var now = clock.Now;
        if (isLinked || !isMember) Interlocked.Exchange(ref _linkedMs, now.MonotonicMs);
        if (!isMember) return [NoNetwork];
        var silentMs = now.MonotonicMs - Interlocked.Read(ref _linkedMs);
        return CheckMembership(
            view is null ? null : SwarmViewLocalSpaceUpdater.ApplyTo(view, ledger), now, silentMs) is { } diagnostic
            ? [diagnostic] : [];
    }

    private static Diagnostic NoNetwork => new(
        DiagnosticKinds.NoNetwork, "", "This node is not in a network, so it is not preserving any models",
        "Join one with a member's invite, `weightswarm network join INVITE`, or create one with `weightswarm network " +
        "create NAME`");

    /// <summary>
    /// Returns the most important network problem of a node that has joined a network; null if there is none.
    /// </summary>
    /// <param name="view">Null if the node has joined but has not received the charter yet.</param>
    /// <param name="now">The time of the view.</param>
    /// <param name="silentMs">How long the node has had no connection to any peer. An isolated node marks no peer as
    /// absent, because the fault may be its own.</param>
    internal static Diagnostic? CheckMembership(SwarmView? view, Instant now, long silentMs = 0)
    {
        if (view is null)
            return new Diagnostic(
                DiagnosticKinds.NobodyOnline, "",
                "This node has joined a network but has not reached any of its nodes yet",
                "The addresses in the invite may be out of date: ask for a new one and run `weightswarm network join " +
                "INVITE`");
        var others = view.Nodes.Values.Where(node => node.Id != view.Self).ToList();
        if (others.Count == 0)
            return new Diagnostic(
                DiagnosticKinds.NoSpareNode, "", "This node is alone in its network, so its models have no other copy",
                InviteRemedy);
        if (others.TrueForAll(node => node.AbsentSinceMs is not null)
            || silentMs > view.Policy.Timings.ProbeMs * view.Policy.Timings.ProbeMisses)
            return new Diagnostic(
                DiagnosticKinds.NobodyOnline, "", others.Count == 1 ? "The other node cannot be reached"
                    : $"None of the {others.Count} other nodes can be reached",
                "Check that this machine is online: `ip route`. If it is, the other nodes may be switched off; or " +
                "ask a member for a new invite and run `weightswarm network join INVITE`");
        if (view.Nodes.GetValueOrDefault(view.Self) is { DonatedBytes: 0 }
            && !view.Models.Any(m => m.Holders.Any(h => h.Node == view.Self && !h.Verified.IsEmpty)))
            return new Diagnostic(
                DiagnosticKinds.NoDonation, "",
                "This node has no donated space and serves none of your folders, so it is not preserving any models",
                "Donate some space: `weightswarm donate 100GB`");
        var (independentNodes, wanted) = (CountIndependentNodes(view, now), view.Policy.Copies);
        return independentNodes > wanted ? null : new Diagnostic(
            DiagnosticKinds.NoSpareNode, "",
            $"Each model should have {wanted} {(wanted == 1 ? "copy" : "copies")}, and there are enough nodes for " +
            $"{independentNodes}: if one node leaves, no other can take over" +
            (view.Policy.Domains == FailureDomainRule.Subnet ? ". Nodes in one home count as one" : ""), InviteRemedy);
    }

    /// <summary>Whether there are more independent nodes than required replicas, leaving one to spare.</summary>
    public static bool HasSpareNode(SwarmView view, Instant now) =>
        CountIndependentNodes(view, now) > view.Policy.Copies;

    /// <summary>Counts the independent copies that a slice could have: at most one per failure domain.</summary>
    private static int CountIndependentNodes(SwarmView view, Instant now)
    {
        var holders = view.Watched.SelectMany(m => m.Holders).Where(h => !h.Verified.IsEmpty).Select(h => h.Node)
            .ToHashSet();
        var (independentNodes, taken) = (0, new HashSet<string>(StringComparer.Ordinal));
        foreach (var node in view.Nodes.Values)
        {
            if (node.Draining || node.GetAbsentMs(now) > view.Policy.Timings.GraceMs
                || node.DonatedBytes == 0 && !holders.Contains(node.Id)) continue;
            var domains = view.Policy.Domains == FailureDomainRule.Subnet ? FailureDomains.FromNode(node) : [];
            if (domains.Any(taken.Contains)) continue;
            taken.UnionWith(domains);
            independentNodes++;
        }
        return independentNodes;
    }
}
