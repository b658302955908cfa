using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Core.Cluster.Membership;

/// <summary>
/// Decides which nodes are offline. A node is offline once a quorum of its monitors report it down; this node's own
/// failure to hear from it counts as one vote. Anything that the node signs or sends later overrides the votes, because
/// liveness is easy to prove and absence is not. Times are monotonic. <paramref name="salt"/> salts a hash table of
/// node ids, and must be secret so that nobody can generate colliding ids.
/// </summary>
internal sealed class LivenessState(NodeId self, long startedMs, ulong salt = 0)
{
    /// <summary>Monitors needed to declare a node down. If fewer saw it go, all of those must agree.</summary>
    public const int Quorum = 3;

    private readonly FlatHashMap<NodeId, NodeLiveness?> _nodes = new(salt);
    private readonly SortedDictionary<NodeId, SortedDictionary<NodeId, NodeDownVote>> _votes = [];
    // The nodes that this node finds silent, and since when.
    private readonly SortedDictionary<NodeId, long> _silent = [];
    private readonly SortedSet<NodeId> _suspects = [];

    private readonly record struct NodeDownVote(long SinceMs, long CastMs);

    /// <summary>Increases whenever a node's liveness may have changed. Time passing alone never changes it.</summary>
    public long Version { get; private set; }

    /// <summary>When this node started or last woke up. It knows nothing first-hand about earlier times.</summary>
    public long AwakeSinceMs { get; private set; } = startedMs;

    /// <summary>Nodes that seem silent to this node or to one of their monitors. All others are online.</summary>
    public IReadOnlyCollection<NodeId> Suspects => _suspects;

    /// <summary>
    /// The nodes that have announced their own shutdown, and when each notice arrived. Only reports use it: a notice is
    /// no vote, so that a restart does not start repairs.
    /// </summary>
    public ImmutableSortedDictionary<NodeId, long> Stopped { get; private set; } =
        ImmutableSortedDictionary<NodeId, long>.Empty;

    /// <summary>Records a node's stop notice, or its end if <paramref name="sinceMs"/> is null.</summary>
    public void SetStopped(NodeId node, long? sinceMs) =>
        Stopped = sinceMs is { } atMs ? Stopped.SetItem(node, atMs) : Stopped.Remove(node);

    /// <summary>Records that a node was alive at a monotonic time, as shown by a frame or a signed record.</summary>
    public void MarkAlive(NodeId node, long atMs) => MarkAlive(GetNode(node), atMs);

    internal void OnFrame(NodeLiveness state, long atMs)
    {
        state.SeenMs = atMs;
        MarkAlive(state, atMs);
    }

    private void MarkAlive(NodeLiveness state, long atMs)
    {
        if (state.HeardMs >= atMs) return;
        state.HeardMs = atMs;
        if (!state.IsSuspect) return;
        // The node was back in between, perhaps until just before this one woke up.
        if (_silent.GetValueOrDefault(state.Node, long.MaxValue) < atMs)
            _silent[state.Node] = Math.Max(atMs, AwakeSinceMs);
        UpdateSuspicion(state.Node);
    }

    /// <summary>
    /// Records that this node has woken up. After more than a night (<paramref name="wasLong"/>), the nodes that were
    /// silent before may have come and gone several times, so their absences are counted afresh.
    /// </summary>
    public void OnWokenUp(long atMs, bool wasLong)
    {
        AwakeSinceMs = atMs;
        if (wasLong)
            foreach (var node in _silent.Keys.ToList())
                _silent[node] = atMs;
        Version++;
    }

    internal NodeLiveness GetNode(NodeId node) => _nodes.GetOrAddRef(node) ??= new NodeLiveness(node);

    /// <summary>Returns the monotonic time when a node was last known to be alive; null if not since startup.</summary>
    public long? GetLastHeardMs(NodeId node) =>
        _nodes.Find(node) is { HeardMs: > long.MinValue } state ? state.HeardMs : null;

    /// <summary>Returns when a node was last known to be alive, or <see cref="AwakeSinceMs"/> if never.</summary>
    public long GetSilentSinceMs(NodeId node) => GetLastHeardMs(node) ?? AwakeSinceMs;

    /// <summary>
    /// Sets whether a node that this node monitors has fallen silent. Unless <paramref name="sinceMs"/> says otherwise,
    /// the node is assumed to have been online while this one was off or asleep.
    /// </summary>
    public void SetSilent(NodeId node, bool silent, long? sinceMs = null)
    {
        var since = Math.Max(sinceMs ?? AwakeSinceMs, GetLastHeardMs(node) ?? long.MinValue);
        if (silent ? _silent.TryAdd(node, since) : _silent.Remove(node)) UpdateSuspicion(node);
    }

    /// <summary>Returns since when this node itself has found a node silent, or null if it does not.</summary>
    public long? GetOwnVoteMs(NodeId node) => _silent.TryGetValue(node, out var since) ? since : null;

