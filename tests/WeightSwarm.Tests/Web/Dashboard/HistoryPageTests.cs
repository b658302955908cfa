using WeightSwarm.Node.State.Store;
using WeightSwarm.Tests.Node.State.Store;
using WeightSwarm.Web.Dashboard;

namespace WeightSwarm.Tests.Web.Dashboard;

public sealed class HistoryPageTests
{
    [Theory]
    [InlineData("hour", 24, 1)]
    [InlineData("day", 30, 24)]
    public void Charts_HaveAGap_WhereTheDaemonDidNotRun(string unit, int count, int hours)
    {
        using var folder = new TempFolder();
        var time = new ManualTime(1_800_000_000_000);
        foreach (var steps in new[] { 0, 40, 1, 5, 1 })
        {
            time.Advance(steps * hours * ReplicaCountHistoryStore.HourMs);
            using var running = NodeStore.Open(folder.Root, time);
            running.TrafficHistory.Add(up: 3_000_000, down: 0);
            running.TrafficHistory.Save();
            running.CopyHistory.Record([(ReplicaCountHistoryStore.AllModels, steps)], time.UnixMs);
        }

        using var store = NodeStore.Open(folder.Root, time);
        var page = HistoryPage.RenderPeriod(store, (6, 9), unit, count, time.GetUtcNow(), TimeZoneInfo.Utc)
            .ToString();
        Assert.Contains("12 MB sent", page, StringComparison.Ordinal);
        Assert.Contains("need 3 more copies in total", page, StringComparison.Ordinal);
        Assert.Contains("the sum is 6 now, and has ranged from 1 to 40.", page, StringComparison.Ordinal);
        Assert.Equal([2, 2], page.Split("class=\"line\" d=\"")[1..].Select(d => d.Split('"')[0].Count(c => c == 'M')));
    }

    [Theory]
    [InlineData("hour", 24)]
    [InlineData("day", 30)]
    public void Chart_ShowsADrop_WithinItsStep(string unit, int count)
    {
        using var folder = new TempFolder();
        var time = new ManualTime(1_800_000_000_000);
        using var store = NodeStore.Open(folder.Root, time);
        store.TrafficHistory.Add(up: 1, down: 0);
        store.TrafficHistory.Save();
        foreach (var copies in new[] { 0, 1, 0 })
        {
            time.Advance(60_000);
            store.CopyHistory.Record([(ReplicaCountHistoryStore.AllModels, copies)], time.UnixMs);
        }

        var page = $"{HistoryPage.RenderPeriod(store, (0, 1), unit, count, time.GetUtcNow(), TimeZoneInfo.Utc)}";

        Assert.Contains("the sum is 0 now, and has ranged from 0 to 1.", page, StringComparison.Ordinal);
        Assert.Matches(@"class=""line"" d=""M\S+ 100H\S+ 0H\S+ 100H1000""", page);
    }

    [Fact]
    public void Chart_SaysThatCopiesAreSummed_AndUsesTheOffsetOfEachTime()
    {
        using var folder = new TempFolder();
        // Berlin changes from UTC+1 to UTC+2 an hour later.
        var time = new ManualTime(new DateTimeOffset(2027, 3, 28, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds());
        using var store = NodeStore.Open(folder.Root, time);
        store.TrafficHistory.Add(up: 1, down: 0);
        store.TrafficHistory.Save();
        var berlin = TimeZoneInfo.FindSystemTimeZoneById("Europe/Berlin");

        var page = $"{HistoryPage.RenderPeriod(store, (8, 8), "hour", 24, time.GetUtcNow().AddHours(5), berlin)}";

        Assert.DoesNotContain("8 of 8", page, StringComparison.Ordinal);
        Assert.Contains("Every model has its target number of copies.", page, StringComparison.Ordinal);
        Assert.Contains("28 Mar 2027, 01:00", page, StringComparison.Ordinal);
    }
}
