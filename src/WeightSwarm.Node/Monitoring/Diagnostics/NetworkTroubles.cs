using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Whether there are other nodes, and enough of them.</summary>
internal sealed class NetworkTroubles(SwarmInbox inbox, DonationLedger ledger, Clock clock) : ITroubleSource
{
    /// <summary>What mends it where too few nodes are there.</summary>
    public const string Invite = "Invite somebody who lives elsewhere: `weightswarm invite`";

    // When a stream to another node was last seen open, monotonic milliseconds.
    private long _linkedMs = clock.Now.MonotonicMs;

    /// <inheritdoc/>
    public async Task<IEnumerable<Trouble>> LookAsync(CancellationToken cancellation)
    {
        var (isMember, isLinked, view) = await inbox.AskAsync(
            core => (core is not null, core?.Peers.Any() == true, core?.View), cancellation);
        var now = clock.Now;
        if (isLinked || !isMember) Interlocked.Exchange(ref _linkedMs, now.MonotonicMs);
        if (!isMember) return [NoNetwork];
        var silentMs = now.MonotonicMs - Interlocked.Read(ref _linkedMs);
        return Of(view is null ? null : OwnDonation.In(view, ledger), now, silentMs) is { } trouble ? [trouble] : [];
    }

    private static Trouble NoNetwork => new(
        TroubleKinds.NoNetwork, "", "This node belongs to no network, and keeps nothing alive",
        "Join one with the invite of a member, `weightswarm network join INVITE`, or begin one with `weightswarm " +
        "network create NAME`");

    /// <summary>What a member lacks.</summary>
    /// <param name="view">Null: it has joined, and does not know the network's rules yet.</param>
    /// <param name="now">The moment of the view.</param>
    /// <param name="silentMs">For how long it has had no link to any other node. One that is cut off takes nobody for
    /// absent, since it may be itself that is.</param>
    internal static Trouble? Of(SwarmView? view, Instant now, long silentMs = 0)
    {
        if (view is null)
            return new Trouble(
                TroubleKinds.NobodyOnline, "", "This node has joined a network, and has not reached anybody there yet",
                "An invite holds addresses that may be out of date: ask for a new one, and `weightswarm network join " +
                "INVITE`");
        var others = view.Nodes.Values.Where(node => node.Id != view.Self).ToList();
        if (others.Count == 0)
            return new Trouble(
                TroubleKinds.NoSpareNode, "", "This node is alone in its network: what it holds has no other copy",
                Invite);
        if (others.TrueForAll(node => node.AbsentSinceMs is not null)
            || silentMs > view.Policy.Pace.ProbeMs * view.Policy.Pace.ProbeMisses)
            return new Trouble(
                TroubleKinds.NobodyOnline, "", others.Count == 1 ? "The other node cannot be reached"
                    : $"None of the {others.Count} other nodes can be reached",
                "Look whether this machine has a network: `ip route`. If it has, they may be switched off; or ask a " +
                "member for a new invite, and `weightswarm network join INVITE`");
        if (view.Nodes.GetValueOrDefault(view.Self) is { DonatedBytes: 0 }
            && !view.Models.Any(m => m.Holders.Any(h => h.Node == view.Self && !h.Verified.IsEmpty)))
            return new Trouble(
                TroubleKinds.NoDonation, "", "This node gives no disk space, and serves no folder of yours: it keeps " +
                "nothing alive", "Give it some: `weightswarm donate 100GB`");
        var (places, wanted) = (Places(view, now), view.Policy.Copies);
        return places > wanted ? null : new Trouble(
            TroubleKinds.NoSpareNode, "",
            $"Each model should have {wanted} {(wanted == 1 ? "copy" : "copies")}, and there are nodes for {places}: " +
            "when one goes, nobody takes over" +
            (view.Policy.Domains == DomainRule.Subnet ? ". Nodes in one home count as one" : ""), Invite);
    }

    /// <summary>Whether a node is left that could take over from another.</summary>
    public static bool HasSpareNode(SwarmView view, Instant now) => Places(view, now) > view.Policy.Copies;

    /// <summary>How many copies of one slice could count: of nodes that may fail together only one does.</summary>
    private static int Places(SwarmView view, Instant now)
    {
        var holders = view.Watched.SelectMany(m => m.Holders).Where(h => !h.Verified.IsEmpty).Select(h => h.Node)
            .ToHashSet();
        var (places, taken) = (0, new HashSet<string>(StringComparer.Ordinal));
        foreach (var node in view.Nodes.Values)
        {
            if (node.Draining || node.AbsentMs(now) > view.Policy.Pace.GraceMs
                || node.DonatedBytes == 0 && !holders.Contains(node.Id)) continue;
            var domains = view.Policy.Domains == DomainRule.Subnet ? FailureDomains.Of(node) : [];
            if (domains.Any(taken.Contains)) continue;
            taken.UnionWith(domains);
            places++;
        }
        return places;
    }
}
