using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Audits;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Tests.Node.Storage.Scrub;

public sealed class ScrubScheduleTests
{
    private const long Second = 1000, Hour = 3600 * Second, Day = 24 * Hour, Giga = 1_000_000_000;
    private const long Start = 1_800_000_000_000;
    private static readonly long _period = TimingProfile.Real.ScrubMs;
    private static readonly NodeId _node = NodeId.FromPublicKey("self"u8);

    [Theory]
    [InlineData("a small donation, filled at once", 100, 2, 150, 0)]
    [InlineData("4 TB, filled at once", 500, 8, 150, 0)]
    [InlineData("4 TB, filled over two months", 500, 8, 150, 60)]
    [InlineData("4 TB on a slow disk", 500, 8, 15, 0)]
    [InlineData("20 TB, filled at once", 19_000, 1, 150, 0)]
    public void Schedule_OverAYear_ReadsEveryByteEvery25To35Days_AtMost20PercentBusy(
        string scenario, int slices, long sliceGiga, long diskMegabytes, long filledOverDays)
    {
        var volume = new VirtualVolume(
            _node, Start, slices, sliceGiga * Giga, diskMegabytes * 1_000_000, filledOverDays * Day);
        volume.Run(365 * Day);
        Assert.All(
            volume.Gaps, gap => Assert.True(gap is >= 25 * Day and <= 35 * Day, $"{scenario}: {gap / Day} days"));
        Assert.All(volume.FirstGaps, gap => Assert.True(gap <= 35 * Day, $"{scenario}: first after {gap / Day} days"));
        Assert.True(volume.Gaps.Count >= slices * 9, $"{scenario}: {volume.Gaps.Count} reads");
        Assert.All(volume.Runs, run => Assert.Equal(run.FromMs, GetRoundStartMs(run.FromMs)));
        Assert.True(volume.MaxDuty <= 0.2001, $"{scenario}: at worst {volume.MaxDuty:0.000} of the time");
    }

    [Theory]
    [InlineData(3_800, 20, 23)]
    [InlineData(19_000, 12, 23)]
    public void Schedule_SwitchedOffAtEveryDailyRun_ReadsEveryByteEvery25To35Days(int slices, int from, int until)
    {
        var volume = new VirtualVolume(_node, Start, slices, Giga, 150_000_000)
        {
            IsOn = ms => (ms - GetRoundStartMs(ms)) / Hour is var hour && hour >= from && hour < until,
        };
        volume.Run(200 * Day);
        Assert.True(volume.Gaps.Count >= slices * 5, $"{volume.Gaps.Count} reads");
        Assert.InRange(volume.Gaps.Min(), 25 * Day, 35 * Day);
        Assert.InRange(volume.Gaps.Concat(volume.FirstGaps).Max(), 25 * Day, 35 * Day);
    }

    [Theory]
    [InlineData(200, 4)]
    [InlineData(19_000, 1)]
    public void Schedule_AfterAMonthOffline_CatchesUp_AtMost20PercentBusy(int slices, long sliceGiga)
    {
        var volume = new VirtualVolume(_node, Start, slices, sliceGiga * Giga, 150_000_000);
        volume.Run(60 * Day);
        volume.GoOffline(30 * Day);
        volume.Run(10 * Day);
        Assert.True(volume.OldestMs <= 35 * Day, $"the oldest was read {volume.OldestMs / Day} days ago");
        Assert.True(volume.MaxDuty <= 0.2001, $"at worst {volume.MaxDuty:0.000} of the time");
        volume.Gaps.Clear();
        volume.Run(100 * Day);
        Assert.InRange(volume.Gaps.Max(), 25 * Day, 35 * Day);
    }

    [Fact]
    public void SuspectVolume_IsReadFourTimesAsOften()
    {
        var item = Item(1, Start, Start);
        var (normal, suspect) = (
            ScrubSchedule.GetDueMs(item, _period, Start, false), ScrubSchedule.GetDueMs(item, _period, Start, true));
        Assert.Equal((normal - Start) / 4, suspect - Start);
        Assert.Equal(Day, ScrubSchedule.GetSuspectPeriodMs(_period));
    }

    [Theory]
    [InlineData(1, 4_000_000)]
    [InlineData(2_160, 4_000_000)]
    [InlineData(4_320, 8_000_000)]
    public void GetSuspectRate_CoversVolumeInAQuarterOf25Days_AtLeastFourMegabytesPerSecond(long giga, long rate) =>
        Assert.Equal(rate, ScrubSchedule.GetSuspectRate(giga * Giga, _period));

    [Theory]
    [InlineData(1_000_000, 5, 995)]
    [InlineData(1_000_000, 100, 900)]
    [InlineData(1_000_000, 300, 1200)]
    public void GetPauseMs_IsFourTimesReadTime_OrLongerToMeetRate(long bytes, long busyMs, long pauseMs) =>
        Assert.Equal(pauseMs, ScrubSchedule.GetPauseMs(bytes, busyMs, 1_000_000));

    [Fact]
    public void GetDueMsIfReady_OnlyRoutineSlices_WaitForTheDailyRun()
    {
        var item = Item(1, Start, Start);
        var (due, early) = (
            ScrubSchedule.GetDueMs(item, _period, Start, false), ScrubSchedule.GetDueMs(item, _period, Start, true));
        Assert.Null(ScrubSchedule.GetDueMsIfReady(item, _period, due - 1, due + Hour, suspect: false));
        Assert.Equal(due, ScrubSchedule.GetDueMsIfReady(item, _period, due, due + Hour, suspect: false));
        Assert.Equal(early, ScrubSchedule.GetDueMsIfReady(item, _period, early - 1, early, suspect: true));
        Assert.Equal(0, ScrubSchedule.GetDueMsIfReady(Item(2, Start, 0), _period, Start - Hour, Start, false));
        Assert.False(ScrubSchedule.IsLate(0, _period, Start));
    }

    [Fact]
    public void GetDueMs_AfterClockWasSetBack_IsNow()
    {
        var due = ScrubSchedule.GetDueMs(Item(1, Start, Start + 400 * Day), _period, Start, suspect: false);
        Assert.Equal(Start, due);
        Assert.Equal(Start, ScrubSchedule.GetDueMs(Item(1, Start + 400 * Day, null), _period, Start, suspect: false));
    }

    [Fact]
    public void GetDueMs_FetchedWithClockAhead_CountsFromLastRead()
    {
        var due = ScrubSchedule.GetDueMs(Item(1, Start + 400 * Day, Start), _period, Start + 20 * Day, suspect: false);
        Assert.InRange(due, Start + 25 * Day, Start + 35 * Day);
    }

    private static SliceToScrub Item(int slice, long verifiedMs, long? readMs) =>
        new(new LocalModelKey(Hash256.Compute("model"u8), "/d"), slice, 4 * Giga, verifiedMs, readMs);

    private static long GetRoundStartMs(long unixMs) =>
        AuditTimeWindows.GetRoundStartMs(_node, unixMs, TimingProfile.Real);
}
