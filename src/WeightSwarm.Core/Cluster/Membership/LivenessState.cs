using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Cluster.Membership;

/// <summary>
/// Decides which nodes are offline. A node is offline once a quorum of its monitors report it down; this node's own
/// failure to hear from it counts as one vote. Anything that the node signs or sends later overrides the votes, because
/// liveness is easy to prove and absence is not. Times are monotonic. <paramref name="salt"/> salts a hash table of
/// node ids, and must be secret so that nobody can generate colliding ids.
/// </summary>
internal sealed class LivenessState(NodeId self, long startedMs, ulong salt = 0)
{
    /// <summary>Monitors needed to declare a node down. If fewer are online, all of those must agree.</summary>
    public const int Quorum = 3;

    private readonly FlatHashMap<NodeId, NodeLiveness?> _nodes = new(salt);
    private readonly SortedDictionary<NodeId, SortedDictionary<NodeId, NodeDownVote>> _votes = [];
    private readonly SortedSet<NodeId> _silent = [], _suspects = [];

    private readonly record struct NodeDownVote(long SinceMs, long CastMs);

    /// <summary>Increases whenever a node's liveness may have changed. Time passing alone never changes it.</summary>
    public long Version { get; private set; }

    /// <summary>Nodes that seem silent to this node or to one of their monitors. All others are online.</summary>
    public IReadOnlyCollection<NodeId> Suspects => _suspects;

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
        if (state.IsSuspect) UpdateSuspicion(state.Node);
    }

    internal NodeLiveness GetNode(NodeId node) => _nodes.GetOrAddRef(node) ??= new NodeLiveness(node);

    /// <summary>Returns the monotonic time when a node was last known to be alive; null if not since startup.</summary>
    public long? GetLastHeardMs(NodeId node) =>
        _nodes.Find(node) is { HeardMs: > long.MinValue } state ? state.HeardMs : null;

    /// <summary>Returns when a node was last known to be alive, or this node's start time if never.</summary>
    public long GetSilentSinceMs(NodeId node) => GetLastHeardMs(node) ?? startedMs;

    /// <summary>Sets whether a node that this node monitors has fallen silent.</summary>
    public void SetSilent(NodeId node, bool silent)
    {
        if (silent ? _silent.Add(node) : _silent.Remove(node)) UpdateSuspicion(node);
    }

    /// <summary>Records a monitor's up or down report. Both times are on this node's monotonic clock.</summary>
    public void AddObservation(NodeId monitor, NodeId subject, bool down, long sinceMs, long castMs)
    {
        // A monitor can only withdraw its own vote; it must not be able to overrule the others.
        if (!down)
        {
            RemoveObservation(monitor, subject);
            return;
        }
        if (!_votes.TryGetValue(subject, out var votes)) _votes[subject] = votes = [];
        votes[monitor] = new NodeDownVote(sinceMs, castMs);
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
        if (node == self || !IsSuspect(node)) return null;
        var heard = GetLastHeardMs(node) ?? long.MinValue;
        List<long> since = [];
        var alive = 0;
        foreach (var monitor in monitors)
        {
            // Two nodes that monitor each other and fail together must not wait for each other's votes. A wrongly
            // suspected node refutes the suspicion immediately.
            if (monitor == self || !IsSuspect(monitor)) alive++;
            if (GetDownSinceMs(monitor, node, heard) is { } at) since.Add(at);
        }
        if (!monitors.Contains(self) && GetDownSinceMs(self, node, heard) is { } mine) since.Add(mine);
        var quorum = Math.Clamp(alive, 1, Quorum);
        if (since.Count < quorum) return null;
        since.Sort();
        return Math.Max(since[quorum - 1], heard);
    }

    private void UpdateSuspicion(NodeId node)
    {
        // Votes cast before the last evidence of liveness are invalid.
        var state = GetNode(node);
        state.IsSuspect = _silent.Contains(node) ||
            _votes.TryGetValue(node, out var votes) && votes.Values.Any(v => v.CastMs > state.HeardMs);
        if (state.IsSuspect) _suspects.Add(node);
        else _suspects.Remove(node);
        Version++;
    }

    private bool IsSuspect(NodeId node) => _suspects.Contains(node);

    private long? GetDownSinceMs(NodeId monitor, NodeId node, long heardMs)
    {
        if (monitor == self) return _silent.Contains(node) ? Math.Max(heardMs, startedMs) : null;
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

    /// <summary>Whether the node seems down: it is silent, or was reported down since it was last heard.</summary>
    public bool IsSuspect { get; set; }
}
