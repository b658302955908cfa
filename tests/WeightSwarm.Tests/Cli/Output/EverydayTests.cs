using WeightSwarm.Cli.Output;

namespace WeightSwarm.Tests.Cli.Output;

public sealed class EverydayTests
{
    [Theory]
    [InlineData(0, "14:05")]
    [InlineData(9, "23:05")]
    [InlineData(10, "tomorrow 00:05")]
    [InlineData(-15, "yesterday 23:05")]
    [InlineData(24 * 5, "Sunday 14:05")]
    [InlineData(-24 * 3, "Saturday 14:05")]
    [InlineData(24 * 30, "2 July 2026")]
    public void Time_IsLocal_AndNamesTheDayWhereItIsAnother(int hours, string words)
    {
        // Tuesday, 14:05 in a zone two hours ahead of UTC.
        var clock = new Clock(new DateTimeOffset(2026, 6, 2, 12, 5, 0, TimeSpan.Zero));
        var at = clock.GetUtcNow().AddHours(hours).ToUnixTimeMilliseconds();
        Assert.Equal(words, Everyday.Time((ulong)at, clock));
    }

    private sealed class Clock(DateTimeOffset now) : TimeProvider
    {
        public override TimeZoneInfo LocalTimeZone { get; } =
            TimeZoneInfo.CreateCustomTimeZone("there", TimeSpan.FromHours(2), "there", "there");

        public override DateTimeOffset GetUtcNow() => now;
    }
}
