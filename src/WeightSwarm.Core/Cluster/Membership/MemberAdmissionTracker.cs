using System.Net;
using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Cluster.Membership;

/// <summary>
/// Defends against Sybil attacks. Node keys are free, but waiting and IP addresses are not. A new member is therefore
/// on probation (untrusted) for three weeks, and each address range admits a limited number of members
/// (<see cref="SubnetMemberLimiter"/>). Members seen when this node joined, or soon after, skip probation, because a
/// new node knows nobody's age and in a new network every node is new. Neither restriction applies under
/// <see cref="FailureDomainRule.Node"/>. <paramref name="observed"/> returns the addresses that replace a member's
/// declared ones, or null.
/// </summary>
internal sealed class MemberAdmissionTracker(NodeId self, Func<NodeId, IEnumerable<IPAddress>?>? observed = null)
{
    private const int MaxKnown = 1 << 18;

    private readonly SortedDictionary<NodeId, (long FirstMs, long LastMs)> _known = [];
    private readonly SortedDictionary<NodeId, IReadOnlyList<IPAddress>> _members = [];
    private SubnetMemberLimiter _limiter = new();
    private ReplicationPolicy? _policy;
    private long? _joinedMs;

    private bool IsOpen => _policy is { Domains: FailureDomainRule.Subnet };

    /// <summary>Monotonic time at which this node joined; null if the network has no probation.</summary>
    public long? JoinedMs => IsOpen ? _joinedMs : null;

    /// <summary>Number of members over the membership limit of their IP address range.</summary>
    public int OverLimitCount => _limiter.OverLimitCount;

    /// <summary>
    /// Restores when a node was first seen or, for this node, when it joined. The time is monotonic and may be long
    /// before startup.
    /// </summary>
    public void RestoreFirstSeen(NodeId node, long firstMs)
    {
        if (node == self) _joinedMs = firstMs;
        else if (_known.Count < MaxKnown) _known[node] = (firstMs, firstMs);
    }

    /// <summary>Applies the network rules and recomputes which members are admitted, longest-known first.</summary>
    public void ApplyPolicy(ReplicationPolicy policy)
    {
        _policy = policy;
        _limiter = new SubnetMemberLimiter();
        if (!IsOpen)
        {
            _members.Clear();
            _known.Clear();
            return;
        }
        foreach (var node in _members.Keys.OrderBy(GetFirstSeenMs).ThenBy(n => n).ToList()) Join(node);
    }

    /// <summary>
    /// Trusts the existing members immediately when the network switches to <see cref="FailureDomainRule.Subnet"/>,
    /// because nobody recorded how long they have been members.
    /// </summary>
    public void AdmitExisting(IEnumerable<KeyValuePair<NodeId, V1.Node>> nodes)
    {
        if (!IsOpen || _joinedMs is not { } joined) return;
        foreach (var (node, body) in nodes)
        {
            if (node == self || _members.ContainsKey(node)) continue;
            RestoreFirstSeen(node, joined);
            _members[node] = [.. body.Endpoints.Select(endpoint => new IPAddress(endpoint.Ip.Span))];
            Join(node);
        }
    }

    public void OnNodeRecord(NodeId node, IReadOnlyList<IPAddress> addresses, Instant now)
    {
        _joinedMs ??= now.MonotonicMs;
        // The rule "node" needs no tracking, and such a network may have ten thousand nodes.
        if (node == self || (_policy is not null && !IsOpen)) return;
        if (_known.TryGetValue(node, out var known)) _known[node] = known with { LastMs = now.MonotonicMs };
        else Track(node, now);
        _members[node] = addresses;
        if (IsOpen) Join(node);
    }

    /// <summary>Removes an expired member, and returns the waiting nodes that are admitted in its place.</summary>
    public IReadOnlyList<NodeId> OnLeft(NodeId node)
    {
        _members.Remove(node);
        return IsOpen ? _limiter.Leave(node) : [];
    }

    /// <summary>Whether a member is admitted: it is counted and dialled, and its records are relayed.</summary>
    public bool IsAdmitted(NodeId node) => !_limiter.IsOverLimit(node);

    /// <summary>
    /// Whether the range in which this node was observed was full when it joined, so that others have not admitted it.
    /// </summary>
    public bool HasJoinedFullRange() => JoinedMs is { } joined && observed?.Invoke(self) is { } addresses
        && _limiter.IsFilledBy(
            node => GetFirstSeenMs(node) <= joined + _policy!.Timings.ProbeMs, addresses, isObserved: true);

    /// <summary>
    /// Returns the monotonic time at which a new node has been known long enough to be trusted. Returns null for this
    /// node and for nodes that are trusted without waiting. <c>MemberTable.GetStanding</c> has the final say.
    /// </summary>
    public long? GetProbationEndMs(NodeId node)
    {
        if (!IsOpen || node == self || _joinedMs is not { } joined) return null;
        var first = GetFirstSeenMs(node);
        return first <= joined + _policy!.Timings.SettleMs ? null
            : first == long.MaxValue ? first : first + _policy.Timings.ProbationMs;
    }

    /// <summary>Returns the monotonic time when a member was first seen; the maximum value if not tracked.</summary>
    public long GetFirstSeenMs(NodeId node) => _known.TryGetValue(node, out var known) ? known.FirstMs : long.MaxValue;

    private void Join(NodeId node)
    {
        var addresses = observed?.Invoke(node);
        _limiter.Join(node, addresses ?? _members[node], isObserved: addresses is not null);
    }

    private void Track(NodeId node, Instant now)
    {
        if (_known.Count >= MaxKnown) ForgetLost(now);
        // If the table is still full, the new node stays on probation rather than evicting a known one.
        if (_known.Count < MaxKnown) _known.Add(node, (now.MonotonicMs, now.MonotonicMs));
    }

    private void ForgetLost(Instant now)
    {
        var lostMs = (_policy?.Timings ?? TimingProfile.Real).LostMs;
        _known.RemoveWhere((node, known) => !_members.ContainsKey(node) && now.MonotonicMs - known.LastMs > lostMs);
    }
}
