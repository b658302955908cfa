using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// Decides when a node that has just started may fetch. A needless fetch costs only traffic, so it does not wait out
/// the quiet period as releases and failure reports do. It waits until it knows what the network holds and what is on
/// its own disks.
/// </summary>
internal sealed class StartupFetchGate(
    GossipRecordSet records, GossipCoordinator gossip, ClockMonitor clocks, LocalNodeHealthMonitor trust, Instant start)
{
    // The records that a reconciliation found missing arrive after it ends. The wait for them is a multiple of the
    // graft delay, because that is the one timer that follows the network's latency in every timing profile.
    private const int SettleGrafts = 6;

    private long _lastBacklogMs = long.MinValue;

    /// <summary>Whether this node has reconciled with a peer since startup, and received what it lacked.</summary>
    public bool IsReconciled { get; private set; }

    /// <summary>Whether the host has yet to search its folders for replicas that its database does not list.</summary>
    public bool IsSearchPending { get; set; }

    /// <summary>
    /// Whether fetches may start. After a jump of the wall clock, as after system sleep, the streams that were
    /// reconciled may be dead, so the whole quiet period applies.
    /// </summary>
    public bool IsOpen(Instant now) => trust.HasRecovered
        && (!trust.IsQuiet(now) || IsReconciled && !IsSearchPending && clocks.JumpedMs is null);

    /// <summary>Whether every tick must call <see cref="Update"/>.</summary>
    public bool IsWaitingForPeers(Instant now) => !IsReconciled && trust.IsQuiet(now) && gossip.SessionCount > 0;

    public void OnRecord(Record record, Instant now)
    {
        if (record.IssuedMs < start.UnixMs) _lastBacklogMs = now.MonotonicMs;
    }

    public void Update(Instant now)
    {
        if (!IsWaitingForPeers(now)) return;
        var settledMs = now.MonotonicMs - SettleGrafts * records.Timings.GraftMs;
        IsReconciled =
            _lastBacklogMs <= settledMs && gossip.HasReconciledBy(settledMs) && !gossip.HasEarlyReconciliation;
    }
}
