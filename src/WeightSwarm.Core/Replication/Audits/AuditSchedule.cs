using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Core.Replication.Audits;

/// <summary>
/// Assigns auditors to replicas. Nodes that know the same members get the same result without communicating.
/// <para>Auditors change every epoch. An epoch is one audit period on the wall clock, shifted by one of six offsets
/// that depends on the replica. Nodes are ranked by rendezvous hashing of ("aud", slice, audited node, epoch). Of the
/// first sixteen, the auditors are the first three that share no failure domain with each other or the audited node.
/// New nodes are excluded, or anyone could create keys to audit their own replicas. <see cref="RoutineAuditPlanner"/>
/// decides when each auditor acts.</para> <para>Valid for one view at one time. Not thread-safe.</para>
/// </summary>
internal sealed class AuditSchedule(SwarmView view, Instant now)
{
    /// <summary>Maximum number of nodes that are assigned to audit one replica at a time.</summary>
    public const int PerCopy = 3;

    private const int MaxConsidered = 16, EpochOffsets = 6;
    private const ulong EpochSeed = 0x6175_6469_742D_7631;

    private static readonly Hash256 _salt = Hash256.Compute("weightswarm/aud/1\0"u8);

    private readonly PlannerNodeTable _nodes = new(view, now);

    public static long GetEpoch(ReplicaKey copy, long unixMs, TimingProfile timings) =>
        (unixMs - GetOffsetMs(HashReplica(copy), timings)) / timings.AuditMs;

    /// <summary>Returns the start of a replica's audit period (epoch), in Unix milliseconds.</summary>
    public static long GetStartMs(ReplicaKey copy, long epoch, TimingProfile timings) =>
        epoch * timings.AuditMs + GetOffsetMs(HashReplica(copy), timings);

    /// <summary>Returns a delay in [0, <paramref name="boundMs"/>) that differs between replicas.</summary>
    public static long GetJitterMs(ReplicaKey copy, long boundMs) =>
        (long)Math.BigMul(SplitMix64.Mix(HashReplica(copy)), (ulong)boundMs, out _);

    /// <summary>
    /// Returns the nodes assigned to audit a replica, the primary first and then its backups. There are three, unless
    /// the network has too few failure domains.
    /// </summary>
    public ImmutableArray<NodeId> GetAuditors(ReplicaKey copy, long epoch)
    {
        var holder = _nodes.Find(copy.Holder);
        if (holder < 0) return [];
        var order = GetOrderDigest(copy, epoch);
        Span<int> best = stackalloc int[MaxConsidered];
        var count = 0;
        for (var node = 0; node < _nodes.Count; node++)
            if (MayAudit(node, holder))
                count = Insert(node, order, best, count);
        Span<int> chosen = stackalloc int[PerCopy];
        var auditors = Choose(best[..count], chosen);
        var ids = ImmutableArray.CreateBuilder<NodeId>(auditors);
        foreach (var auditor in chosen[..auditors]) ids.Add(_nodes.Ids[auditor]);
        return ids.DrainToImmutable();
    }

    /// <summary>Returns a node's zero-based rank among a replica's auditors, or -1 if it is not one of them.</summary>
    public int GetAuditorRank(NodeId auditor, ReplicaKey copy, long epoch)
    {
        var (self, holder) = (_nodes.Find(auditor), _nodes.Find(copy.Holder));
        if (self < 0 || holder < 0 || !MayAudit(self, holder)) return -1;
        var order = GetOrderDigest(copy, epoch);
        var own = RendezvousHashing.Draw(order, _nodes.Digests[self]);
        Span<int> ahead = stackalloc int[MaxConsidered];
        var count = 0;
        for (var node = 0; node < _nodes.Count; node++)
        {
            var score = RendezvousHashing.Draw(order, _nodes.Digests[node]);
            var ranksAhead = score == own ? node < self : score < own;
            if (!ranksAhead || !MayAudit(node, holder)) continue;
            // Sixteen nodes rank higher. Most nodes reach this early exit quickly.
            if (count == MaxConsidered - 1) return -1;
            count = Insert(node, order, ahead, count);
        }
        Span<int> chosen = stackalloc int[PerCopy];
        var auditors = Choose(ahead[..count], chosen);
        return auditors < PerCopy && IsIndependent(self, chosen[..auditors]) ? auditors : -1;
    }

    private int Insert(int node, ulong order, Span<int> best, int count)
    {
        var score = RendezvousHashing.Draw(order, _nodes.Digests[node]);
        var place = count;
        while (place > 0 && score < RendezvousHashing.Draw(order, _nodes.Digests[best[place - 1]])) place--;
        if (place == best.Length) return count;
        count = Math.Min(count + 1, best.Length);
        best[place..(count - 1)].CopyTo(best[(place + 1)..]);
        best[place] = node;
        return count;
    }

    private int Choose(ReadOnlySpan<int> inOrder, Span<int> chosen)
    {
        var count = 0;
        foreach (var node in inOrder)
            if (count < chosen.Length && IsIndependent(node, chosen[..count]))
                chosen[count++] = node;
        return count;
    }

    private bool IsIndependent(int node, ReadOnlySpan<int> chosen)
    {
        foreach (var other in chosen)
            if (ShareDomain(node, other))
                return false;
        return true;
    }

    private bool MayAudit(int node, int holder) => node != holder && IsTrusted(node) && !ShareDomain(node, holder);

    private bool IsTrusted(int node) => !_nodes.Young[node] || node == _nodes.Self;

    private bool ShareDomain(int one, int other)
    {
        foreach (var domain in _nodes.Domains[one])
            if (_nodes.Domains[other].AsSpan().Contains(domain))
                return true;
        return false;
    }

    private static ulong GetOrderDigest(ReplicaKey copy, long epoch) =>
        SplitMix64.Mix(HashReplica(copy) + SplitMix64.Mix((ulong)epoch ^ EpochSeed));

    private static ulong HashReplica(ReplicaKey copy) => RendezvousHashing.Draw(
        SplitMix64.Mix(RendezvousHashing.ComputeOrderDigest(_salt, copy.Model) + (ulong)copy.Slice),
        RendezvousHashing.ComputeNodeDigest(copy.Holder));

    private static long GetOffsetMs(ulong hash, TimingProfile timings) =>
        (long)(hash % EpochOffsets) * timings.AuditMs / EpochOffsets;
}
