using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Node.Networking.Torrents;

public sealed class MonthlyTrafficCounterTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly ManualTime _time = new(Parse("2027-03-15").ToUnixTimeMilliseconds());
    private readonly RelayStatistics _relay = new();
    private readonly NodeStore _store;

    public MonthlyTrafficCounterTests() => _store = NodeStore.Open(_folder.Root, _time);

    [Fact]
    public void WireTraffic_ReachesTheCap_AndItsModelDataCountsOnce()
    {
        var (counter, alarms) = (Start(), 0);
        counter.SetCliCap(1_000);
        counter.CapReached += () => alarms++;

        counter.Add(600);
        counter.AdvanceWireTo(650);
        counter.AdvanceWireTo(900);
        counter.AdvanceWireTo(800);
        counter.Add(200);
        Assert.Equal((900, 0), (counter.GetUsage().Bytes, alarms));

        counter.AdvanceWireTo(1_000);
        Assert.Equal((true, 1), (counter.GetUsage().IsCapReached, alarms));
    }

    [Fact]
    public void Month_RollsOver_AtLocalMidnight()
    {
        var time = new FakeTimeProvider(Parse("2027-03-31T14:59:59"));
        time.SetLocalTimeZone(TimeZoneInfo.CreateCustomTimeZone("east", TimeSpan.FromHours(9), "east", "east"));
        var counter = Start(time);
        var source = new MonthlyCapPauseCondition(counter);
        counter.SetCliCap(1_000);
        counter.Add(1_000);
        _relay.AddBytes(7);
        Assert.Equal(Parse("2027-03-31T15:00:00").ToUnixTimeMilliseconds(), source.Check()!.UntilMs);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Null(source.Check());
        Assert.Equal((0, 0), (counter.GetUsage().Bytes, counter.GetUsage().RelayedBytes));
    }

    [Theory]
    [InlineData(499, 499, false)]
    [InlineData(500, 500, true)]
    [InlineData(749, 0, false)]
    [InlineData(750, 0, true)]
    public void Outsiders_GetHalfOfTheCap_AndNoneOfItsLastQuarter(long total, long forOutsiders, bool isUsed)
    {
        var counter = Start();
        counter.SetCliCap(1_000);
        counter.Add(total);
        counter.AttributeToOutsiders(forOutsiders);
        counter.Save();

        Assert.Equal(isUsed, Start().GetUsage().IsOutsiderShareUsed);
        Assert.False(counter.GetUsage().IsCapReached);
    }

    [Theory]
    [InlineData("1970-01-02")]
    [InlineData("2027-02-15")]
    [InlineData("2027-04-15")]
    [InlineData("2099-06-15")]
    public void WrongClock_ThatIsCorrected_LosesNothing(string wrong)
    {
        var counter = Start();
        counter.Add(100);
        SetClock(wrong);
        counter.Add(20);
        counter.Save();
        SetClock("2027-03-16");
        counter = Start();
        Assert.Equal(120, counter.GetUsage().Bytes);
        SetClock("2027-03-20");
        counter.Add(1);
        SetClock("2027-04-15");
        Assert.Equal(0, counter.GetUsage().Bytes);
    }

    [Fact]
    public void Clock_ThatStartedYearsAhead_DoesNotProlongThePause()
    {
        SetClock("2099-06-15");
        var counter = Start();
        counter.Add(100);
        SetClock("2027-03-15");
        Assert.Equal(100, counter.GetUsage().Bytes);
        SetClock("2027-04-15");
        Assert.Equal(0, counter.GetUsage().Bytes);
    }

    [Fact]
    public void RelayedBytes_AreSaved_ButNotAddedToTheTotal()
    {
        var counter = Start();
        counter.Add(100);
        _relay.AddBytes(50);
        counter.Save();
        var usage = Start(relay: new RelayStatistics()).GetUsage();
        Assert.Equal((100, 50), (usage.Bytes, usage.RelayedBytes));
    }

    [Fact]
    public void Crash_LosesAtMostAHundredthOfTheCap()
    {
        var counter = Start();
        counter.SetCliCap(100_000);
        for (var total = 300; total < 6_000; total += 300)
        {
            counter.Add(300);
            counter.SaveIfDue();
            Assert.InRange(Start().GetUsage().Bytes, total - 1_000, total);
        }
    }

    [Fact]
    public void Crash_RightAfterTheCapIsReached_DoesNotEndThePause()
    {
        var counter = Start();
        counter.SetCliCap(100_000);
        counter.Add(99_999);
        counter.Save();
        counter.Add(1);
        counter.SaveIfDue();
        Assert.True(Start().GetUsage().IsCapReached);
    }

    [Fact]
    public void Crash_WithoutACap_LosesAtMostTenSecondsOfATransfer()
    {
        var counter = Start();
        counter.Add(1_000_000);
        _time.Advance(10_000);
        counter.SaveIfDue();
        Assert.Equal(1_000_000, Start().GetUsage().Bytes);
    }

    [Fact]
    public void WrongClock_ThatIsAheadForDays_LosesNothing()
    {
        var counter = Start();
        counter.Add(100);
        foreach (var wrong in new[] { "2027-06-10", "2027-06-15" })
        {
            SetClock(wrong);
            counter.Add(10);
        }
        SetClock("2027-03-20");
        Assert.Equal(120, counter.GetUsage().Bytes);
    }

    [Fact]
    public void Cap_IsSignalledOnce_AndItsRemedyExceedsTheTotal()
    {
        var (counter, signals) = (Start(), 0);
        counter.CapReached += () => signals++;
        counter.SetCliCap(1_000);
        foreach (var bytes in new[] { 999, 1, 749_000 }) counter.Add(bytes);
        Assert.Equal(1, signals);
        Assert.Contains(
            "`weightswarm limits set --monthly 1.5MB`", new MonthlyCapPauseCondition(counter).Check()!.Remedy,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, 5, 0)]
    [InlineData(1_000_000_000_000, 0, 0)]
    [InlineData(1_000_000_000_000, 999_600_000_000, 100_000_000)]
    [InlineData(1_000_000_000_000, 999_999_999_999, 2_000_000)]
    public void Rate_IsLimited_OnlyNearTheCap(long cap, long bytes, int rate) =>
        Assert.Equal(rate, new MonthlyUsage(bytes, 0, cap, default).MaxRate);

    public void Dispose()
    {
        _store.Dispose();
        _folder.Dispose();
    }

    private static DateTimeOffset Parse(string utc) => DateTimeOffset.Parse(
        utc, System.Globalization.CultureInfo.InvariantCulture, System.Globalization.DateTimeStyles.AssumeUniversal);

    private void SetClock(string utc) => _time.UnixMs = Parse(utc).ToUnixTimeMilliseconds();

    private MonthlyTrafficCounter Start(TimeProvider? time = null, RelayStatistics? relay = null)
    {
        var clock = new Clock(time ?? _time);
        var settings = new LiveSettings(
            NodeSettings.Read(DaemonConfigSources.Empty), clock, NullLogger<LiveSettings>.Instance);
        return new MonthlyTrafficCounter(_store, settings, relay ?? _relay, clock);
    }
}
