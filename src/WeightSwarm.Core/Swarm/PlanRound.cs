using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Replication.Planning;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// When this node plans what to fetch, and what to give up. A plan follows from the view, the node's own situation and
/// the time: as long as these are as they were, it stands, and is not made again.
/// </summary>
internal sealed class PlanRound(SwarmParts parts)
{
    private StormBreaker? _breaker;
    private int _seen;
    private long? _seenMs;

    // What the newest plan was made from.
    private bool _ownChanged = true, _wasQuiet, _wasSick;
    private long _version = -1, _plannedLiveness = -1, _standsUntilMs = long.MinValue;
    private long _livenessSeen = -1;

    /// <summary>Somebody was heard again, or is missed, since the last tick.</summary>
    public bool IsLivenessNew => _livenessSeen != parts.Liveness.Version;

    private Pace Pace => parts.Records.Pace;

    /// <summary>What the node itself holds, fetches and has room for comes with inputs that are not gossip.</summary>
    public void Note(CoreInput input) => _ownChanged |= input is not (CoreInput.Tick
        or CoreInput.FrameArrived or CoreInput.SessionOpened or CoreInput.SessionClosed or CoreInput.DialFailed
        or CoreInput.Bootstrap or CoreInput.Remembered or CoreInput.Found or CoreInput.Knocked
        or CoreInput.BroadcastDue or CoreInput.AuditEnded or CoreInput.AuditsRemembered or CoreInput.ModelsWanted
        or CoreInput.TimedEnded or CoreInput.ProgressEnded or CoreInput.OriginSeen);

    /// <summary>Plans if that is due and may give another plan than the last one; moves releases on.</summary>
    /// <returns>Whether there is a new plan.</returns>
    public bool Update(Instant now)
    {
        // Who is silent depends on whom this node watches.
        parts.Watch.NoteMembership();
        _livenessSeen = parts.Liveness.Version;
        var isDue = parts.Replication.IsPlanDue(now) && MayDiffer(now);
        if (isDue) Plan(parts.View.Get(), now);
        if (isDue || parts.Releases.IsBusy) Release(parts.View.Get(), isDue, now);
        return isDue;
    }

    /// <summary>When (monotonic) the next plan is due.</summary>
    public long NextDueMs(Instant now) =>
        Math.Max(parts.Replication.PlanDueMs, MayDiffer(now) ? long.MinValue : _standsUntilMs);

    /// <summary>What this node knows of itself when it releases.</summary>
    public ReleaseCircumstances Circumstances(Instant now)
    {
        var clock = parts.Trust.WhyClockSuspect(now);
        var monitors = parts.Watch.MonitorsOf(parts.Self);
        var reached = monitors.Count(parts.Gossip.HasSessionWith);
        var health = parts.Replication.Health;
        return new ReleaseCircumstances(
            Forbidden: parts.Trust.TakesUp(now) ? "just started: first looks who is there"
                : parts.Replication.StormBreakerOpen ? "the storm breaker is open"
                : health >= LocalHealth.Sick ? $"local health is {health} of 8"
                : parts.Clones.IsCloned(now) ? "another node runs with this node's key"
                : clock is not null ? $"releases nothing: {clock}"
                : null,
            ClockSuspect: clock is not null,
            MonitorsCut: 2 * reached < monitors.Count,
            Neighbours: parts.Gossip.Peers.Count(p => p.Active));
    }

    private bool MayDiffer(Instant now) =>
        _ownChanged || parts.Replication.IsCloned != parts.Clones.IsCloned(now) ||
        _version != parts.Views.Version || _plannedLiveness != _livenessSeen ||
        _wasQuiet != parts.Trust.TakesUp(now) || _wasSick != parts.Trust.IsSick(now) ||
        now.MonotonicMs >= _standsUntilMs;

    private void Plan(SwarmView view, Instant now)
    {
        MindStorms(view, now);
        parts.Replication.IsCloned = parts.Clones.IsCloned(now);
        // What earlier runs held may lie in any folder: until all of it is found, it would be fetched a second time.
        (_ownChanged, _wasQuiet, _wasSick) = (false, parts.Trust.TakesUp(now), parts.Trust.IsSick(now));
        (_version, _plannedLiveness) = (view.Version, _livenessSeen);
        parts.Replication.DoPlan(view, _wasQuiet, now);
        parts.Progress.Doubt(parts.Replication.Plan.Doubts, now);
    }

    private void MindStorms(SwarmView view, Instant now)
    {
        // The first reading counts for a week: it must not be that of a node which has yet to hear of the others.
        if (parts.Trust.IsQuiet(now)) return;
        _breaker ??= new StormBreaker(view.Policy.Pace);
        // While nothing was planned anew, the reading before this one stood.
        if (_seenMs is { } at && now.MonotonicMs - at > Pace.PlanMs)
            _breaker.Observe(_seen, 0, 0, now.Plus(-Pace.PlanMs));
        var (reached, watched) = parts.Watch.Reach(now, Pace);
        (_seen, _seenMs) = (StormBreaker.SeenLately(view, now), now.MonotonicMs);
        parts.Replication.StormBreakerOpen = _breaker.Observe(_seen, reached, watched, now).Open;
    }

    private void Release(SwarmView view, bool planned, Instant now)
    {
        var own = Circumstances(now);
        if (planned) parts.Releases.Plan(view, own, now);
        if (parts.Releases.IsBusy) parts.Releases.Update(view, own, planned, now);
        if (planned)
            _standsUntilMs = parts.Replication.StormBreakerOpen || _wasQuiet || parts.Releases.MayChange
                ? now.MonotonicMs : PlanStanding.UntilMs(view, parts.Replication.Plan, now);
    }
}
