using System.Globalization;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Tests.Node.Networking.Torrents;

public class RateLimitScheduleTests
{
    private static readonly TimeZoneInfo _berlin = TimeZoneInfo.FindSystemTimeZoneById("Europe/Berlin");

    [Fact]
    public void Evaluate_WithoutRules_IsAlwaysUnlimited() => Assert.Equal(
        new EffectiveRateLimits(default, "", null),
        new RateLimitSchedule([]).Evaluate(Utc("2026-11-21T12:00"), _berlin));

    [Fact]
    public void Evaluate_DefaultRuleOnly_NeverChanges() => Assert.Equal(
        new EffectiveRateLimits(new RateLimits(5, 0), "", null),
        Schedule(Rule(5, null)).Evaluate(Utc("2026-11-21T12:00"), _berlin));

    [Theory]
    // 2026-11-20 is a Friday; Berlin is an hour ahead.
    [InlineData("2026-11-20T06:59:30", 9, "2026-11-20T07:00")]
    [InlineData("2026-11-20T07:00", 1, "2026-11-20T17:00")]
    [InlineData("2026-11-20T17:00", 9, "2026-11-23T07:00")]
    [InlineData("2026-11-22T12:00", 9, "2026-11-23T07:00")]
    public void Evaluate_ReturnsCurrentLimitsAndNextChange(string now, int up, string next)
    {
        var decision = Schedule(Rule(9, 9), Rule(1, null, "mon-fri 08:00-18:00")).Evaluate(Utc(now), _berlin);
        Assert.Equal((new RateLimits(up, 9), Utc(next)), (decision.Limits, decision.NextChange));
    }

    [Theory]
    // In Berlin, 02:00 to 03:00 is skipped on 29 March 2026 and occurs twice on 25 October.
    [InlineData("02:30-05:00", "2026-03-28T23:00", "2026-03-29T01:00")]
    [InlineData("01:00-02:30", "2026-03-29T00:30", "2026-03-29T01:00")]
    [InlineData("02:15-02:45", "2026-03-28T12:00", "2026-03-30T00:15")]
    [InlineData("08:00-18:00", "2026-03-28T20:00", "2026-03-29T06:00")]
    [InlineData("08:00-18:00", "2026-10-24T20:00", "2026-10-25T07:00")]
    [InlineData("01:00-02:30", "2026-10-25T00:00", "2026-10-25T00:30")]
    [InlineData("01:00-02:30", "2026-10-25T00:31", "2026-10-25T01:00")]
    [InlineData("01:00-02:30", "2026-10-25T01:00", "2026-10-25T01:30")]
    public void Evaluate_AcrossDaylightSavingChange_FollowsLocalTime(string window, string now, string next) =>
        Assert.Equal(Utc(next), Schedule(Rule(7, 7, window)).Evaluate(Utc(now), _berlin).NextChange);

    [Fact]
    public void Evaluate_OverlappingRules_FirstRateWinsPerDirection()
    {
        var schedule = Schedule(Rule(3, 3), Rule(1, null, "mon-fri 08:00-18:00"), Rule(2, 2, "fri"));
        Assert.Equal(
            (new RateLimits(1, 2), "mon-fri 08:00-18:00"),
            schedule.Evaluate(Utc("2026-11-20T12:00"), _berlin) is var d ? (d.Limits, d.When) : default);
    }

    [Fact]
    public void Evaluate_ZeroRate_OverridesDefaultWithUnlimited() => Assert.Equal(
        new RateLimits(0, 3),
        Schedule(Rule(3, 3), Rule(0, null, "sat,sun")).Evaluate(Utc("2026-11-21T12:00"), _berlin).Limits);

    [Fact]
    public void Evaluate_RuleEqualToDefault_HasNoNextChange() => Assert.Null(
        Schedule(Rule(3, 3), Rule(3, 3, "fri")).Evaluate(Utc("2026-11-20T12:00"), _berlin).NextChange);

    [Fact]
    public void With_SameWindows_UpdatesRuleInPlace()
    {
        var schedule = Schedule(Rule(3, 3), Rule(1, 1, "fri"), Rule(2, 2, "sat")).With(Rule(null, 0, "fri"));
        Assert.Equal(["fri", "sat", ""], schedule.Rules.Select(r => r.When));
        Assert.Equal((1, 0), (schedule.Rules[0].Up, schedule.Rules[0].Down));
    }

    [Fact]
    public void Evaluate_SixtyConsecutiveChanges_OccurWhenPredicted()
    {
        var schedule = Schedule(
            Rule(9, 9), Rule(1, 2, "mon-fri 08:00-18:00", "sat 22:00-02:30"), Rule(3, 3, "02:10-02:50"));
        var now = Utc("2026-01-01T00:00");
        for (var changes = 0; changes < 60; changes++)
        {
            var decision = schedule.Evaluate(now, _berlin);
            var next = decision.NextChange!.Value;
            Assert.NotEqual(decision.Limits, schedule.Evaluate(next, _berlin).Limits);
            var last = next.AddMinutes(-1) < now ? now : next.AddMinutes(-1);
            Assert.Equal(decision.Limits, schedule.Evaluate(last, _berlin).Limits);
            now = next;
        }
    }

    private static RateLimitSchedule Schedule(params RateLimitRule[] rules) => new(rules);

    private static RateLimitRule Rule(int? up, int? down, params string[] windows) =>
        new([.. windows.Select(w => WeeklyTimeWindow.Parse(w)!)], up, down);

    private static DateTimeOffset Utc(string text) => DateTimeOffset.Parse(
        text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal);
}
