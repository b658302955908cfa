using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Tests.Core.Common.Values;

public sealed class DurationFormatterTests
{
    [Theory]
    [InlineData(0, "0 seconds")]
    [InlineData(1, "1 second")]
    [InlineData(59, "59 seconds")]
    [InlineData(60, "1 minute")]
    [InlineData(3599, "59 minutes")]
    [InlineData(3600, "1 hour")]
    [InlineData(86399, "23 hours")]
    [InlineData(86400, "1 day")]
    [InlineData(-5, "0 seconds")]
    public void Format_UsesLargestWholeUnit(int seconds, string expected) =>
        Assert.Equal(expected, DurationFormatter.Format(TimeSpan.FromSeconds(seconds)));

    [Theory]
    [InlineData(1, "1 s")]
    [InlineData(120_000, "120 s")]
    [InlineData(120_001, "3 min")]
    [InlineData(7_200_001, "3 h")]
    [InlineData(345_600_000, "96 h")]
    [InlineData(345_600_001, "5 d")]
    public void FormatCompact_RoundsUp(long ms, string expected) =>
        Assert.Equal(expected, DurationFormatter.FormatCompact(ms));
}
