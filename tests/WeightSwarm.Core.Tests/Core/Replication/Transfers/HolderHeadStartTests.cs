using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Transfers;

namespace WeightSwarm.Tests.Core.Replication.Transfers;

public sealed class HolderHeadStartTests
{
    private readonly HolderHeadStart _headStart = new();

    private bool AreSlow(long megabytes, int second) =>
        _headStart.AreHoldersSlow(megabytes * 1_000_000, second * 1000L, TimingProfile.Real);

    [Fact]
    public void FastHolders_NeedNoOrigin_UntilTheyStop() => Assert.Equal(
        615, Enumerable.Range(0, 1000).First(second => AreSlow(100 * Math.Min(second, 600), second)));

    [Fact]
    public void SlowHolders_GetHelp_WhichDoesNotMakeThemSeemFast()
    {
        Assert.Equal(15, Enumerable.Range(0, 1000).First(second => AreSlow(second, second)));
        Assert.True(AreSlow(10_000, 75));
        Assert.False(AreSlow(10_000, 3_600));
    }
}
