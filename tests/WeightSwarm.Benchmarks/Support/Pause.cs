using System.Runtime.CompilerServices;

namespace WeightSwarm.Benchmarks;

/// <summary>All deliberate delays in the benchmarks.</summary>
internal static class Pause
{
    /// <summary>Waits 20 ms between polls of another process.</summary>
    public static Task BetweenPollsAsync() => Task.Delay(TimeSpan.FromMilliseconds(20));

    /// <summary>
    /// Waits for a measurement window: a rate is measured over a fixed time, not until a condition holds.
    /// </summary>
    public static Task WhileMeasuringAsync(TimeSpan window) => Task.Delay(window);

    /// <summary>
    /// Yields a counter from 0 at the given period until cancelled, to pace load during a measurement.
    /// </summary>
    public static async IAsyncEnumerable<int> Every(
        TimeSpan period, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(period);
        for (var tick = 0; await timer.WaitForNextTickAsync(cancellation); tick++) yield return tick;
    }
}
