namespace WeightSwarm.Tests.Node.State.Store;

/// <summary>
/// A time provider whose wall clock can be set without moving the monotonic clock, unlike FakeTimeProvider.
/// </summary>
internal sealed class ManualTime(long unixMs) : TimeProvider
{
    private long _monotonicMs;

    public long UnixMs { get; set; } = unixMs;

    public override long TimestampFrequency => 1000;

    public override long GetTimestamp() => _monotonicMs;

    public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(UnixMs);

    public void Advance(long ms) => (_monotonicMs, UnixMs) = (_monotonicMs + ms, UnixMs + ms);
}
