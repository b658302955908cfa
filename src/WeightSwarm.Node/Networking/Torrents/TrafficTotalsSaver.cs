using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>Saves the node's total upload and monthly traffic periodically and at shutdown.</summary>
internal sealed class TrafficTotalsSaver(
    TrafficMeter traffic, BandwidthLimiter bandwidth, MonthlyTrafficCounter monthly, Clock clock)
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
    }
}
