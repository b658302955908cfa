using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Core.Replication.Planning.Alerts;

/// <summary>Whether a condition is shown as a problem, and whether the owner is notified of it.</summary>
public enum AlertState
{
    /// <summary>No problem: the condition does not hold, or ends when nodes that are away as usual return.</summary>
    None,
    /// <summary>A problem, but without a notification yet, because it may be an ordinary night.</summary>
    Deferred,
    /// <summary>A problem that is worth a notification.</summary>
    Due,
}

/// <summary>A model with at most one copy to rely on, of which no node is making another.</summary>
/// <param name="Health">The model's verdict.</param>
/// <param name="State">Deferred or due.</param>
/// <param name="Obstacle">Why no node can take a copy; null if some node could, or there is nothing to copy.</param>
public sealed record ModelAtRisk(ModelHealth Health, AlertState State, PlacementFailure? Obstacle);

/// <summary>
/// Decides which risks are problems, and which problems are worth a notification now. One rule covers sleeping nodes:
/// a risk is no problem if the return of the nodes that are away as usual would end it, and its notification is
/// deferred if the return of the nodes that are not yet overdue would. Valid for one snapshot. Not thread-safe.
/// </summary>
public sealed class AlertEvaluator(PeerReachability reach)
{
    private PeerReachability? _usual, _awaited;

    private PeerReachability Usual => _usual ??= reach.WithReturned(node => node.IsAwayAsUsual(reach.Now));

    private PeerReachability Awaited => _awaited ??= AssumeAwaitedReturned();

    private List<NodeView> WithMissingDisk => field ??=
    [
        .. reach.View.Nodes.Values.Where(node => node is { IsDiskMissing: true, IsCounted: true, DonatedBytes: > 0 }
            && node.GetAbsentMs(reach.Now) <= reach.View.Policy.Timings.GraceMs),
    ];

    // What the node knew before it slept may be out of date until it has heard from its peers.
    private bool IsWaking => reach.AwakeMs < reach.View.Policy.Timings.OnlineMs;

    /// <summary>The state of a problem that no peer's return would end: due, unless this node has just woken.</summary>
    public AlertState Lasting => IsWaking && !reach.Connectivity.HasPeers ? AlertState.Deferred : AlertState.Due;

    /// <summary>Whether a member has been away for longer than both a night and its usual absence.</summary>
    public bool IsOverdue(NodeView node) => IsOverdue(node, node.GetAwayMs(reach.Now));

    private bool IsLongOffline(NodeView node) => IsOverdue(node, node.GetAbsentMs(reach.Now));

    private bool IsOverdue(NodeView node, long awayMs) =>
        !IsWaking && awayMs > Math.Max(reach.View.Policy.Timings.NightMs, node.UsualAbsenceMs);

    /// <summary>
    /// Checks whether this node has lost its way into the network. If its own ports are closed, that depends on the
    /// members that accept connections, and a peer on its LAN is no substitute for them.
    /// </summary>
    public AlertState CheckIsolation()
    {
        var members = reach.Others.ToList();
        if (reach.View.Nodes.GetValueOrDefault(reach.View.Self) is { IsDialable: false }
            && members.Exists(node => node.IsDialable))
            members.RemoveAll(node => !node.IsDialable);
        return members.Exists(node => node.AbsentSinceMs is null)
            || members.TrueForAll(node => node.IsOfflineAsUsual(reach.Now)) ? AlertState.None
            : members.TrueForAll(IsLongOffline) ? AlertState.Due : AlertState.Deferred;
    }

    /// <summary>Returns the items that a check finds and that are problems, each with its state.</summary>
    public IReadOnlyList<(T Item, AlertState State)> Classify<T>(Func<PeerReachability, IEnumerable<T>> find)
        where T : IComparable<T>
    {
        var found = find(reach).ToList();
        if (found.Count == 0) return [];
        SortedSet<T> usual = [.. Usual == reach ? found : find(Usual)];
        SortedSet<T> awaited = [.. Awaited == reach ? found : find(Awaited)];
        return
        [
            .. found.Where(usual.Contains)
                .Select(item => (item, awaited.Contains(item) ? Lasting : AlertState.Deferred)),
        ];
    }

    /// <summary>
    /// Lists the models that are lost, or have too few copies that are online or away as usual and are not being
    /// repaired. A model that has only one copy needs no second if <paramref name="acceptsSingleCopy"/> is true of it.
    /// </summary>
    public IReadOnlyList<ModelAtRisk> FindModelsAtRisk(Func<ModelView, bool>? acceptsSingleCopy = null)
    {
        var scarce = ModelHealthReport.Enumerate(reach)
            .Where(health => health.WeightsRisk is not (ModelLossRisk.Checking or ModelLossRisk.Arriving))
            .Where(health => health.Entry.Slices > 0 && health.Kept < health.Needed).ToList();
        if (scarce.Count == 0) return [];
        RepairProgressChecker actual = new(reach, acceptsSingleCopy), usual = new(Usual, acceptsSingleCopy),
            awaited = new(Awaited, acceptsSingleCopy);
        List<ModelAtRisk> found = [];
        foreach (var health in scarce)
        {
            var model = reach.View.Find(health.Entry.ModelId)!;
            var (progress, obstacle) = actual.Check(model);
            if (progress <= RepairProgress.Running || usual.Check(model).Progress < progress) continue;
            var state = awaited.Check(model).Progress < progress ? AlertState.Deferred : Lasting;
            found.Add(new ModelAtRisk(health, state, obstacle));
        }
        return found;
    }

