using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Cluster.FailureDetection;

/// <summary>
/// This node as a monitor: for each node that it watches, it notices silence and tells the network, once per change. A
/// node that has just started, is not well, or hears nobody at all says nothing: the fault is more likely its own. A
/// new duty begins with the same patience, since the subject has yet to connect.
/// </summary>
internal sealed class Watch(NodeId self, LivenessState liveness, Patience patience, Members members)
{
    // What was last published of a node, and when.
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

    /// <summary>What is to be published of a node.</summary>
    /// <param name="Subject">Of whom.</param>
    /// <param name="Body">Whether it is silent, and since when.</param>
    /// <param name="TtlMs">How long that is to stand.</param>
    public sealed record Change(NodeId Subject, V1.Observation Body, long TtlMs);

    /// <summary>A node that this one watches, since when, and when it was last heard.</summary>
    private sealed record Watched(Pulse Pulse, long SinceMs)
    {
        public long HeardMs => Math.Max(Pulse.SeenMs, SinceMs);
    }

    /// <summary>Whom this node watches, in order; made anew only when that changes.</summary>
    private Watched[] All => _all ??= [.. _watched.Values];

    /// <summary>The monitors of a node; computed anew only when the membership changes.</summary>
    public IReadOnlyList<NodeId> MonitorsOf(NodeId subject)
    {
        NoteMembership();
        if (subject == self) return _ownMonitors ??= _duties.MonitorsOf(self);
        if (!_monitors.TryGetValue(subject, out var monitors))
            _monitors[subject] = monitors = _duties.MonitorsOf(subject);
        return monitors;
    }

    /// <summary>Whether this node and another are monitor and subject, whichever way round.</summary>
    public bool IsTied(NodeId other) => _watched.ContainsKey(other) || MonitorsOf(self).Contains(other);

    /// <summary>What this node said before it restarted, to be renewed or taken back.</summary>
    public void Recall(NodeId subject, bool down) =>
        (_last[subject], _stillUntilMs) = ((down, long.MinValue), long.MinValue);

    /// <summary>What is said of those who are down is said once more.</summary>
    public void PublishAgain()
    {
        foreach (var subject in _last.Keys.ToList()) _last[subject] = (_last[subject].Down, long.MinValue);
        _stillUntilMs = long.MinValue;
    }

    /// <summary>Notices who has fallen silent, and who is back.</summary>
    /// <param name="pace">That of the network.</param>
    /// <param name="now">The time.</param>
    /// <param name="mayJudge">False: it takes nobody for silent now.</param>
    /// <param name="hearsSomebody">Whether any peer has an open stream.</param>
    /// <returns>The observations to publish.</returns>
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
    /// How many of the nodes that this node watches it hears, and how many it watches. Those on probation are left out:
    /// a crowd of them that keeps silent would make this node believe itself deaf.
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

    /// <summary>This node's local health.</summary>
    public int Health
    {
        get => patience.Health;
        set
        {
            if (value == patience.Health) return;
            // Another patience has other ends.
            (patience.Health, _stillUntilMs) = (value, long.MinValue);
        }
    }

    /// <summary>The same as it was left by the last tick, or later: whoever was heard since has moved it. Now when
    /// somebody has fallen silent.</summary>
    public long MovedDueMs(Pace pace, Instant now)
    {
        if (now.MonotonicMs < _dueMs || _stillUntilMs == long.MinValue) return _dueMs;
        var due = NextDueMs(pace, now);
        return _stillUntilMs == long.MinValue ? now.MonotonicMs : due;
    }

    /// <summary>When (monotonic) there will be something to say, if nothing is heard until then; asked after a
    /// tick.</summary>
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
            // Silence that cannot be told now is told when the quiet ends, or when somebody is heard. What was told
            // already counts for this node's own health again when its patience ends.
            if (!IsSilent(watched, pace, now)) due = Math.Min(due, watched.HeardMs + patience.SilenceMs(pace));
        }
        // Who is heard until then only moves it; who is silent, or was, may be heard at any time.
        _stillUntilMs = isStill ? due : long.MinValue;
        return due;
    }

    private bool IsSilent(Watched watched, Pace pace, Instant now) =>
        now.MonotonicMs - watched.HeardMs >= patience.SilenceMs(pace);

    /// <summary>More patience than before, when this node doubts itself, brings nobody back: only a sign of life
    /// does.</summary>
    private bool IsSilentStill(NodeId subject, Watched watched) =>
        _last.GetValueOrDefault(subject) is { Down: true } last && watched.HeardMs <= last.AtMs;

    private Change? Note(NodeId subject, bool down, Pace pace, Instant now)
    {
        var ttlMs = Math.Min(pace.LeaseTtlMs, LongestTtlMs);
        var last = _last.GetValueOrDefault(subject);
        // Transitions only, but for a node that stays down the word is renewed before its lease ends.
        var fresh = last.AtMs != long.MinValue && now.MonotonicMs - last.AtMs < ttlMs / 2;
        if (last.Down == down && (!down || fresh)) return null;
        _last[subject] = (down, now.MonotonicMs);
        var sinceMs = down && liveness.LastHeardMs(subject) is { } heard ? now.UnixMs - (now.MonotonicMs - heard)
            : now.UnixMs;
        var body = new V1.Observation { Down = down, SinceMs = (ulong)Math.Max(0, sinceMs) };
        return new Change(subject, body, ttlMs);
    }

    /// <summary>Takes over who has come and gone.</summary>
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
