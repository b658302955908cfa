using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Alerts;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports when this node has no network, cannot reach other nodes, or has too few of them.</summary>
public sealed class NetworkDiagnostics(
    DonationLedger ledger, NetworkMembershipService network, PortForwardingAdvice ports,
    CopyCountAcknowledgement acknowledgement, DaemonOptions options) : IDiagnosticSource
{
    private const string InviteRemedy = "Invite someone at another location: `weightswarm invite`";

    /// <inheritdoc/>
    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot)
    {
        if (snapshot is null) return [NoNetwork];
        if (snapshot.Reach is not { } reach) return [CreateNotJoined(ports.Text)];
        reach = reach.WithView(WithCurrentDonations(reach.View, ledger));
        return Check(reach, acknowledgement.Find(reach), network.IsFounder, ports.Text)
            .Where(found => found.Kind != DiagnosticKinds.NoDonation || options.GatewayPort == 0)
            .Concat(SharedHomeCheck.Check(reach, snapshot.LanPeers));
    }

    /// <summary>
    /// Returns the network problems of a node that has received its network's rules. A lasting one is still reported
    /// while the peers are offline, so that it does not seem to be resolved every night.
    /// </summary>
    internal static IEnumerable<Diagnostic> Check(
        PeerReachability reach, AcceptedCopies? accepted = null, bool isFounder = false, string portAdvice = "")
    {
        var (view, alerts) = (reach.View, new AlertEvaluator(reach));
        if (alerts.CheckIsolation() is var isolation and not AlertState.None)
            yield return CreateIsolated(reach, portAdvice).WithState(isolation);
        else if (reach.Others.Any() && !reach.Others.Any(node => reach.IsOnline(node.Id)))
            yield return CreateIsolated(reach, portAdvice);
        if (CheckStandings(reach) is { } standing) yield return standing;
        var isIdle = reach.Others.Any() && view.Nodes.GetValueOrDefault(view.Self) is { DonatedBytes: 0 }
            && !view.Models.Any(m => m.Holders.Any(h => h.Node == view.Self && !h.Verified.IsEmpty));
        if (isIdle)
            yield return new Diagnostic(
                DiagnosticKinds.NoDonation, "",
                "This node has no donated space and serves none of your folders, so it is not preserving any models",
                "Donate some space: `weightswarm donate 100GB`");
        if (accepted is { IsLapsed: false })
        {
            yield return accepted.CreateNote(portAdvice);
            yield break;
        }
        var subnet = SharedSubnetCheck.Check(view, reach.Now, isFounder);
        if (subnet is not null) yield return subnet;
        if (isIdle || HasSpareNode(view, reach.Now)) yield break;
        if (accepted is null && subnet is null && MeetsTarget(view, reach.Now, alerts))
        {
            yield return CreateSpareNodeNote(view.Policy.Copies);
            yield break;
        }
        // After a weekend off, a member that is only asleep may seem to be past its grace period.
        var isUnsure = !reach.Connectivity.HasPeers && !reach.Others.All(alerts.IsOverdue);
        var spare = CreateNoSpareNode(reach, portAdvice).WithState(isUnsure ? AlertState.Deferred : alerts.Lasting);
        if (accepted is not null) spare = spare with { Text = $"{spare.Text}. {accepted.Loss}" };
        // Another invite would only add a node to the same subnet. Problems with one remedy are shown as one.
        yield return subnet is null ? spare : spare with
        {
            Text = $"{spare.Text}. If that is intended, run `{CopyCountAcknowledgement.FewCopiesCommand}`",
            Remedies = subnet.Remedies,
        };
    }

    /// <summary>Whether the nodes can hold the whole target, and that survives the loss of one of them.</summary>
    private static bool MeetsTarget(SwarmView view, Instant now, AlertEvaluator alerts) =>
        view.Policy.Copies > 1 && CountStoring(view, now) == view.Policy.Copies
        && !view.Watched.Any(alerts.HasFailedCopy);

    private static Diagnostic CreateSpareNodeNote(int copies) => new(
        DiagnosticKinds.NoSpareNode with
        {
            Severity = Severity.Note,
            Brief = $"{(copies == 2 ? "a third" : "one more")} node could replace a lost copy",
        },
        "", $"The nodes can hold the {copies} copies of each model, but if one leaves, no other can take over",
        InviteRemedy);

    private static Diagnostic? CheckStandings(PeerReachability reach)
    {
        var view = reach.View;
        if (view.Nodes.GetValueOrDefault(view.Self) is { IsCounted: false } self)
            return CreateNotCounted(view.Self, self.Standing, "its copies do not count and it makes no more");
        // The sightings of a node that has just connected take a while to arrive.
        var isSettled = reach.Connectivity.HasPeers && reach.AwakeMs > view.Policy.Timings.OnlineMs;
        if (view.StandingElsewhere == MemberStanding.OverLimit
            || (view.StandingElsewhere == MemberStanding.Unconfirmed && isSettled))
            return CreateNotCounted(view.Self, view.StandingElsewhere, "other nodes may not count its copies");
        var waiting = reach.Others.Concat(view.OverLimit.Values)
            .Where(node => node.Standing
                is MemberStanding.Unapproved or MemberStanding.Unconfirmed or MemberStanding.OverLimit)
            .Where(node => node.DonatedBytes > 0).Select(node => node.Id).ToList();
        return waiting.Count == 0 ? null : new Diagnostic(
            DiagnosticKinds.MembersWait, "",
            $"Copies on {Plural.Format(waiting.Count, "node")} do not count, for lack of an approval, a confirmed " +
            "location or a place in a full one. The founder or a curator can approve nodes that they know" +
            FormatMembers("Waiting", reach.View, waiting),
            "List the nodes: `weightswarm network members`");
    }

    // Only a command that works on this node goes in backticks.
    private static Diagnostic CreateNotCounted(NodeId self, MemberStanding standing, string effect) => new(
        DiagnosticKinds.NotCounted, "", $"This node is {MemberRoster.Describe(standing)}, so {effect}",
        "Ask the network's founder to run \"weightswarm network " +
        $"{(standing == MemberStanding.Blocked ? "unblock" : "approve")} {self}\"");

    /// <summary>Updates this node's donated space in a view, because its published record lags by minutes.</summary>
    internal static SwarmView WithCurrentDonations(SwarmView view, DonationLedger ledger)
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

    /// <summary>Returns the remedy for too few nodes. A copy that has failed cannot be acknowledged.</summary>
    internal static string GetInviteRemedy(PeerReachability reach) =>
        !reach.Others.Any()
            ? $"{InviteRemedy}. Or, to use this machine on its own: `weightswarm acknowledge single-copy`"
        : reach.View.Watched.Any(new AlertEvaluator(reach).HasFailedCopy) ? InviteRemedy
        : $"{InviteRemedy}. Or, to accept the copies that the nodes can hold: " +
            $"`{CopyCountAcknowledgement.FewCopiesCommand}`";

    /// <summary>Creates the problem of a node that has joined, but has not received the network rules yet.</summary>
    public static Diagnostic CreateNotJoined(string portAdvice) => new(
        DiagnosticKinds.NobodyOnline, "", "This node has joined a network but has not reached any of its nodes yet",
        (portAdvice.Length == 0 ? "The" : $"{portAdvice}. If a node's ports are already open, the") +
        " addresses in the invite may be out of date: ask for a new one and run `weightswarm network join INVITE`");

    /// <summary>Creates the problem of a node that is cut off; only a note if the others are away as usual.</summary>
    public static Diagnostic CreateIsolated(PeerReachability reach, string portAdvice)
    {
        var others = reach.Others.ToList();
        if (!others.Exists(node => reach.IsOnline(node.Id))
            && new AlertEvaluator(reach).CheckIsolation() == AlertState.None)
            return new Diagnostic(
                DiagnosticKinds.NobodyOnline with { Severity = Severity.Note, Brief = "the others are away as usual" },
                "", "No other node can be reached, but their machines are often off for this long",
                "No action is needed");
        var isPartial = reach.Connectivity.HasPeers && others.Exists(node => reach.IsOnline(node.Id));
        return new Diagnostic(
            isPartial ? DiagnosticKinds.NobodyOnline with { Brief = "no node with open ports is online" }
                : DiagnosticKinds.NobodyOnline, "",
            (isPartial ? "No node that accepts incoming connections is online, so most others cannot reach each other"
            : others.Count == 1 ? "The other node cannot be reached"
            : $"None of the {others.Count} other nodes can be reached")
            + FormatMembers("Offline", reach.View, others.Select(node => node.Id).Where(id => !reach.IsOnline(id))),
            "Check that this machine is online: `ip route`. If it is, the other nodes may be switched off; or " +
            "ask someone for a new invite and run `weightswarm network join INVITE`" +
            (portAdvice.Length == 0 ? "" : $". {portAdvice}"));
    }

    /// <summary>Returns a sentence to append that lists members; empty if none of them has a name.</summary>
    internal static string FormatMembers(string label, SwarmView view, IEnumerable<NodeId> members)
    {
        var ids = members.Distinct().OrderBy(id => view.GetName(id).Length == 0).ToList();
        var listed = ids.ConvertAll(id => NodeName.Format(view.GetName(id), id.ShortId));
        return ids.Exists(id => view.GetName(id).Length > 0) ? $". {label}: {SentenceFormatter.JoinFirst(listed)}" : "";
    }

    /// <summary>
    /// Creates the problem of a network in which no node could take another copy; only a note while the catalogue is
    /// empty, because nothing can be lost.
    /// </summary>
    public static Diagnostic CreateNoSpareNode(PeerReachability reach, string portAdvice) => new(
        reach.View.Models.IsEmpty
            ? DiagnosticKinds.NoSpareNode with { Severity = Severity.Note, Brief = "there are too few nodes so far" }
            : DiagnosticKinds.NoSpareNode,
        "",
        !reach.Others.Any()
            ? "This node is alone in its network, so its models have no other copy" + (portAdvice.Length == 0 ? ""
                : $". If someone has already used an invite, their node cannot reach this one. {portAdvice}")
            : $"Each model should have {Plural.Format(reach.View.Policy.Copies, "copy", "copies")}, and the nodes " +
                $"can hold only {CountStoring(reach.View, reach.Now)}: if one node leaves, no other can take over" +
                (reach.View.Policy.Domains == FailureDomainRule.Subnet ? ". Nodes in one home count as one" : ""),
        GetInviteRemedy(reach));

    /// <summary>Whether the network could still reach its replica target after losing one failure domain.</summary>
    internal static bool HasSpareNode(SwarmView view, Instant now) => CountStoring(view, now) > view.Policy.Copies;

    /// <summary>Counts the independent copies that the network could hold.</summary>
    internal static int CountStoring(SwarmView view, Instant now) =>
        CountIndependent(view, ListStoringNodes(view, now));

    /// <summary>Lists the nodes that donate space or hold copies, and are neither draining nor long absent.</summary>
    internal static List<NodeView> ListStoringNodes(SwarmView view, Instant now)
    {
        var holders = new Lazy<HashSet<NodeId>>(() =>
            [.. view.Watched.SelectMany(m => m.Holders).Where(h => !h.Verified.IsEmpty).Select(h => h.Node)]);
        return [.. view.Nodes.Values.Where(node => !node.Draining && node.IsCounted
            && node.GetAbsentMs(now) <= view.Policy.Timings.GraceMs
            && (node.DonatedBytes > 0 || holders.Value.Contains(node.Id)))];
    }

    /// <summary>Counts the independent copies that these nodes could hold: at most one per failure domain.</summary>
    internal static int CountIndependent(SwarmView view, IEnumerable<NodeView> nodes) =>
        FailureDomains.PickIndependent(view, nodes).Count();
}
