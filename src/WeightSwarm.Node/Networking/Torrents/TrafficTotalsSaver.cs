using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>Saves the node's total upload and monthly traffic periodically and at shutdown.</summary>
internal sealed class TrafficTotalsSaver(
    TrafficMeter traffic, BandwidthLimiter bandwidth, MonthlyTrafficCounter monthly, Clock clock)
    : BackgroundLoop
{
    // Each save may wake a sleeping disk.
    private static readonly TimeSpan _interval = TimeSpan.FromMinutes(10);

    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        using var timer = new PeriodicTimer(_interval, clock.Time);
        try
        {
            do await SaveAsync(stopping);
            while (await timer.WaitForNextTickAsync(stopping));
        }
        finally
        {
            await SaveAsync(CancellationToken.None);
        }
    }

    private async Task SaveAsync(CancellationToken cancellation)
    {
        await bandwidth.CountTrafficAsync(cancellation);
        monthly.Save();
        await traffic.SaveAsync(cancellation);
    }
}
