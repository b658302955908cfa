using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// Decides when a node that has just started or woken up may fetch: once it knows what the network stores and what is
/// on its own disks. Unlike replica deletions and failure reports, fetches need not wait for the end of the startup
/// quiet period, because an unnecessary fetch costs only traffic.
/// </summary>
internal sealed class StartupFetchGate(
    GossipRecordSet records, GossipCoordinator gossip, LocalNodeHealthMonitor health)
{
    // The records that a reconciliation found missing arrive after it ends. The wait for them is a multiple of the
    // graft delay, because that is the one timer that follows the network's latency in every timing profile.
    private const int SettleGrafts = 6;

    private long _lastBacklogMs = long.MinValue, _reconciledMs = long.MinValue;

    /// <summary>Whether this node has received the missing records from a peer since it started or woke up.</summary>
    public bool IsReconciled => _reconciledMs >= health.AwakeSinceMs;

    /// <summary>Whether the daemon has yet to scan its folders for replicas that its database does not list.</summary>
    public bool IsSearchPending { get; set; }

    /// <summary>
    /// Whether this node may start fetches. Synchronising with a peer ends the quiet period early, but only on a new
    /// connection: those from before a sleep or a jump of the wall clock may be dead.
    /// </summary>
    public bool IsOpen(Instant now)
    {
        if (!health.HasRecovered) return false;
        if (!health.IsQuiet(now)) return true;
        return IsReconciled && !IsSearchPending;
    }

    /// <summary>
    /// Whether this node has just started and has peers, but has not yet synchronised with one. While true, call
    /// <see cref="Update"/> on every tick.
    /// </summary>
    public bool IsWaitingForPeers(Instant now) => !IsReconciled && health.IsQuiet(now) && gossip.SessionCount > 0;

    public void OnRecord(Record record, Instant now)
    {
        if (now.UnixMs - record.IssuedMs > now.MonotonicMs - health.AwakeSinceMs) _lastBacklogMs = now.MonotonicMs;
    }

    public void Update(Instant now)
    {
        if (IsWaitingForPeers(now) && IsSynchronised(now)) _reconciledMs = now.MonotonicMs;
    }

    /// <summary>Whether this node has reconciled with a connected peer, and the missing records have arrived.</summary>
    public bool IsSynchronised(Instant now) => _lastBacklogMs <= GetSettledMs(now) && !gossip.HasEarlyReconciliation
        && gossip.HasReconciledBy(GetSettledMs(now), notBeforeMs: health.AwakeSinceMs);

    public bool IsSynchronisedWith(NodeId peer, Instant now) =>
        IsSynchronised(now) && gossip.HasReconciledWith(peer, GetSettledMs(now));

    private long GetSettledMs(Instant now) => now.MonotonicMs - SettleGrafts * records.Timings.GraftMs;
}
