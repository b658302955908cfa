using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Cluster.FailureDetection;

/// <summary>
/// Monitors this node's subjects and publishes an observation whenever one falls silent or returns. A node that has
/// just started, is degraded or hears from no peer reports nobody as down, because the fault is probably its own. A new
/// subject gets a full timeout, since it has yet to connect.
/// </summary>
internal sealed class Watch(NodeId self, LivenessState liveness, Patience patience, Members members)
{
    // The last observation published about each node, and when.
    private readonly SortedDictionary<NodeId, (bool Down, long AtMs)> _last = [];
    private readonly SortedDictionary<NodeId, IReadOnlyList<NodeId>> _monitors = [];
    private IReadOnlyList<NodeId>? _ownMonitors;
    private readonly SortedDictionary<NodeId, Watched> _watched = [];
    private Watched[]? _all;
    private readonly List<NodeId> _newDuties = [];
    private readonly Duties _duties = new(self);
    private int _arrivalsSeen;
    private long _membership = -1, _departures = -1, _stillUntilMs = long.MinValue, _dueMs = long.MinValue;
    private const long LongestTtlMs = 86_400_000;

    /// <summary>An observation to publish, with its lease.</summary>
    public sealed record Change(NodeId Subject, V1.Observation Body, long TtlMs);

    /// <summary>A monitored node and the time at which monitoring started.</summary>
    private sealed record Watched(Pulse Pulse, long SinceMs)
    {
        public long HeardMs => Math.Max(Pulse.SeenMs, SinceMs);
    }

    /// <summary>The monitored nodes, ordered by id. Cached until the set changes.</summary>
    private Watched[] All => _all ??= [.. _watched.Values];

    /// <summary>Returns the monitors of a node. Cached until the membership changes.</summary>
    public IReadOnlyList<NodeId> MonitorsOf(NodeId subject)
    {
        NoteMembership();
        if (subject == self) return _ownMonitors ??= _duties.MonitorsOf(self);
        if (!_monitors.TryGetValue(subject, out var monitors))
            _monitors[subject] = monitors = _duties.MonitorsOf(subject);
        return monitors;
    }

    /// <summary>Whether either of this node and the other monitors the other.</summary>
    public bool IsTied(NodeId other) => _watched.ContainsKey(other) || MonitorsOf(self).Contains(other);

    /// <summary>Restores an observation from before a restart, so that it is renewed or withdrawn.</summary>
    public void Recall(NodeId subject, bool down) =>
        (_last[subject], _stillUntilMs) = ((down, long.MinValue), long.MinValue);

    /// <summary>Schedules all down observations for republishing.</summary>
    public void PublishAgain()
    {
        foreach (var subject in _last.Keys.ToList()) _last[subject] = (_last[subject].Down, long.MinValue);
        _stillUntilMs = long.MinValue;
    }

    /// <summary>
    /// Returns the observations to publish for subjects that fell silent or returned. No subject is reported as down
    /// unless <paramref name="mayJudge"/> is set and some peer has an open stream.
    /// </summary>
    public IReadOnlyList<Change> Update(Pace pace, Instant now, bool mayJudge, bool hearsSomebody)
    {
        NoteMembership();
        if (now.MonotonicMs < _stillUntilMs) return [];
        foreach (var subject in _newDuties)
            if (_watched.TryAdd(subject, new Watched(liveness.PulseOf(subject), now.MonotonicMs)))
                _all = null;
        _newDuties.Clear();
        List<Change> changes = [];
        foreach (var watched in All)
        {
            var subject = watched.Pulse.Node;
            var silent = IsSilent(watched, pace, now) || IsSilentStill(subject, watched);
            if (silent && (!mayJudge || !hearsSomebody || Health >= LocalHealth.Sick)) continue;
            liveness.Silent(subject, silent);
            if (Note(subject, silent, pace, now) is { } change) changes.Add(change);
        }
        return changes;
    }

    /// <summary>
    /// Counts the monitored nodes and those that are responding. Nodes on probation are excluded, or a large number of
    /// silent ones could convince this node that it is cut off.
    /// </summary>
    public (int Reached, int Watched) Reach(Instant now, Pace pace)
    {
        var (reached, all) = (0, 0);
        foreach (var watched in All)
        {
            if (members.Census.YoungUntilMs(watched.Pulse.Node) > now.MonotonicMs) continue;
            all++;
            if (now.MonotonicMs < _stillUntilMs || !IsSilent(watched, pace, now)) reached++;
        }
        return (reached, all);
    }

