using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Tests.Node.Storage.Scrub;

public sealed class ScrubScheduleTests
{
    private const long Second = 1000, Hour = 3600 * Second, Day = 24 * Hour, Giga = 1_000_000_000;
    private const long Start = 1_800_000_000_000;
    private static readonly long _period = Timings.Real.ScrubMs;

    [Theory]
    [InlineData("a small donation, filled at once", 100, 2, 150, 0)]
    [InlineData("4 TB, filled at once", 500, 8, 150, 0)]
    [InlineData("4 TB, filled over two months", 500, 8, 150, 60)]
    [InlineData("4 TB on a slow disk", 500, 8, 15, 0)]
    public void Schedule_OverAYear_ReadsEveryByteEvery25To35Days_Within20PercentDuty(
        string scenario, int slices, long sliceGiga, long diskMegabytes, long filledOverDays)
    {
        var volume = new VirtualVolume(slices, sliceGiga * Giga, diskMegabytes * 1_000_000, filledOverDays * Day);
        volume.Run(365 * Day);
        Assert.All(
            volume.Gaps, gap => Assert.True(gap is >= 25 * Day and <= 35 * Day, $"{scenario}: {gap / Day} days"));
        Assert.All(volume.FirstGaps, gap => Assert.True(gap <= 35 * Day, $"{scenario}: first after {gap / Day} days"));
        Assert.True(volume.Gaps.Count >= slices * 9, $"{scenario}: {volume.Gaps.Count} reads");
        Assert.True(
            volume.BusyMs * 5 <= volume.ElapsedMs, $"{scenario}: busy {volume.BusyMs} of {volume.ElapsedMs} ms");
        Assert.True(volume.MaxDuty <= 0.2001, $"{scenario}: at worst {volume.MaxDuty:0.000} of the time");
    }

    [Fact]
    public void Schedule_AfterAMonthOffline_CatchesUp_Within20PercentDuty()
    {
        var volume = new VirtualVolume(200, 4 * Giga, 150_000_000, 0);
        volume.Run(60 * Day);
        volume.GoOffline(30 * Day);
        volume.Run(10 * Day);
        Assert.True(volume.OldestMs <= 35 * Day, $"the oldest was read {volume.OldestMs / Day} days ago");
        Assert.True(volume.MaxDuty <= 0.2001, $"at worst {volume.MaxDuty:0.000} of the time");
    }

    [Fact]
    public void SuspectVolume_IsReadFourTimesAsFastAndAsOften()
    {
        var item = Item(1, Start, Start);
        var (normal, suspect) = (
            ScrubSchedule.GetDueMs(item, _period, Start, false), ScrubSchedule.GetDueMs(item, _period, Start, true));
        Assert.Equal((normal - Start) / 4, suspect - Start);
        Assert.Equal(
            4 * ScrubSchedule.GetRate(4000 * Giga, _period, false), ScrubSchedule.GetRate(4000 * Giga, _period, true));
        Assert.Equal(Day, ScrubSchedule.GetSuspectPeriodMs(_period));
    }

    [Theory]
    [InlineData(1, 1_000_000)]
    [InlineData(2_160, 1_000_000)]
    [InlineData(4_320, 2_000_000)]
    public void GetRate_CoversVolumeIn25Days_AtLeastOneMegabytePerSecond(long giga, long rate) =>
        Assert.Equal(rate, ScrubSchedule.GetRate(giga * Giga, _period, accelerated: false));

    [Theory]
    [InlineData(1_000_000, 5, 995)]
    [InlineData(1_000_000, 100, 900)]
    [InlineData(1_000_000, 300, 1200)]
    public void GetPauseMs_IsFourTimesReadTime_OrLongerToMeetRate(long bytes, long busyMs, long pauseMs) =>
        Assert.Equal(pauseMs, ScrubSchedule.GetPauseMs(bytes, busyMs, 1_000_000));

    [Fact]
    public void FindFirstDue_PrioritisedSlice_IsDueImmediately()
    {
        var items = new[] { Item(1, Start, Start), Item(2, Start, 0), Item(3, Start, null) };
        Assert.Equal((items[1], 0L), ScrubSchedule.FindFirstDue(items, _period, Start, suspect: false));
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

    private static ScrubItem Item(int slice, long verifiedMs, long? readMs) =>
        new(new LocalModelKey(Hash256.Compute("model"u8), "/d"), slice, 4 * Giga, verifiedMs, readMs);

    /// <summary>A simulated disk on virtual time, scrubbed slice by slice according to the schedule.</summary>
    private sealed class VirtualVolume
    {
        private readonly List<ScrubItem> _items;
        private readonly long _bytesPerSecond;
        private long _now = Start;

        public VirtualVolume(int slices, long sliceBytes, long bytesPerSecond, long filledWithinMs)
        {
            _bytesPerSecond = bytesPerSecond;
            _items = [.. Enumerable.Range(0, slices).Select(
                n => Item(n, Start + filledWithinMs * n / slices, null) with { Bytes = sliceBytes })];
        }

        public List<long> Gaps { get; } = [];
        public List<long> FirstGaps { get; } = [];
        public long BusyMs { get; private set; }
        public long ElapsedMs => _now - Start;
        public double MaxDuty { get; private set; }
        public long OldestMs => _items.Max(item => _now - item.LastMs);

        public void GoOffline(long ms) => _now += ms;

        public void Run(long ms)
        {
            var end = _now + ms;
            while (_now < end)
            {
                var present = _items.Where(item => item.VerifiedMs <= _now);
                var first = ScrubSchedule.FindFirstDue(present, _period, _now, suspect: false);
                if (first is not var (item, due) || due > _now) _now = Math.Min(end, _now + Hour);
                else Read(item, due);
            }
        }

        private void Read(ScrubItem item, long due)
        {
            (item.ReadMs is null ? FirstGaps : Gaps).Add(_now - item.LastMs);
            _items[item.Slice] = item with { ReadMs = _now };
            var busy = item.Bytes * 1000 / _bytesPerSecond;
            var late = ScrubSchedule.IsLate(due, _period, _now);
            var rate = ScrubSchedule.GetRate(_items.Sum(i => i.Bytes), _period, late);
            var pauseMs = ScrubSchedule.GetPauseMs(item.Bytes, busy, rate);
            MaxDuty = Math.Max(MaxDuty, (double)busy / (busy + pauseMs));
            BusyMs += busy;
            _now += busy + pauseMs;
        }
    }
}
