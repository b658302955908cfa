using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports when this node has no network, cannot reach other nodes, or has too few of them.</summary>
internal sealed class NetworkDiagnostics(
    SwarmCoreWorkQueue inbox, DonationLedger ledger, NetworkMembershipService network, PortForwardingAdvice ports,
    SingleCopyAcknowledgement singleCopy, Clock clock) : IDiagnosticSource
{
    private const string InviteRemedy = "Invite someone at another location: `weightswarm invite`";

    // When a stream to another node was last seen open, monotonic milliseconds.
    private long _linkedMs = clock.Now.MonotonicMs;

    public async Task<IEnumerable<Diagnostic>> CheckAsync(CancellationToken cancellation)
    {
        var (isMember, isLinked, view) = await inbox.QueryAsync(
            core => (core is not null, core?.Peers.Any() == true, core?.View), cancellation);
        var now = clock.Now;
        if (isLinked || !isMember) Interlocked.Exchange(ref _linkedMs, now.MonotonicMs);
        if (!isMember) return [NoNetwork];
        if (view is not null && singleCopy.AppliesTo(view)) return [SingleCopyAcknowledgement.CreateNote(ports.Text)];
        var silentMs = now.MonotonicMs - Interlocked.Read(ref _linkedMs);
        if (view is not null) view = WithCurrentDonations(view, ledger);
        var membership = CheckMembership(view, now, silentMs, ports.Text);
        var subnet = view is null ? null : SharedSubnetCheck.Check(view, now, network.IsFounder);
        // Another invite would only add a node to the same subnet. Problems with one remedy are shown as one.
        if (subnet is not null && membership?.Kind == DiagnosticKinds.NoSpareNode)
            membership = membership with { Remedy = subnet.Remedy };
        return [.. new[] { subnet, membership }.OfType<Diagnostic>()];
    }

    /// <summary>Updates this node's donated space in a view, because its published record lags by minutes.</summary>
    public static SwarmView WithCurrentDonations(SwarmView view, DonationLedger ledger)
    {
        var donated = ledger.DonatedBytes;
        if (!view.Nodes.TryGetValue(view.Self, out var self) || self.DonatedBytes == donated) return view;
        var current = self with
        {
            DonatedBytes = donated,
            FreeBytes = Math.Max(0, self.FreeBytes + donated - self.DonatedBytes),
        };
        return view with { Nodes = view.Nodes.SetItem(view.Self, current) };
    }

    private static Diagnostic NoNetwork => new(
        DiagnosticKinds.NoNetwork, "", "This node is not in a network, so it is not preserving any models",
        "Run `weightswarm setup`, which joins or creates a network and donates disk space. To only join one: " +
        "`weightswarm network join INVITE`");

    public static string GetInviteRemedy(SwarmView view) => SingleCopyAcknowledgement.IsAlone(view)
        ? $"{InviteRemedy}. Or, to use this machine on its own: `weightswarm acknowledge single-copy`" : InviteRemedy;

    /// <summary>
    /// Returns the most important network problem of a node that has joined a network; null if there is none.
    /// </summary>
    /// <param name="view">Null if the node has joined but has not received the network rules yet.</param>
    /// <param name="now">The current time.</param>
    /// <param name="silentMs">How long the node has had no connection to any peer. An isolated node marks no peer as
    /// absent, because the fault may be its own.</param>
    /// <param name="portAdvice">A sentence on which ports to forward, or empty.</param>
    internal static Diagnostic? CheckMembership(
        SwarmView? view, Instant now, long silentMs = 0, string portAdvice = "")
    {
        if (view is null)
            return new Diagnostic(
                DiagnosticKinds.NobodyOnline, "",
                "This node has joined a network but has not reached any of its nodes yet",
                (portAdvice.Length == 0 ? "The" : $"{portAdvice}. If a member's ports are already open, the") +
                " addresses in the invite may be out of date: ask for a new one and run `weightswarm network join " +
                "INVITE`");
        var others = view.Nodes.Values.Where(node => node.Id != view.Self).ToList();
        if (others.Count == 0)
            return new Diagnostic(
                DiagnosticKinds.NoSpareNode, "",
                "This node is alone in its network, so its models have no other copy" + (portAdvice.Length == 0 ? ""
                    : $". If someone has already used an invite, their node cannot reach this one. {portAdvice}"),
                GetInviteRemedy(view));
        if (others.TrueForAll(node => node.AbsentSinceMs is not null)
            || silentMs > view.Policy.Timings.ProbeMs * view.Policy.Timings.ProbeMisses)
            return new Diagnostic(
                DiagnosticKinds.NobodyOnline, "", others.Count == 1 ? "The other node cannot be reached"
                    : $"None of the {others.Count} other nodes can be reached",
                "Check that this machine is online: `ip route`. If it is, the other nodes may be switched off; or " +
                "ask a member for a new invite and run `weightswarm network join INVITE`" +
                (portAdvice.Length == 0 ? "" : $". {portAdvice}"));
        if (view.Nodes.GetValueOrDefault(view.Self) is { DonatedBytes: 0 }
            && !view.Models.Any(m => m.Holders.Any(h => h.Node == view.Self && !h.Verified.IsEmpty)))
            return new Diagnostic(
                DiagnosticKinds.NoDonation, "",
                "This node has no donated space and serves none of your folders, so it is not preserving any models",
                "Donate some space: `weightswarm donate 100GB`");
        var (independentNodes, wanted) = (CountIndependent(view, ListStoringNodes(view, now)), view.Policy.Copies);
        return independentNodes > wanted ? null : new Diagnostic(
            DiagnosticKinds.NoSpareNode, "",
            $"Each model should have {Plural.Format(wanted, "copy", "copies")}, and the nodes can hold only " +
            $"{independentNodes}: if one node leaves, no other can take over" +
            (view.Policy.Domains == FailureDomainRule.Subnet ? ". Nodes in one home count as one" : ""), InviteRemedy);
    }

    /// <summary>Whether the network could still reach its replica target after losing one failure domain.</summary>
    public static bool HasSpareNode(SwarmView view, Instant now) =>
        CountIndependent(view, ListStoringNodes(view, now)) > view.Policy.Copies;

    /// <summary>Lists the nodes that donate space or hold copies, and are neither draining nor long absent.</summary>
    internal static List<NetworkMemberSnapshot> ListStoringNodes(SwarmView view, Instant now)
    {
        var holders = view.Watched.SelectMany(m => m.Holders).Where(h => !h.Verified.IsEmpty).Select(h => h.Node)
            .ToHashSet();
        return [.. view.Nodes.Values.Where(node => !node.Draining
            && node.GetAbsentMs(now) <= view.Policy.Timings.GraceMs
            && (node.DonatedBytes > 0 || holders.Contains(node.Id)))];
    }

    /// <summary>Counts the independent copies that these nodes could hold: at most one per failure domain.</summary>
    internal static int CountIndependent(SwarmView view, IEnumerable<NetworkMemberSnapshot> nodes)
    {
        var (independentNodes, taken) = (0, new HashSet<string>(StringComparer.Ordinal));
        foreach (var node in nodes)
        {
            var domains = view.Policy.Domains == FailureDomainRule.Subnet ? FailureDomains.FromNode(node) : [];
            if (domains.Any(taken.Contains)) continue;
            taken.UnionWith(domains);
            independentNodes++;
        }
        return independentNodes;
    }
}
