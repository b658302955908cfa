using WeightSwarm.Control.Traffic;

namespace WeightSwarm.Tests.Control.Traffic;

public sealed class TransferLimitExplainerTests
{
    [Theory]
    [InlineData(100_000, "", 0, false, false, "at your limit of 100 kB/s:")]
    [InlineData(100_000, "sat", 0, true, true, "at your limit of 100 kB/s for sat:")]
    [InlineData(900_000, "", 0, false, false, "below your limit of 900 kB/s")]
    [InlineData(900_000, "", 100_000, false, false, "slowed because the monthly cap")]
    [InlineData(900_000, "", 0, true, false, "the line is full")]
    [InlineData(0, "", 900_000, false, false, "no local limit applies")]
    [InlineData(0, "", 0, false, true, "no local limit applies, but this machine's disks")]
    public void Format_BlamesOnlyALimitThatIsReached(
        int limit, string when, int capRate, bool isYielding, bool isBusy, string expected) => Assert.StartsWith(
        expected, TransferLimitExplainer.Format(95_000, limit, when, capRate, isYielding, isBusy),
        StringComparison.Ordinal);
}
