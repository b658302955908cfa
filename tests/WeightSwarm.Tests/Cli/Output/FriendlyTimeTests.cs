using Microsoft.Extensions.Time.Testing;
using WeightSwarm.Cli.Output;

namespace WeightSwarm.Tests.Cli.Output;

public sealed class FriendlyTimeTests
{
    [Theory]
    [InlineData(0, "14:05")]
    [InlineData(9, "23:05")]
    [InlineData(10, "tomorrow 00:05")]
    [InlineData(-15, "yesterday 23:05")]
    [InlineData(24 * 5, "Sunday 14:05")]
    [InlineData(-24 * 3, "Saturday 14:05")]
    [InlineData(24 * 30, "2 July 2026")]
    public void Format_UsesLocalTime_AndNamesTheDayUnlessToday(int hours, string expected)
    {
        // Tuesday, 14:05 in a zone two hours ahead of UTC.
        var clock = new FakeTimeProvider(new DateTimeOffset(2026, 6, 2, 12, 5, 0, TimeSpan.Zero));
        clock.SetLocalTimeZone(TimeZoneInfo.CreateCustomTimeZone("UTC+2", TimeSpan.FromHours(2), "UTC+2", "UTC+2"));
        var at = clock.GetUtcNow().AddHours(hours).ToUnixTimeMilliseconds();
        Assert.Equal(expected, FriendlyTime.Format((ulong)at, clock));
    }
}