    /// <summary>This node's local health score.</summary>
    public int Health
    {
        get => patience.Health;
        set
        {
            if (value == patience.Health) return;
            // The timeout depends on the score, so the cached deadline is invalid.
            (patience.Health, _stillUntilMs) = (value, long.MinValue);
        }
    }

    /// <summary>
    /// Returns the deadline from the last tick, postponed by any frames received since, or the current time if a
    /// subject has fallen silent.
    /// </summary>
    public long MovedDueMs(Pace pace, Instant now)
    {
        if (now.MonotonicMs < _dueMs || _stillUntilMs == long.MinValue) return _dueMs;
        var due = NextDueMs(pace, now);
        return _stillUntilMs == long.MinValue ? now.MonotonicMs : due;
    }

    /// <summary>
    /// Returns the monotonic time of the next observation, assuming that no frames arrive. Call after a tick.
    /// </summary>
    public long NextDueMs(Pace pace, Instant now) => _dueMs = FindDueMs(pace, now);

    private long FindDueMs(Pace pace, Instant now)
    {
        NoteMembership();
        if (now.MonotonicMs < _stillUntilMs) return _stillUntilMs;
        var due = _newDuties.Count > 0 ? now.MonotonicMs : long.MaxValue;
        var isStill = true;
        var renewMs = Math.Min(pace.LeaseTtlMs, LongestTtlMs) / 2;
        foreach (var watched in All)
        {
            var last = _last.GetValueOrDefault(watched.Pulse.Node);
            isStill &= !last.Down && !IsSilent(watched, pace, now);
            if (last.Down) due = Math.Min(due, last.AtMs == long.MinValue ? now.MonotonicMs : last.AtMs + renewMs);
            // Silence that cannot be reported now is reported when the quiet period ends or a peer is heard. A subject
            // already reported counts against local health again when its timeout ends.
            if (!IsSilent(watched, pace, now)) due = Math.Min(due, watched.HeardMs + patience.SilenceMs(pace));
        }
        // Frames from responsive subjects only postpone the deadline, but a silent one may return at any time.
        _stillUntilMs = isStill ? due : long.MinValue;
        return due;
    }

    private bool IsSilent(Watched watched, Pace pace, Instant now) =>
        now.MonotonicMs - watched.HeardMs >= patience.SilenceMs(pace);

    /// <summary>
    /// A longer timeout due to poor local health does not mark a subject as up again; only a frame does.
    /// </summary>
    private bool IsSilentStill(NodeId subject, Watched watched) =>
        _last.GetValueOrDefault(subject) is { Down: true } last && watched.HeardMs <= last.AtMs;

    private Change? Note(NodeId subject, bool down, Pace pace, Instant now)
    {
        var ttlMs = Math.Min(pace.LeaseTtlMs, LongestTtlMs);
        var last = _last.GetValueOrDefault(subject);
        // Publish only transitions, but renew a down observation before its lease ends.
        var fresh = last.AtMs != long.MinValue && now.MonotonicMs - last.AtMs < ttlMs / 2;
        if (last.Down == down && (!down || fresh)) return null;
        _last[subject] = (down, now.MonotonicMs);
        var sinceMs = down && liveness.LastHeardMs(subject) is { } heard ? now.UnixMs - (now.MonotonicMs - heard)
            : now.UnixMs;
        var body = new V1.Observation { Down = down, SinceMs = (ulong)Math.Max(0, sinceMs) };
        return new Change(subject, body, ttlMs);
    }

    /// <summary>Applies membership changes.</summary>
    public void NoteMembership()
    {
        if (members.Version == _membership) return;
        _membership = members.Version;
        _stillUntilMs = long.MinValue;
        _monitors.Clear();
        _ownMonitors = null;
        CountDuties();
        foreach (var subject in _watched.Keys.Where(s => !_duties.Contains(s)).ToList())
        {
            _watched.Remove(subject);
            _all = null;
            liveness.Silent(subject, false);
        }
        _newDuties.Clear();
        _newDuties.AddRange(_duties.Subjects);
        foreach (var gone in _last.Keys.Where(s => !members.Nodes.ContainsKey(s)).ToList()) _last.Remove(gone);
    }

    private void CountDuties()
    {
        var isCurrent = _departures == members.Departures;
        for (; isCurrent && _arrivalsSeen < members.Arrivals.Count; _arrivalsSeen++)
            isCurrent = _duties.TryTake(members.Arrivals[_arrivalsSeen]);
        if (!isCurrent) _duties.Count(members.Nodes.Keys, members.Reachable);
        (_departures, _arrivalsSeen) = (members.Departures, members.Arrivals.Count);
    }
}
