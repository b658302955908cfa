using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>Saves the node's total, monthly and hourly traffic periodically and at shutdown.</summary>
internal sealed class TrafficTotalsSaver(
    TrafficMeter traffic, BandwidthLimiter bandwidth, MonthlyTrafficCounter monthly, NodeStore store, Clock clock)
    : PeriodicLoop(clock)
{
    // Each save may wake a sleeping disk.
    protected override long IntervalMs => 10 * 60_000;

    protected override Task FinishAsync() => RunOnceAsync(CancellationToken.None);

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        await bandwidth.CountTrafficAsync(stopping);
        monthly.Save();
        await traffic.SaveAsync(stopping);
        store.TrafficHistory.Save();
    }
}