    /// <summary>
    /// Lists the attached commits that are lost, and those that a name leads to and that have too few copies to rely
    /// on. A shortage that the weights share is left to <see cref="FindModelsAtRisk"/>.
    /// </summary>
    public IEnumerable<(CommitHealth Health, AlertState State)> FindCommitsAtRisk()
    {
        var models = reach.View.Models.RemoveAll(model => model.Entry.Attachments.IsEmpty);
        if (models.IsEmpty) yield break;
        PlannerNodeTable usual = new(Usual.View, reach.Now), awaited = new(Awaited.View, reach.Now);
        foreach (var model in ModelHealthReport.Enumerate(reach.WithView(reach.View with { Models = models })))
            foreach (var commit in model.Commits)
                if (GetState(commit, Math.Min(model.Needed, model.Kept)) is not AlertState.None and var state)
                    yield return (commit, state);

        AlertState GetState(CommitHealth commit, int needed)
        {
            if (commit.Group.IsHistory) return AlertState.None;
            if (commit.Risk == ModelLossRisk.Lost) return Lasting;
            var timings = reach.View.Policy.Timings;
            if (!commit.Group.IsMain || commit.Risk == ModelLossRisk.Checking || commit.Kept >= needed
                || commit.Group.IsNewerThan(timings.CommitSpreadMs, reach.Now)
                || CountAfterReturn(commit, Usual, usual) >= needed) return AlertState.None;
            // A laptop on battery is paused, so it may be online and still take a night to fetch a commit.
            var mayBeNight = commit.Group.IsNewerThan(timings.NightMs, reach.Now)
                || CountAfterReturn(commit, Awaited, awaited) >= needed;
            return mayBeNight ? AlertState.Deferred : Lasting;
        }
    }

    /// <summary>Returns the state of the problem that this node has been unable to fetch some commits.</summary>
    public AlertState CheckMissingCommit(CommitGroup group)
    {
        if (group.IsHistory) return AlertState.None;
        var sources = (group.Confirmed.IsEmpty ? group.Unknown : group.Confirmed).Remove(reach.View.Self);
        if (sources.Any(reach.IsOnline))
            return group.IsNewerThan(reach.View.Policy.Timings.NightMs, reach.Now) ? AlertState.Deferred : Lasting;
        if (sources.Any(Usual.IsOnline)) return AlertState.None;
        return sources.Any(Awaited.IsOnline) ? AlertState.Deferred : Lasting;
    }

    /// <summary>Whether <see cref="ListFailedCopies"/> finds any.</summary>
    public bool HasFailedCopy(ModelView model) => ListFailedCopies(model).Any();

    /// <summary>
    /// Lists the holders whose copy has failed: they report its disk as unavailable, are overdue but still counted, or
    /// failed an audit. A deleted folder leaves no holding, so a member with a missing disk is also listed if it lacks
    /// some of the model.
    /// </summary>
    public IEnumerable<MemberObstacle> ListFailedCopies(ModelView model)
    {
        foreach (var node in WithMissingDisk)
            if (!model.Holders.Any(holder => holder.Node == node.Id && holder.Verified.Count == model.Entry.Slices))
                yield return new(node, ObstacleKind.DiskMissing);
        foreach (var holder in model.Holders)
        {
            if (holder.Verified.IsEmpty || reach.View.FindMember(holder.Node) is not { } node) continue;
            if (!holder.Unavailable.IsEmpty) yield return new(node, ObstacleKind.DiskMissing);
            else if (IsOverdueButCounted(node)) yield return MemberObstacle.FromAbsence(node);
            else if (FailedAudit(model, holder)) yield return new(node, ObstacleKind.FailedAudit);
        }
    }

    private bool IsOverdueButCounted(NodeView node) =>
        IsOverdue(node) && node.GetAwayMs(reach.Now) <= reach.View.Policy.Timings.GraceMs;

    private bool FailedAudit(ModelView model, ModelSlicesOnNode holder) =>
        !reach.View.FailedAudits.IsEmpty && holder.Verified.Slices.Any(
            slice => reach.View.FailedAudits.ContainsKey(new(holder.Node, model.Entry.ModelId, slice)));

    /// <summary>Counts a commit's copies once some nodes have returned, and have fetched or supplied it.</summary>
    private int CountAfterReturn(CommitHealth commit, PeerReachability later, PlannerNodeTable nodes)
    {
        var sources = commit.Group.Confirmed;
        var sourceReturns = !sources.Any(reach.IsOnline) && sources.Any(later.IsOnline);
        bool GetsNewChance(NodeId node) => sourceReturns || !reach.IsOnline(node);
        var fetchers = commit.Awaited.Where(node => later.IsOnline(node) && GetsNewChance(node))
            .Where(node => reach.View.FindMember(node) is not null);
        var group = commit.Group with { Confirmed = [.. sources.Concat(fetchers).Order()] };
        return CommitHealth.Rate(later, nodes, commit.Model, group).Kept;
    }

    /// <summary>
    /// Members with closed ports see each other only through those that accept connections. While all of those are
    /// away, another's silence says nothing, so it is awaited for as long as they are.
    /// </summary>
    private PeerReachability AssumeAwaitedReturned()
    {
        var dialable = reach.View.Nodes.Values.Where(node => node.IsDialable).ToList();
        var isCutOff = dialable.TrueForAll(node => node.AbsentSinceMs is not null)
            && !dialable.TrueForAll(IsLongOffline);
        bool CannotBeSeen(NodeView node) => isCutOff && node is { IsDialable: false, IsPaused: false, Silence: null };
        return reach.WithReturned(node => !IsOverdue(node) || CannotBeSeen(node));
    }
}
