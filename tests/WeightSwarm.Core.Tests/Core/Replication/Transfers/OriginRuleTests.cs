using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Transfers;

namespace WeightSwarm.Tests.Core.Replication.Transfers;

public sealed class OriginRuleTests
{
    private static readonly MemberSupply _held =
        new(IsWanted: true, LacksHolder: false, IsScarce: false, HasVanished: false);

    private readonly OriginRule _rule = new();

    private bool ShouldAsk(MemberSupply? members, long kilobytes, int second) =>
        _rule.ShouldAsk(members, kilobytes * 1_000, second * 1000L, TimingProfile.Real);

    /// <summary>Returns the seconds of an hour in which the origin is asked. Speeds are in kB/s.</summary>
    private List<int> Download(MemberSupply? members, Func<int, long> peersAt, long line = 120_000)
    {
        List<int> asked = [];
        long kilobytes = 0;
        for (var second = 0; second < 3_600; second++)
        {
            var asks = ShouldAsk(members, kilobytes, second);
            if (asks) asked.Add(second);
            kilobytes += asks ? line : Math.Min(line, peersAt(second));
        }
        return asked;
    }

    [Theory]
    [InlineData(false, false, false, 2)]
    [InlineData(false, true, false, 2)]
    [InlineData(true, true, false, 0)]
    [InlineData(false, false, true, -1)]
    [InlineData(false, true, true, 2)]
    [InlineData(true, true, true, 0)]
    public void SilentMembers_KeepTheirHeadStart_IfTheyHaveTheData(
        bool lacksHolder, bool isScarce, bool hasVanished, int second) => Assert.Equal(
        second, Download(new(IsWanted: true, lacksHolder, isScarce, hasVanished), _ => 0).FirstOrDefault(-1));

    [Fact]
    public void NothingWanted_NeedsNoOrigin() => Assert.Empty(Download(_held with { IsWanted = false }, _ => 0));

    [Theory]
    [InlineData(0, 3)]
    [InlineData(1_000, 3)]
    [InlineData(100_000, -1)]
    public void Outsiders_AreJudgedByWhatTheySend(long speed, int second) =>
        Assert.Equal(second, Download(members: null, _ => speed).FirstOrDefault(-1));

    [Fact]
    public void FastHolders_NeedNoOrigin_FromTheirSecondSecond_UntilTheyStop() =>
        Assert.InRange(Download(_held, second => second is > 0 and < 600 ? 60_000 : 0)[0], 600, 630);

    [Fact]
    public void HoldersThatConnectLate_TakeOverAfterOneTurn() =>
        Assert.Equal(Enumerable.Range(2, 60), Download(_held, second => second < 10 ? 0 : 100_000));

    [Fact]
    public void PauseBetweenTwoFiles_IsNotBlamedOnTheHolders()
    {
        Assert.False(ShouldAsk(_held, 0, 0));
        Assert.False(ShouldAsk(_held with { IsWanted = false }, 1, 1));
        Assert.False(ShouldAsk(_held, 1, 20));
        Assert.False(ShouldAsk(_held, 100_000, 21));
        Assert.False(ShouldAsk(_held, 200_000, 22));
    }

    [Fact]
    public void SlowHolders_GetHelpAtOnceAfterAShortPause_ButNotAfterALongOne()
    {
        Assert.False(ShouldAsk(_held, 0, 0));
        Assert.True(ShouldAsk(_held, 0, 2));
        Assert.False(ShouldAsk(_held with { IsWanted = false }, 0, 3));
        Assert.True(ShouldAsk(_held, 0, 10));
        Assert.False(ShouldAsk(_held, 0, 3_600));
    }

    [Fact]
    public void Origin_IsAskedNearlyAlways_UnlessTheHoldersFillTheLine()
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            var (line, percent) = (random.Next(1_000, 40_000), random.Next(101));
            var seconds = new OriginRuleTests().Download(_held, _ => line * percent / 100, line).Count;
            var isRight = percent switch { < 80 => seconds >= 3_570, > 81 => seconds <= 360, _ => true };
            Assert.True(isRight, $"seed {seed}: holders send {percent} % of {line} kB/s; asked for {seconds} s");
        }
    }
}
