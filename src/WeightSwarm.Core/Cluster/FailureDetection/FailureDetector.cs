using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Cluster.FailureDetection;

/// <summary>
/// Monitors the nodes assigned to this node, and publishes a report whenever one stops responding or returns. It
/// reports no node as down while this node has just started, is itself slow or hears from no peer, because the fault is
/// then probably local. A newly assigned node gets a full timeout in which to connect.
/// </summary>
internal sealed class FailureDetector(
    NodeId self, LivenessState liveness, PeerSilenceTimeout timeout, MemberTable members)
{
    // The last observation published about each node, and when.
    private readonly SortedDictionary<NodeId, (bool Down, long AtMs)> _last = [];
    private readonly SortedDictionary<NodeId, IReadOnlyList<NodeId>> _monitors = [];
    private IReadOnlyList<NodeId>? _ownMonitors;
    private readonly SortedDictionary<NodeId, MonitoredNode> _watched = [];
    private MonitoredNode[]? _all;
    private readonly List<NodeId> _newSubjects = [];
    private readonly PeerMonitoringAssignments _assignments = new(self);
    private int _arrivalsSeen;
    private long _membership = -1, _departures = -1, _idleUntilMs = long.MinValue, _dueMs = long.MinValue;
    private const long MaxTtlMs = 86_400_000;

    /// <summary>An up or down observation of a monitored node, to be published with the given time to live.</summary>
    public sealed record LivenessChange(NodeId Subject, V1.Observation Body, long TtlMs);

    private sealed record MonitoredNode(NodeLiveness State, long SinceMs)
    {
        public long HeardMs => Math.Max(State.SeenMs, SinceMs);
    }

    /// <summary>The monitored nodes, ordered by id. Cached until the set changes.</summary>
    private MonitoredNode[] All => _all ??= [.. _watched.Values];

    /// <summary>Returns the nodes assigned to monitor the given node. Cached until the membership changes.</summary>
    public IReadOnlyList<NodeId> GetMonitors(NodeId subject)
    {
        SyncMembership();
        if (subject == self) return _ownMonitors ??= _assignments.GetMonitors(self);
        if (!_monitors.TryGetValue(subject, out var monitors))
            _monitors[subject] = monitors = _assignments.GetMonitors(subject);
        return monitors;
    }

    /// <summary>Whether this node monitors the other node or is monitored by it.</summary>
    public bool HasMonitoringLink(NodeId other) => _watched.ContainsKey(other) || GetMonitors(self).Contains(other);

    /// <summary>Restores an up or down report from before a restart, so that it can be renewed or withdrawn.</summary>
    public void Restore(NodeId subject, bool down) =>
        (_last[subject], _idleUntilMs) = ((down, long.MinValue), long.MinValue);

    /// <summary>Schedules this node's reports of unresponsive nodes for republishing.</summary>
    public void ScheduleRepublish()
    {
        foreach (var subject in _last.Keys.ToList()) _last[subject] = (_last[subject].Down, long.MinValue);
        _idleUntilMs = long.MinValue;
    }

    /// <summary>
    /// Returns the reports to publish about monitored nodes that fell silent or returned. No node is reported as down
    /// unless <paramref name="mayReportDown"/> is set and some peer has an open stream.
    /// </summary>
    public IReadOnlyList<LivenessChange> Update(TimingProfile timings, Instant now, bool mayReportDown, bool hasPeers)
    {
        SyncMembership();
        if (now.MonotonicMs < _idleUntilMs) return [];
        foreach (var subject in _newSubjects)
            if (_watched.TryAdd(subject, new MonitoredNode(liveness.GetNode(subject), now.MonotonicMs)))
                _all = null;
        _newSubjects.Clear();
        List<LivenessChange> changes = [];
        foreach (var watched in All)
        {
            var subject = watched.State.Node;
            var silent = IsSilent(watched, timings, now) || IsStillSilent(subject, watched);
            if (silent && (!mayReportDown || !hasPeers || Health >= LocalNodeHealthScore.DegradedScore)) continue;
            liveness.SetSilent(subject, silent);
            if (RecordObservation(subject, silent, timings, now) is { } change) changes.Add(change);
        }
        return changes;
    }

    /// <summary>
    /// Counts the monitored nodes, and how many of them respond. New, untrusted nodes are excluded: otherwise many
    /// unresponsive ones could make this node conclude that its own connection is down.
    /// </summary>
    public (int Reached, int Watched) CountResponding(Instant now, TimingProfile timings)
    {
        var (reached, all) = (0, 0);
        foreach (var watched in All)
        {
            if (members.Admission.GetProbationEndMs(watched.State.Node) > now.MonotonicMs) continue;
            all++;
            if (now.MonotonicMs < _idleUntilMs || !IsSilent(watched, timings, now)) reached++;
        }
        return (reached, all);
    }

    public int Health
    {
        get => timeout.Health;
        set
        {
            if (value == timeout.Health) return;
            // The timeout depends on the score, so the cached deadline is invalid.
            (timeout.Health, _idleUntilMs) = (value, long.MinValue);
        }
    }

    /// <summary>
    /// Returns the monotonic time at which <see cref="Update"/> is next due, allowing for frames received since the
    /// last tick. Returns the current time if a monitored node has stopped responding.
    /// </summary>
    public long RefreshDueMs(TimingProfile timings, Instant now)
    {
        if (now.MonotonicMs < _dueMs || _idleUntilMs == long.MinValue) return _dueMs;
        var due = GetNextDueMs(timings, now);
        return _idleUntilMs == long.MinValue ? now.MonotonicMs : due;
    }

    /// <summary>Returns when <see cref="Update"/> is next due if no more frames arrive. Call after a tick.</summary>
    public long GetNextDueMs(TimingProfile timings, Instant now) => _dueMs = FindDueMs(timings, now);

    private long FindDueMs(TimingProfile timings, Instant now)
    {
        SyncMembership();
        if (now.MonotonicMs < _idleUntilMs) return _idleUntilMs;
        var due = _newSubjects.Count > 0 ? now.MonotonicMs : long.MaxValue;
        var isIdle = true;
        var renewMs = Math.Min(timings.LeaseTtlMs, MaxTtlMs) / 2;
        foreach (var watched in All)
        {
            var last = _last.GetValueOrDefault(watched.State.Node);
            isIdle &= !last.Down && !IsSilent(watched, timings, now);
            if (last.Down) due = Math.Min(due, last.AtMs == long.MinValue ? now.MonotonicMs : last.AtMs + renewMs);
            // Silence that cannot be reported now is reported when the quiet period ends or a peer is heard. A subject
            // already reported counts against local health again when its timeout ends.
            if (!IsSilent(watched, timings, now)) due = Math.Min(due, watched.HeardMs + timeout.GetSilenceMs(timings));
        }
        // Frames from responsive subjects only postpone the deadline, but a silent one may return at any time.
        _idleUntilMs = isIdle ? due : long.MinValue;
        return due;
    }

    private bool IsSilent(MonitoredNode watched, TimingProfile timings, Instant now) =>
        now.MonotonicMs - watched.HeardMs >= timeout.GetSilenceMs(timings);

    /// <summary>
    /// Whether a node was reported as down and has sent nothing since. Ignores the silence timeout, so that a longer
    /// timeout does not make the node appear to be back.
    /// </summary>
    private bool IsStillSilent(NodeId subject, MonitoredNode watched) =>
        _last.GetValueOrDefault(subject) is { Down: true } last && watched.HeardMs <= last.AtMs;

    private LivenessChange? RecordObservation(NodeId subject, bool down, TimingProfile timings, Instant now)
    {
        var ttlMs = Math.Min(timings.LeaseTtlMs, MaxTtlMs);
        var last = _last.GetValueOrDefault(subject);
        // Publish only transitions, but renew a down observation before its lease ends.
        var fresh = last.AtMs != long.MinValue && now.MonotonicMs - last.AtMs < ttlMs / 2;
        if (last.Down == down && (!down || fresh)) return null;
        _last[subject] = (down, now.MonotonicMs);
        var sinceMs = down && liveness.GetLastHeardMs(subject) is { } heard ? now.UnixMs - (now.MonotonicMs - heard)
            : now.UnixMs;
        var body = new V1.Observation { Down = down, SinceMs = (ulong)Math.Max(0, sinceMs) };
        return new LivenessChange(subject, body, ttlMs);
    }

    public void SyncMembership()
    {
        if (members.Version == _membership) return;
        _membership = members.Version;
        _idleUntilMs = long.MinValue;
        _monitors.Clear();
        _ownMonitors = null;
        UpdateAssignments();
        foreach (var subject in _watched.Keys.Where(s => !_assignments.Contains(s)).ToList())
        {
            _watched.Remove(subject);
            _all = null;
            liveness.SetSilent(subject, false);
        }
        _newSubjects.Clear();
        _newSubjects.AddRange(_assignments.Subjects);
        foreach (var gone in _last.Keys.Where(s => !members.Nodes.ContainsKey(s)).ToList()) _last.Remove(gone);
    }

    private void UpdateAssignments()
    {
        var isCurrent = _departures == members.Departures;
        for (; isCurrent && _arrivalsSeen < members.Arrivals.Count; _arrivalsSeen++)
            isCurrent = _assignments.TryApply(members.Arrivals[_arrivalsSeen]);
        if (!isCurrent) _assignments.Rebuild(members.Nodes.Keys, members.Reachable);
        (_departures, _arrivalsSeen) = (members.Departures, members.Arrivals.Count);
    }
}
