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
        var page = HistoryPage.RenderPeriod(store, (6, 9), unit, count, time.GetUtcNow()).ToString();
        Assert.Contains("12 MB sent", page, StringComparison.Ordinal);
        Assert.Contains("6 of 9 now; the lowest count was 1.", page, StringComparison.Ordinal);
        Assert.Equal([2, 2], page.Split("class=\"line\" d=\"")[1..].Select(d => d.Split('"')[0].Count(c => c == 'M')));
    }
}