    /// <summary>Records a monitor's up or down report. Both times are on this node's monotonic clock.</summary>
    public void AddObservation(NodeId monitor, NodeId subject, bool down, long sinceMs, long castMs)
    {
        // A monitor can only withdraw its own vote; it must not be able to overrule the others.
        if (!down)
        {
            RemoveObservation(monitor, subject);
            return;
        }
        _votes.GetOrAdd(subject)[monitor] = new NodeDownVote(sinceMs, castMs);
        UpdateSuspicion(subject);
    }

    public void RemoveObservation(NodeId monitor, NodeId subject)
    {
        if (!_votes.TryGetValue(subject, out var votes) || !votes.Remove(monitor)) return;
        if (votes.Count == 0) _votes.Remove(subject);
        UpdateSuspicion(subject);
    }

    /// <summary>
    /// Returns when a quorum of a node's monitors found it down, or null if it is online. This node's own observation
    /// counts once towards the quorum, whether or not it is in <paramref name="monitors"/>.
    /// </summary>
    public long? GetAbsentSinceMs(NodeId node, IEnumerable<NodeId> monitors)
    {
        if (!IsSuspect(node)) return null;
        var heard = GetLastHeardMs(node) ?? long.MinValue;
        List<long> since = [];
        foreach (var monitor in monitors)
            if (GetDownSinceMs(monitor, node, heard) is { } at)
                since.Add(Math.Max(at, heard));
        since.Sort();
        // Without a stream to the subject, this node may have lost sight of it long before it left.
        if (!monitors.Contains(self) && GetOwnVoteMs(node) is { } own)
            since.Add(GetNode(node).IsOwnMonitor ? own : Math.Max(own, since.FirstOrDefault(long.MinValue)));
        if (since.Count == 0) return null;
        since.Sort();
        // Two nodes that monitor each other and fail together must not wait for each other's votes, and a monitor that
        // has come back since must not revive the node. A wrongly suspected node refutes the suspicion immediately.
        var witnesses = monitors.Count(monitor => !IsSuspect(monitor) && GetUpSinceMs(monitor) <= since[0]);
        var quorum = Math.Clamp(witnesses, 1, Quorum);
        return since.Count < quorum ? null : since[quorum - 1];
    }

    /// <summary>Returns when a node last came back online; <see cref="long.MinValue"/> if that is not known.</summary>
    public long GetUpSinceMs(NodeId node) => node == self ? AwakeSinceMs : GetNode(node).ReturnedMs;

    private void UpdateSuspicion(NodeId node)
    {
        // Votes cast before the last evidence of liveness are invalid.
        var state = GetNode(node);
        var sinceMs = GetOwnVoteMs(node)
            ?? _votes.GetValueOrDefault(node)?.Values.Where(v => v.CastMs > state.HeardMs).Min(v => (long?)v.SinceMs);
        // A false suspicion is refuted much sooner.
        if (sinceMs is null && state.HeardMs > state.SuspectSinceMs + TimingProfile.Real.OnlineMs)
            state.ReturnedMs = state.HeardMs;
        state.SuspectSinceMs = sinceMs is null ? null : state.SuspectSinceMs ?? sinceMs;
        if (state.IsSuspect) _suspects.Add(node);
        else _suspects.Remove(node);
        Version++;
    }

    private bool IsSuspect(NodeId node) => node != self && _suspects.Contains(node);

    private long? GetDownSinceMs(NodeId monitor, NodeId node, long heardMs)
    {
        if (monitor == self) return GetOwnVoteMs(node);
        return _votes.TryGetValue(node, out var votes) && votes.TryGetValue(monitor, out var vote) &&
            vote.CastMs > heardMs
            ? vote.SinceMs
            : null;
    }
}

/// <summary>When a node was last heard from, and whether it is suspected of being offline.</summary>
internal sealed class NodeLiveness(NodeId node)
{
    public NodeId Node => node;

    /// <summary>Monotonic time of the last evidence of liveness; <see cref="long.MinValue"/> for none.</summary>
    public long HeardMs { get; set; } = long.MinValue;

    /// <summary>
    /// Monotonic time of the last frame received directly from the node; <see cref="long.MinValue"/> for none. Failure
    /// detection uses this, because it must judge the direct connection, not relayed records.
    /// </summary>
    public long SeenMs { get; set; } = long.MinValue;

    /// <summary>Whether the node monitors this one, which therefore keeps a stream to it. Set while watched.</summary>
    public bool IsOwnMonitor { get; set; }

    /// <summary>Monotonic time at which the node last came back from an absence.</summary>
    public long ReturnedMs { get; set; } = long.MinValue;

    /// <summary>Whether the node seems down: it is silent, or was reported down since it was last heard.</summary>
    public bool IsSuspect => SuspectSinceMs is not null;

    /// <summary>Monotonic time since which the node seems down; null if it does not.</summary>
    public long? SuspectSinceMs { get; set; }
}
