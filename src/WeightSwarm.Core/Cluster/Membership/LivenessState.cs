using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Cluster.Membership;

/// <summary>
/// Decides which nodes are offline. That takes a quorum of the node's monitors, with this node's own failure to hear it
/// counting as one vote. Anything that the node signs or sends later overrides the votes, because liveness is easy to
/// prove and absence is not.
/// </summary>
/// <param name="self">This node.</param>
/// <param name="startedMs">This node's start time, on the monotonic clock.</param>
/// <param name="salt">Salt for the hash table. Must be unknown to anyone generating node keys.</param>
internal sealed class LivenessState(NodeId self, long startedMs, ulong salt = 0)
{
    /// <summary>Number of votes needed, or the number of unsuspected monitors if that is smaller.</summary>
    public const int VotesWanted = 3;

    private readonly FlatMap<NodeId, Pulse?> _pulses = new(salt);
    private readonly SortedDictionary<NodeId, SortedDictionary<NodeId, Vote>> _votes = [];
    private readonly SortedSet<NodeId> _silent = [], _doubted = [];

    private readonly record struct Vote(long SinceMs, long CastMs);

    /// <summary>
    /// Increases whenever <see cref="AbsentSinceMs"/> may give a different result for the same monitors. The passing of
    /// time alone never changes a result.
    /// </summary>
    public long Version { get; private set; }

    /// <summary>Nodes that this node or a monitor fails to hear from. All others are online.</summary>
    public IReadOnlyCollection<NodeId> Doubted => _doubted;

    /// <summary>
    /// Records evidence that a node was alive at a monotonic time: a frame from it, or a record that it signed then.
    /// </summary>
    public void Heard(NodeId node, long atMs) => Heard(PulseOf(node), atMs);

    /// <summary>Records a frame from a node.</summary>
    internal void Seen(Pulse pulse, long atMs)
    {
        pulse.SeenMs = atMs;
        Heard(pulse, atMs);
    }

    private void Heard(Pulse pulse, long atMs)
    {
        if (pulse.HeardMs >= atMs) return;
        pulse.HeardMs = atMs;
        if (pulse.IsDoubted) Doubt(pulse.Node);
    }

    internal Pulse PulseOf(NodeId node) => _pulses.At(node) ??= new Pulse(node);

    /// <summary>
    /// Returns the monotonic time of the last evidence that a node is alive; null if there was none since startup.
    /// </summary>
    public long? LastHeardMs(NodeId node) =>
        _pulses.Find(node) is { HeardMs: > long.MinValue } pulse ? pulse.HeardMs : null;

    /// <summary>Returns when a node was last known to be alive, or this node's start time if never.</summary>
    public long UnheardSinceMs(NodeId node) => LastHeardMs(node) ?? startedMs;

    /// <summary>Sets whether this node fails to hear from a node that it monitors.</summary>
    public void Silent(NodeId node, bool silent)
    {
        if (silent ? _silent.Add(node) : _silent.Remove(node)) Doubt(node);
    }

    /// <summary>Records a monitor's observation. Both times are on this node's monotonic clock.</summary>
    public void Observed(NodeId monitor, NodeId subject, bool down, long sinceMs, long castMs)
    {
        // A monitor can only withdraw its own vote; it must not be able to overrule the others.
        if (!down)
        {
            Unobserved(monitor, subject);
            return;
        }
        if (!_votes.TryGetValue(subject, out var votes)) _votes[subject] = votes = [];
        votes[monitor] = new Vote(sinceMs, castMs);
        Doubt(subject);
    }

    /// <summary>Removes a monitor's observation, for example when its lease ends.</summary>
    public void Unobserved(NodeId monitor, NodeId subject)
    {
        if (!_votes.TryGetValue(subject, out var votes) || !votes.Remove(monitor)) return;
        if (votes.Count == 0) _votes.Remove(subject);
        Doubt(subject);
    }

    /// <summary>
    /// Returns the monotonic time since which a node is offline, or null if it is online. Its monitors may include this
    /// node.
    /// </summary>
    public long? AbsentSinceMs(NodeId node, IEnumerable<NodeId> monitors)
    {
        if (node == self || !IsDoubted(node)) return null;
        var heard = LastHeardMs(node) ?? long.MinValue;
        List<long> since = [];
        var alive = 0;
        foreach (var monitor in monitors)
        {
            // Two nodes that monitor each other and fail together must not wait for each other's votes. A wrongly
            // suspected node refutes the suspicion immediately.
            if (monitor == self || !IsDoubted(monitor)) alive++;
            if (DownSince(monitor, node, heard) is { } at) since.Add(at);
        }
        if (!monitors.Contains(self) && DownSince(self, node, heard) is { } mine) since.Add(mine);
        var wanted = Math.Clamp(alive, 1, VotesWanted);
        if (since.Count < wanted) return null;
        since.Sort();
        return Math.Max(since[wanted - 1], heard);
    }

    private void Doubt(NodeId node)
    {
        // Votes cast before the last evidence of liveness are invalid.
        var pulse = PulseOf(node);
        pulse.IsDoubted = _silent.Contains(node) ||
            _votes.TryGetValue(node, out var votes) && votes.Values.Any(v => v.CastMs > pulse.HeardMs);
        if (pulse.IsDoubted) _doubted.Add(node);
        else _doubted.Remove(node);
        Version++;
    }

    private bool IsDoubted(NodeId node) => _doubted.Contains(node);

    private long? DownSince(NodeId monitor, NodeId node, long heardMs)
    {
        if (monitor == self) return _silent.Contains(node) ? Math.Max(heardMs, startedMs) : null;
        return _votes.TryGetValue(node, out var votes) && votes.TryGetValue(monitor, out var vote) &&
            vote.CastMs > heardMs
            ? vote.SinceMs
            : null;
    }
}
