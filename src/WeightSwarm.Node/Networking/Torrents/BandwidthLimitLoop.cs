using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>Applies the rate limits at startup and whenever the schedule or the set of engines changes.</summary>
internal sealed partial class BandwidthLimitLoop(
    BandwidthLimiter bandwidth, ILogger<BandwidthLimitLoop> log)
    : BackgroundLoop
{
    // Poll regularly, because there is no notification when the clock is set or the machine wakes.
    private static readonly TimeSpan _maxWait = TimeSpan.FromSeconds(30);

    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        RateLimits? before = null;
        while (!stopping.IsCancellationRequested)
        {
            TimeZoneInfo.ClearCachedData();
            await bandwidth.ApplyAsync(stopping);
            var now = bandwidth.GetCurrentDecision().Limits;
            if (before is null ? now != default : now != before) LogLimits(now.Up, now.Down);
            before = now;
            await bandwidth.WaitAsync(_maxWait, stopping);
        }
    }

    [LoggerMessage(2101, LogLevel.Information, "Rate limits in bytes per second (0: none): {Up} up, {Down} down")]
    private partial void LogLimits(int up, int down);
}
