using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>Applies the rate limits at startup and whenever the schedule or the set of engines changes.</summary>
internal sealed partial class BandwidthLimitLoop(
    BandwidthLimiter bandwidth, Clock clock, ILogger<BandwidthLimitLoop> log)
    : PeriodicLoop(clock)
{
    private RateLimits _logged;

    // Each run counts the traffic. There is also no notification when the clock is set or the machine wakes.
    protected override long IntervalMs => 5_000;

    /// <summary>Applies the limits before any model is loaded, so that none of a private network leaks.</summary>
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        await bandwidth.ApplyAsync(cancellationToken);
        await base.StartAsync(cancellationToken);
    }

    protected override Task WaitAsync(CancellationToken stopping) =>
        bandwidth.WaitAsync(TimeSpan.FromMilliseconds(IntervalMs), stopping);

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        TimeZoneInfo.ClearCachedData();
        await bandwidth.ApplyAsync(stopping);
        var limits = bandwidth.GetCurrentDecision().Limits;
        if (limits != _logged) LogLimits(limits.Up, limits.Down);
        _logged = limits;
    }

    [LoggerMessage(2101, LogLevel.Information, "Rate limits in bytes per second (0: none): {Up} up, {Down} down")]
    private partial void LogLimits(int up, int down);
}
