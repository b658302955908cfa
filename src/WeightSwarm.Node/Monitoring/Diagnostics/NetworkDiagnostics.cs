using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Planning.Alerts;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports when this node has no network, cannot reach other nodes, or has too few of them.</summary>
public sealed class NetworkDiagnostics(
    DonationLedger ledger, NetworkMembershipService network, PortForwardingAdvice ports,
    CopyCountAcknowledgement acknowledgement, DepartureTracker departures, DaemonOptions options, NodeStore store)
    : IDiagnosticSource
{
    internal static RemedyList DonateRemedy { get; } =
        new RemedyAction(RemedyActionKind.Donate, "donate 100GB", "Donate space") { Value = "100GB" }
            .Suggest(command => $"Donate some space: {command}");

    private static RemedyAction Rejoin =>
        new(RemedyActionKind.ChangeNetwork, "network join INVITE", "Enter a new invite or address");

    /// <inheritdoc/>
    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot)
    {
        if (snapshot is null) return [NoNetwork];
        if (snapshot.Reach is not { } reach) return [CreateNotJoined(ports.Text)];
        return CheckThisNode(reach, AdviceContext.Curates(snapshot, reach.Now))
            .Where(found => found.Kind != DiagnosticKinds.NoDonation || options.GatewayPort == 0)
            .Select(ApplyDeclinedDonation)
            .Concat(SharedHomeCheck.Check(reach, snapshot.LanPeers));
    }

    /// <summary>Returns <c>no-spare-node</c>; null if it does not apply, or the owner has acknowledged it.</summary>
    public Diagnostic? FindShortageOfNodes(PeerReachability reach) => CheckThisNode(reach, isCurator: false)
        .FirstOrDefault(found => found.Kind.Name == DiagnosticKinds.NoSpareNode.Name);

    private IEnumerable<Diagnostic> CheckThisNode(PeerReachability reach, bool isCurator)
    {
        reach = reach.WithView(WithCurrentDonations(reach.View, ledger));
        var departed = departures.ListDeparted(reach.View, reach.Now);
        return Check(reach, acknowledgement.Find(reach), network.IsFounder, ports.Text, isCurator, departed);
    }

    private Diagnostic ApplyDeclinedDonation(Diagnostic found) =>
        found.Kind == DiagnosticKinds.NoDonation && store.Values.DonationDeclined.Get()
            ? found with { Kind = found.Kind with { Severity = Severity.Note } } : found;

    /// <summary>
    /// Returns the network problems of a node that has received its network's rules. A lasting one is still reported
    /// while the peers are offline, so that it does not seem to be resolved every night. <paramref name="departed"/>
    /// comes from <see cref="DepartureTracker"/>.
    /// </summary>
    internal static IEnumerable<Diagnostic> Check(
        PeerReachability reach, AcceptedCopies? accepted = null, bool isFounder = false, string portAdvice = "",
        bool isCurator = false, IReadOnlyList<MemberObstacle>? departed = null)
    {
        var context = new AdviceContext(isFounder, portAdvice, isCurator);
        var (view, alerts) = (reach.View, new AlertEvaluator(reach));
        if (alerts.CheckIsolation() is var isolation and not AlertState.None)
            yield return CreateIsolated(reach, portAdvice).WithState(isolation);
        else if (reach.Others.Any() && !reach.Others.Any(node => reach.IsOnline(node.Id)))
            yield return CreateIsolated(reach, portAdvice);
        if (CheckStandings(reach, context) is { } standing) yield return standing;
        var isIdle = reach.Others.Any() && view.Nodes.GetValueOrDefault(view.Self) is { DonatedBytes: 0 }
            && !view.Models.Any(m => m.Holders.Any(h => h.Node == view.Self && !h.Verified.IsEmpty));
        if (isIdle)
            yield return new Diagnostic(
                DiagnosticKinds.NoDonation, "",
                "This node has no donated space and serves none of your folders, so it is not preserving any models",
                DonateRemedy);
        if (isFounder && SmallNetworkCheck.CheckTarget(view, reach.Now) is { } lowTarget) yield return lowTarget;
        // A node that has had a peer does not need to be told to forward ports.
        if (departed is [_, ..] && !reach.Others.Any()) context = context with { PortAdvice = "" };
        if (accepted is { IsLapsed: false })
        {
            yield return accepted.CreateNote(context.PortAdvice);
            yield break;
        }
        var subnet = SharedSubnetCheck.Check(view, reach.Now, isFounder);
        if (subnet is not null) yield return subnet;
        if (isIdle || HasSpareNode(view, reach.Now)) yield break;
        var losses = SmallNetworkCheck.ListLosses(reach, departed ?? []);
        if (losses.Count > 0) yield return SmallNetworkCheck.CreateLossProblem(reach, context, losses);
        // Another invite would only add a node to the same subnet.
        else if (subnet is null) yield return SmallNetworkCheck.CreateNote(reach, context);
    }

    private static Diagnostic? CheckStandings(PeerReachability reach, AdviceContext context)
    {
        var view = reach.View;
        if (view.Nodes.GetValueOrDefault(view.Self) is { IsCounted: false } self)
            return CreateNotCounted(view.Self, self.Standing, "its copies do not count and it makes no more");
        // The sightings of a node that has just connected take a while to arrive.
        var isSettled = reach.Connectivity.HasPeers && reach.AwakeMs > view.Policy.Timings.OnlineMs;
        if (view.StandingElsewhere == MemberStanding.OverLimit
            || (view.StandingElsewhere == MemberStanding.Unconfirmed && isSettled))
            return CreateNotCounted(view.Self, view.StandingElsewhere, "other nodes may not count its copies");
        return CheckWaiting(reach, context);
    }

    /// <summary>Reports members that do not count yet. That is a problem if they wait for this node's owner.</summary>
    private static Diagnostic? CheckWaiting(PeerReachability reach, AdviceContext context)
    {
        var view = reach.View;
        var waiting = reach.Others.Concat(view.OverLimit.Values)
            .Select(node => MemberObstacle.FromMember(view, node, reach.Now)).OfType<MemberObstacle>()
            .Where(each => each.Kind == ObstacleKind.Unapproved || (each.NeedsApproval && each.Node.DonatedBytes > 0))
            .ToList();
        if (waiting.Count == 0) return null;
        var note = new Diagnostic(
            DiagnosticKinds.MembersWait, "",
            $"Copies on {Plural.Format(waiting.Count, "node")} do not count, because " +
            ObstacleFormatter.Describe(view, waiting),
            new ObstacleRemedies(reach, context).Suggest(waiting, lacksTaker: false));
        var unapproved = waiting.FindAll(each => each.Kind == ObstacleKind.Unapproved);
        if (!context.CanCurate || unapproved.Count == 0) return note;
        const string OneWaits = "a node awaits your approval";
        var brief = unapproved.Count == 1 ? OneWaits : $"{unapproved.Count} nodes await your approval";
        return note with
        {
            Kind = note.Kind with { Severity = Severity.Attention, Brief = brief, ItemBrief = OneWaits },
            // Ids, because a new name must not send another alert.
            Items = unapproved.ConvertAll(each => each.Node.Id.ShortId),
        };
    }

    /// <summary>Lists the members that add no place for a copy of any model, with what stops each.</summary>
    public static IReadOnlyList<MemberObstacle> ListObstacles(SwarmView view, Instant now)
    {
        var storing = FailureDomains.PickIndependent(view, ListStoringNodes(view, now)).ToList();
        var others = view.Nodes.Values.Concat(view.OverLimit.Values)
            .ExceptBy(storing.Select(node => node.Id), node => node.Id);
        List<MemberObstacle> found = [];
        foreach (var member in others)
        {
            var obstacle = MemberObstacle.FromMember(view, member, now);
            // A short absence alone would not have excluded it.
            var isAway = obstacle?.Kind is ObstacleKind.Offline or ObstacleKind.Paused or ObstacleKind.Unchecked;
            if (obstacle is null || (isAway && member.GetAwayMs(now) <= view.Policy.Timings.GraceMs))
                obstacle = MemberObstacle.FromLocation(view, member, storing);
            // This node's own lack of a donation is a separate problem.
            if (member.DonatedBytes == 0 && member.Id != view.Self)
                obstacle ??= new MemberObstacle(member, ObstacleKind.NoDonation);
            if (obstacle is not null) found.Add(obstacle.Value);
        }
        return found;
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

    /// <summary>Creates the problem of a node that has joined, but has not received the network rules yet.</summary>
    public static Diagnostic CreateNotJoined(string portAdvice) => new(
        DiagnosticKinds.NobodyOnline, "", "This node has joined a network but has not reached any of its nodes yet",
        RemedyList.FromString(portAdvice).Or(Rejoin.Suggest(
            command => (portAdvice.Length == 0 ? "The" : "If a node's ports are already open, the") +
                $" addresses in the invite may be out of date: ask for a new one and run {command}",
            "The addresses in the invite may be out of date")));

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
        var showPeers = ObstacleRemedies.ShowMembers with { Arguments = "peers" };
        var check = reach.HaveOthersStopped
            ? RemedyList.FromString(
                $"WeightSwarm was stopped on {ObstacleFormatter.FormatNames(reach.View, others)}: have it restarted")
                .Or(showPeers.Suggest(command => $"check with {command}"), ", and ")
            : "Check that this machine is online: `ip route`. If it is, the other nodes may be switched off";
        return new Diagnostic(
            isPartial ? DiagnosticKinds.NobodyOnline with { Brief = "no node with open ports is online" }
                : DiagnosticKinds.NobodyOnline, "",
            (isPartial ? "No node that accepts incoming connections is online, so most others cannot reach each other"
            : others.Count == 1 ? "The other node cannot be reached"
            : $"None of the {others.Count} other nodes can be reached")
            + FormatMembers("Offline", reach.View, others.Select(node => node.Id).Where(id => !reach.IsOnline(id))),
            check
                .Or(Rejoin.Suggest(
                    command => $"or ask someone for a new invite and run {command}",
                    "If their addresses changed"), "; ")
                .Or(reach.HaveOthersStopped ? "" : portAdvice));
    }

    /// <summary>Returns a sentence to append that lists members; empty if none of them has a name.</summary>
    internal static string FormatMembers(string label, SwarmView view, IEnumerable<NodeId> members)
    {
        var ids = members.Distinct().OrderBy(id => view.GetName(id).Length == 0).ToList();
        var listed = ids.ConvertAll(id => NodeName.Format(view.GetName(id), id.ShortId));
        return ids.Exists(id => view.GetName(id).Length > 0) ? $". {label}: {SentenceFormatter.JoinFirst(listed)}" : "";
    }

    /// <summary>Whether the network could still reach its replica target after losing one failure domain.</summary>
    internal static bool HasSpareNode(SwarmView view, Instant now) => CountStoring(view, now) > view.Policy.Copies;

    /// <summary>Counts the independent copies that the network could hold.</summary>
    internal static int CountStoring(SwarmView view, Instant now) =>
        CountIndependent(view, ListStoringNodes(view, now));

    /// <summary>Lists the nodes that offer space or still hold copies, and are not long absent.</summary>
    internal static List<NodeView> ListStoringNodes(SwarmView view, Instant now)
    {
        var holders = new Lazy<HashSet<NodeId>>(() =>
            [.. view.Models.SelectMany(m => m.Holders).Where(h => !h.Verified.IsEmpty).Select(h => h.Node)]);
        return [.. view.Nodes.Values.Where(node => node.IsCounted
            && node.GetAwayMs(now) <= view.Policy.Timings.GraceMs
            && (node is { DonatedBytes: > 0, Draining: false } || holders.Value.Contains(node.Id)))];
    }

    /// <summary>Counts the independent copies that these nodes could hold: at most one per failure domain.</summary>
    internal static int CountIndependent(SwarmView view, IEnumerable<NodeView> nodes) =>
        FailureDomains.PickIndependent(view, nodes).Count();
}
