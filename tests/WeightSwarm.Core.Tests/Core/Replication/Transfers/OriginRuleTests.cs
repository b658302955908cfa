using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Transfers;

namespace WeightSwarm.Tests.Core.Replication.Transfers;

public sealed class OriginRuleTests
{
    private static readonly MemberSupply _held =
        new(IsWanted: true, LacksHolder: false, IsScarce: false, HasVanished: false);

    private readonly OriginRule _rule = new();

    private bool AreSlow(long megabytes, int second) => ShouldAsk(_held, megabytes, second);

    private bool ShouldAsk(MemberSupply? members, long megabytes, int second) =>
        _rule.ShouldAsk(members, megabytes * 1_000_000, second * 1000L, TimingProfile.Real);

    /// <summary>Returns the first second in which the origin is asked, or -1.</summary>
    private int FindStart(MemberSupply? members, int megabytesPerSecond) => Enumerable.Range(0, 1000)
        .FirstOrDefault(second => ShouldAsk(members, megabytesPerSecond * second, second), -1);

    [Theory]
    [InlineData(false, false, false, 15)]
    [InlineData(false, true, false, 15)]
    [InlineData(true, true, false, 0)]
    [InlineData(false, false, true, -1)]
    [InlineData(false, true, true, 15)]
    [InlineData(true, true, true, 0)]
    public void SilentMembers_KeepTheirHeadStart_IfTheyHaveTheData(
        bool lacksHolder, bool isScarce, bool hasVanished, int second) =>
        Assert.Equal(second, FindStart(new(IsWanted: true, lacksHolder, isScarce, hasVanished), 0));

    [Fact]
    public void NothingWanted_NeedsNoOrigin() => Assert.Equal(-1, FindStart(_held with { IsWanted = false }, 0));

    [Theory]
    [InlineData(0, 3)]
    [InlineData(1, 15)]
    [InlineData(100, -1)]
    public void Outsiders_AreJudgedByWhatTheySend(int megabytesPerSecond, int second) =>
        Assert.Equal(second, FindStart(members: null, megabytesPerSecond));

    [Fact]
    public void OriginThatEndedASilence_IsKept()
    {
        var second = FindStart(members: null, 0);
        Assert.True(ShouldAsk(members: null, 10_000, second + 20));
    }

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
