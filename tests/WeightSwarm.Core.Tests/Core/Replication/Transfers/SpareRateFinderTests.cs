using WeightSwarm.Core.Replication.Transfers;

namespace WeightSwarm.Tests.Core.Replication.Transfers;

public sealed class SpareRateFinderTests
{
    private const int Outsiders = 40;

    [Theory]
    [InlineData(500_000)]
    [InlineData(2_500_000)]
    [InlineData(120_000_000)]
    public void Member_BesideFortyOutsiders_GetsMostOfTheLine(long line)
    {
        var (members, outsiders) = Simulate(line, _ => line);

        Assert.InRange(members, line * 85 / 100, line);
        Assert.True(outsiders >= SpareRateFinder.MinRate);
    }

    [Fact]
    public void SlowMember_LeavesTheSpareRateToOutsiders()
    {
        var (members, outsiders) = Simulate(line: 10_000_000, _ => 200_000);

        Assert.InRange(members, 190_000, 200_000);
        Assert.InRange(outsiders, 7_000_000, 9_800_000);
    }

    [Fact]
    public void FastMember_ThatArrivesAfterASlowOne_StillGetsMostOfTheLine()
    {
        var (members, _) = Simulate(line: 10_000_000, second => second < 40 ? 300_000 : 10_000_000);

        Assert.InRange(members, 8_000_000, 10_000_000);
    }

    [Fact]
    public void Outsiders_AreUnlimited_SoonAfterTheMembersHaveFinished()
    {
        var finder = new SpareRateFinder();
        Assert.NotEqual(0, finder.Update(members: 1_000_000, outsiders: 1_000_000));

        var limits = Enumerable.Range(0, 4).Select(_ => finder.Update(members: 0, outsiders: 16_000)).ToList();

        Assert.Equal(0, limits[^1]);
    }

    /// <summary>Returns the mean rates over ten minutes on a line that TCP shares equally among connections.</summary>
    private static (long Members, long Outsiders) Simulate(long line, Func<int, long> getMemberDemand)
    {
        const int Seconds = 600;
        var (finder, limit, totals) = (new SpareRateFinder(), 0L, (Members: 0L, Outsiders: 0L));
        for (var second = 0; second < Seconds; second++)
        {
            var allowed = limit == 0 ? line : limit;
            var members = Math.Min(getMemberDemand(second), Math.Max(line / (Outsiders + 1), line - allowed));
            var outsiders = Math.Min(allowed, line - members);
            totals = (totals.Members + members, totals.Outsiders + outsiders);
            limit = finder.Update(members, outsiders);
        }
        return (totals.Members / Seconds, totals.Outsiders / Seconds);
    }
}
