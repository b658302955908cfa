using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Tests.Core.Replication.Planning.Counting;

public sealed class ReplicaDeficitCalculatorTests
{
    [Theory]
    // Target, durable, recent, online, claims, need
    [InlineData(1, 1, 1, 1, 0, 0)] // one of one, online: nothing needed
    [InlineData(1, 1, 1, 0, 0, 1)] // one of one, offline
    [InlineData(2, 2, 2, 2, 0, 0)]
    [InlineData(2, 2, 2, 1, 0, 1)] // two of two, one offline: too few are reachable
    [InlineData(2, 2, 2, 1, 1, 0)] // the same, with a fetch in progress
    [InlineData(3, 3, 3, 3, 0, 0)]
    [InlineData(3, 3, 3, 1, 0, 1)] // three seen today, but two may have died
    [InlineData(3, 3, 2, 2, 0, 0)]
    [InlineData(3, 3, 1, 1, 0, 1)] // only one of three seen today
    [InlineData(5, 5, 5, 1, 0, 1)]
    [InlineData(5, 5, 3, 3, 0, 0)]
    [InlineData(5, 5, 2, 2, 0, 1)]
    [InlineData(5, 5, 1, 1, 0, 2)]
    [InlineData(5, 2, 2, 2, 0, 3)]
    [InlineData(5, 2, 2, 2, 2, 1)]
    [InlineData(5, 7, 7, 7, 0, 0)]
    [InlineData(5, 0, 0, 0, 0, 5)]
    public void Need_MatchesTheExamples(int n, int d, int r, int o, int p, int need) =>
        Assert.Equal(need, ReplicaDeficitCalculator.ComputeNeed(new ReplicaCounts(n, d, r, o, p, d, r)));

    [Theory]
    [InlineData(2, 1, 1, 0)] // a server and a laptop at night
    [InlineData(3, 1, 1, 0)]
    [InlineData(3, 0, 1, 1)]
    public void Need_HoldersAwayAsUsual_AreExpectedBack(int n, int online, int sleeping, int need) => Assert.Equal(
        need,
        ReplicaDeficitCalculator.ComputeNeed(new ReplicaCounts(n, n, n, online, 0, n, n) { Sleeping = sleeping }));

    [Fact]
    public void Need_DrainingHolder_RaisesItByOneUntilReplaced()
    {
        Assert.Equal(1, ReplicaDeficitCalculator.ComputeNeed(new ReplicaCounts(3, 3, 3, 3, 0, 2, 2)));
        Assert.Equal(0, ReplicaDeficitCalculator.ComputeNeed(new ReplicaCounts(3, 3, 3, 3, 1, 2, 2)));
        Assert.Equal(0, ReplicaDeficitCalculator.ComputeNeed(new ReplicaCounts(3, 4, 4, 4, 0, 3, 3)));
    }

    [Theory]
    // Online, recent, correlated, claims, need, urgency class
    [InlineData(1, 5, 4, 0, 1, RepairUrgency.LastCopy)] // one left online; the others failed together
    [InlineData(1, 5, 3, 0, 0, RepairUrgency.FewCopies)] // another is only offline for the night
    [InlineData(1, 5, 2, 0, 0, RepairUrgency.BelowTarget)] // two others are only offline for the night
    [InlineData(2, 5, 3, 0, 0, RepairUrgency.FewCopies)] // two are online
    [InlineData(1, 5, 4, 1, 0, RepairUrgency.LastCopy)] // a fetch is in progress
    public void Need_AfterCorrelatedFailure_IsOneMoreIfOnlyOneIsOnline(
        int online, int recent, int correlated, int claims, int need, RepairUrgency urgency)
    {
        var counts = new ReplicaCounts(5, 5, recent, online, claims, 5, recent)
        {
            Correlated = correlated,
            Sleeping = recent - online - correlated,
        };
        Assert.Equal(
            (need, urgency), (ReplicaDeficitCalculator.ComputeNeed(counts), ReplicaDeficitCalculator.GetClass(counts)));
    }

    [Fact]
    public void Need_EverythingOnline_IsTheDifferenceToTheTarget()
    {
        for (var n = 1; n <= 12; n++)
            for (var d = 0; d <= 14; d++)
                for (var p = 0; p <= 4; p++)
                    Assert.Equal(
                        Math.Max(0, n - d - p),
                        ReplicaDeficitCalculator.ComputeNeed(new ReplicaCounts(n, d, d, d, p, d, d)));
    }

    [Fact]
    public void Need_NeverExceedsTargetMinusOnlineMinusClaims()
    {
        foreach (var c in AllCounts())
        {
            var need = ReplicaDeficitCalculator.ComputeNeed(c);
            var max = Math.Max(0, c.Target - c.Online - c.Claims);
            Assert.True(need >= 0 && need <= max, $"{c}: need {need}, at most {max}");
            Assert.True(need >= c.Target - c.Durable - c.Claims, $"{c}: need {need} does not reach the target");
        }
    }

    [Fact]
    public void Need_WithOneMoreOnlineCopy_NeverGrows()
    {
        foreach (var c in AllCounts())
        {
            var more = new ReplicaCounts(
                c.Target, c.Durable + 1, c.Recent + 1, c.Online + 1, c.Claims, c.Durable + 1, c.Recent + 1);
            Assert.True(ReplicaDeficitCalculator.ComputeNeed(more) <= ReplicaDeficitCalculator.ComputeNeed(c), $"{c}");
        }
    }

    [Theory]
    [InlineData(5, 0, RepairUrgency.LastCopy)]
    [InlineData(5, 1, RepairUrgency.LastCopy)]
    [InlineData(5, 2, RepairUrgency.FewCopies)]
    [InlineData(5, 3, RepairUrgency.BelowTarget)]
    [InlineData(9, 3, RepairUrgency.BelowTarget)]
    [InlineData(10, 3, RepairUrgency.FewCopies)]
    public void GetClass_DependsOnRecentCopies(int target, int recent, RepairUrgency urgency) =>
        Assert.Equal(urgency, ReplicaDeficitCalculator.GetClass(target, recent));

    [Fact]
    public void GetUrgency_EnoughCopiesButSharedDomain_IsPoorSpread()
    {
        var counts = new ReplicaCounts(5, 4, 4, 4, 0, 4, 4);
        Assert.Equal(RepairUrgency.PoorSpread, ReplicaDeficitCalculator.GetUrgency(counts, 1, physical: 5));
        Assert.Equal(RepairUrgency.BelowTarget, ReplicaDeficitCalculator.GetUrgency(counts, 1, physical: 4));
        Assert.Equal(RepairUrgency.None, ReplicaDeficitCalculator.GetUrgency(counts, 0, physical: 5));
    }

    private static IEnumerable<ReplicaCounts> AllCounts() =>
        from n in Enumerable.Range(1, 10)
        from d in Enumerable.Range(0, 12)
        from r in Enumerable.Range(0, d + 1)
        from o in Enumerable.Range(0, r + 1)
        from p in Enumerable.Range(0, 4)
        select new ReplicaCounts(n, d, r, o, p, d, r);
}
