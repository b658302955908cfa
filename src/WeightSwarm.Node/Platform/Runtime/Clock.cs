using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Node.Platform.Runtime;

/// <summary>Reads the monotonic and wall clocks for the core.</summary>
public sealed class Clock(TimeProvider time)
{
    private readonly long _start = time.GetTimestamp();

    /// <summary>The current time. The monotonic value starts at one day so that "long ago" can be expressed.</summary>
    public Instant Now => new(
        86_400_000 + (long)time.GetElapsedTime(_start).TotalMilliseconds, time.GetUtcNow().ToUnixTimeMilliseconds());

    /// <summary>The time provider, for timers.</summary>
    public TimeProvider Time => time;
}
