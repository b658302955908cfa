using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Cluster.FailureDetection;

/// <summary>
/// Monitors the nodes assigned to this node, and publishes a report whenever one stops responding or returns. A newly
/// assigned node gets a full timeout in which to connect. No node is reported as down while this node has just started
/// or is itself slow.
/// <para>In a large network, silence from most peers means that the fault is local. In a small one it is an ordinary
/// night, and a node's monitors may all be off. There, a node never blames itself for its peers' silence, and also
/// watches its own monitors and every member that has no monitor left.</para>
/// </summary>
internal sealed class FailureDetector(
    NodeId self, LivenessState liveness, PeerSilenceTimeout timeout, MemberTable members)
{
    /// <summary>The most dialable members that a small network has.</summary>
    public const int SmallNetwork = 2 * MonitoringNodeSelector.PerNode;

    private const long MaxTtlMs = 86_400_000;

    // The last observation published about each node, and when.
    private readonly SortedDictionary<NodeId, (bool Down, long AtMs)> _last = [];
    private readonly SortedDictionary<NodeId, IReadOnlyList<NodeId>> _monitors = [];
    private IReadOnlyList<NodeId>? _ownMonitors;
    private readonly SortedDictionary<NodeId, MonitoredNode> _monitored = [];
    private MonitoredNode[]? _all;
    private readonly List<NodeId> _newSubjects = [];
    private readonly PeerMonitoringAssignments _assignments = new(self);
    private int _arrivalsSeen;
    private long _membership = -1, _liveness = -1, _departures = -1;
    private long _idleUntilMs = long.MinValue, _dueMs = long.MinValue;
    private bool _hasPeers, _mayReportDown;

    /// <summary>An up or down observation of a monitored node, to be published with the given time to live.</summary>
    public sealed record LivenessChange(NodeId Subject, V1.Observation Body, long TtlMs);

    private sealed class MonitoredNode(NodeLiveness state, long sinceMs)
    {
        public NodeLiveness State => state;

        /// <summary>
        /// Whether the node must keep a stream to this one. Otherwise its records count as a response.
        /// </summary>
        public bool IsAssigned { get; set; }

        /// <summary>When the node was found silent; null if it has been heard since.</summary>
        public long? MarkedMs { get; set; }

        public long HeardMs => Math.Max(IsAssigned ? state.SeenMs : state.HeardMs, sinceMs);
    }

    private bool IsSmall => members.Reachable.Count <= SmallNetwork;

    /// <summary>The monitored nodes, ordered by id. Cached until the set changes.</summary>
    private MonitoredNode[] All => _all ??= [.. _monitored.Values];

    /// <summary>Returns the nodes assigned to monitor the given node. Cached until the membership changes.</summary>
    public IReadOnlyList<NodeId> GetMonitors(NodeId subject)
    {
        SyncAssignments();
        if (subject == self) return _ownMonitors ??= _assignments.GetMonitors(self);
        if (!_monitors.TryGetValue(subject, out var monitors))
            _monitors[subject] = monitors = _assignments.GetMonitors(subject);
        return monitors;
    }

    /// <summary>Whether this node monitors the other node or is monitored by it.</summary>
    public bool HasMonitoringLink(NodeId other) =>
        _monitored.GetValueOrDefault(other) is { IsAssigned: true } || GetMonitors(self).Contains(other);

    /// <summary>
    /// Restores a report from before a restart. A node that was down, since the monotonic time
    /// <paramref name="downSinceMs"/>, stays down until it is heard again. Otherwise daily restarts would hide a death.
    /// </summary>
    public void Restore(NodeId subject, long? downSinceMs, Instant now)
    {
        (_last[subject], _idleUntilMs) = ((downSinceMs is not null, long.MinValue), long.MinValue);
        if (downSinceMs is null || _monitored.ContainsKey(subject)) return;
        _monitored[subject] = new MonitoredNode(liveness.GetNode(subject), now.MonotonicMs)
        {
            MarkedMs = now.MonotonicMs,
        };
        (_all, _liveness) = (null, -1);
        liveness.SetSilent(subject, true, downSinceMs);
    }

    /// <summary>Schedules this node's reports of unresponsive nodes for republishing.</summary>
    public void ScheduleRepublish()
    {
        foreach (var subject in _last.Keys.ToList()) _last[subject] = (_last[subject].Down, long.MinValue);
        _idleUntilMs = long.MinValue;
    }

    /// <summary>
    /// Returns the reports to publish about monitored nodes that fell silent or returned. No node is reported as down
    /// unless <paramref name="mayReportDown"/> is set and, in a large network, some peer has an open stream.
    /// </summary>
    public IReadOnlyList<LivenessChange> Update(TimingProfile timings, Instant now, bool mayReportDown, bool hasPeers)
    {
        SyncMembership();
        _hasPeers = hasPeers;
        _mayReportDown = mayReportDown && (hasPeers || IsSmall) && Health < LocalNodeHealthScore.DegradedScore;
        if (now.MonotonicMs < _idleUntilMs) return [];
        foreach (var subject in _newSubjects)
        {
            _monitored.TryAdd(subject, new MonitoredNode(liveness.GetNode(subject), now.MonotonicMs)
            {
                IsAssigned = _assignments.Contains(subject),
            });
            _all = null;
        }
        _newSubjects.Clear();
        List<LivenessChange> changes = [];
        foreach (var monitored in All)
        {
            var subject = monitored.State.Node;
            // Once marked, the timeout no longer matters: a longer one must not make the node appear to be back.
            var silent = IsSilent(monitored, timings, now) || monitored.HeardMs <= monitored.MarkedMs;
            if (silent && !_mayReportDown) continue;
            // Other monitors may have seen the node go while this one was off.
            if (silent && monitored.MarkedMs is null)
                liveness.SetSilent(subject, true, liveness.GetAbsentSinceMs(subject, GetMonitors(subject))
                    ?? Math.Max(monitored.HeardMs, liveness.AwakeSinceMs));
            if (!silent) liveness.SetSilent(subject, false);
            monitored.MarkedMs = silent ? monitored.MarkedMs ?? now.MonotonicMs : null;
            if (RecordObservation(subject, silent, timings, now) is { } change) changes.Add(change);
        }
        return changes;
    }

    /// <summary>
    /// Counts the monitored nodes whose silence would suggest that this node is cut off, and how many of them respond.
    /// That excludes all nodes of a small network, and nodes known to be down. It also excludes new, untrusted nodes,
    /// or many unresponsive ones could stop this node.
    /// </summary>
    public (int Reached, int Watched) CountResponding(Instant now, TimingProfile timings)
    {
        var (reached, all) = (0, 0);
        foreach (var monitored in IsSmall ? [] : All)
        {
            // If most of the network is really gone, all survivors would wait for one another to say so.
            var isDown = monitored.State.IsSuspect
                || (_hasPeers && now.MonotonicMs - monitored.HeardMs > GetDoubtMs(timings));
            if (isDown || members.IsOnProbation(monitored.State.Node, now)) continue;
            all++;
            if (now.MonotonicMs < _idleUntilMs || !IsSilent(monitored, timings, now)) reached++;
        }
        return (reached, all);
    }

    /// <summary>How long a node with peers blames itself for the silence of others.</summary>
    private static long GetDoubtMs(TimingProfile timings) => 5 * timings.ProbeMisses * timings.ProbeMs;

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
        foreach (var monitored in All)
        {
            var last = _last.GetValueOrDefault(monitored.State.Node);
            isIdle &= !last.Down && !IsSilent(monitored, timings, now);
            if (last.Down && _mayReportDown)
                due = Math.Min(due, last.AtMs == long.MinValue ? now.MonotonicMs : last.AtMs + renewMs);
            // Silence that cannot be reported now is reported when the quiet period ends or a peer is heard. A subject
            // already reported counts against local health again when its timeout ends.
            if (!IsSilent(monitored, timings, now))
                due = Math.Min(due, monitored.HeardMs + timeout.GetSilenceMs(timings));
            if (Health > 0 && monitored.HeardMs + GetDoubtMs(timings) + 1 is var doubtMs && doubtMs > now.MonotonicMs)
                due = Math.Min(due, doubtMs);
        }
        // Frames from responsive subjects only postpone the deadline, but a silent one may return at any time.
        _idleUntilMs = isIdle ? due : long.MinValue;
        return due;
    }

    private bool IsSilent(MonitoredNode monitored, TimingProfile timings, Instant now) =>
        now.MonotonicMs - monitored.HeardMs >= timeout.GetSilenceMs(timings);

    private LivenessChange? RecordObservation(NodeId subject, bool down, TimingProfile timings, Instant now)
    {
        var ttlMs = Math.Min(timings.LeaseTtlMs, MaxTtlMs);
        var last = _last.GetValueOrDefault(subject);
        // Publish only transitions, but renew a down observation before its lease ends.
        var fresh = last.AtMs != long.MinValue && now.MonotonicMs - last.AtMs < ttlMs / 2;
        if (last.Down == down && (!down || fresh)) return null;
        _last[subject] = (down, now.MonotonicMs);
        var sinceMs = now.UnixMs - (now.MonotonicMs - (liveness.GetOwnVoteMs(subject) ?? now.MonotonicMs));
        var body = new V1.Observation { Down = down, SinceMs = (ulong)Math.Max(0, sinceMs) };
        return new LivenessChange(subject, body, ttlMs);
    }

    /// <summary>Updates the set of monitored nodes after a change of membership or, if small, of liveness.</summary>
    public void SyncMembership()
    {
        SyncAssignments();
        if (_liveness == liveness.Version || (_liveness >= 0 && !IsSmall)) return;
        var subjects = !IsSmall ? _assignments.Subjects
            : [.. members.Nodes.Keys.Where(node => _assignments.Contains(node) || NeedsStandIn(node))];
        foreach (var subject in _monitored.Keys.Except(subjects).ToList())
        {
            _monitored.Remove(subject);
            _all = null;
            liveness.SetSilent(subject, false);
        }
        foreach (var (subject, monitored) in _monitored) monitored.IsAssigned = _assignments.Contains(subject);
        foreach (var subject in IsSmall ? subjects : [])
            liveness.GetNode(subject).IsOwnMonitor = GetMonitors(self).Contains(subject);
        _newSubjects.Clear();
        _newSubjects.AddRange(subjects.Where(subject => !_monitored.ContainsKey(subject)));
        (_liveness, _idleUntilMs) = (liveness.Version, long.MinValue);
    }

    /// <summary>
    /// Whether to watch a member that is not assigned to this node: one of its own monitors, which may have no other
    /// witness, or a member whose monitors are all down. One that was found silent is watched until it is heard.
    /// </summary>
    private bool NeedsStandIn(NodeId node) => node != self && members.Admission.IsAdmitted(node)
        && (_monitored.GetValueOrDefault(node)?.MarkedMs is not null || GetMonitors(self).Contains(node)
            || GetMonitors(node).All(liveness.Suspects.Contains));

    private void SyncAssignments()
    {
        if (members.Version == _membership) return;
        (_membership, _liveness) = (members.Version, -1);
        _monitors.Clear();
        _ownMonitors = null;
        UpdateAssignments();
        _last.RemoveWhere((node, _) => !members.Nodes.ContainsKey(node));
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
