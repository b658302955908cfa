using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Tests.Node.State.Store;

public sealed class LimitAndDrillStoreTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Limits_SurviveRestartInOrder()
    {
        RateLimitRule[] rules =
        [
            new([WeeklyTimeWindow.Parse("mon-fri 08:00-18:00")!, WeeklyTimeWindow.Parse("sat")!], 1_000_000, null),
            new([WeeklyTimeWindow.Parse("22:00-06:00")!], 0, 0), new([], null, 5),
        ];
        using (var store = StoreFiles.Open(_folder))
        {
            store.Limits.Save([new RateLimitRule([], 1, 1)]);
            store.Limits.Save(rules);
        }
        using var reopened = StoreFiles.Open(_folder);
        Assert.Equal(
            rules.Select(r => (r.When, r.Up, r.Down)), reopened.Limits.Load().Select(r => (r.When, r.Up, r.Down)));
    }

    [Fact]
    public void Labels_SurviveRestart()
    {
        using (var store = StoreFiles.Open(_folder))
        {
            Assert.Equal(FailureDomainLabels.None, store.Values.Labels.Get());
            store.Values.Labels.Save(new FailureDomainLabels("one", "two", 1, "FR"));
            store.Values.Labels.Save(new FailureDomainLabels("acme", "", uint.MaxValue, "DE"));
        }
        using var reopened = StoreFiles.Open(_folder);
        Assert.Equal(new FailureDomainLabels("acme", "", uint.MaxValue, "DE"), reopened.Values.Labels.Get());
    }

    [Fact]
    public void Drills_KeepLastTwentyPerModel()
    {
        var (one, two) = (Hash256.Compute([1]), Hash256.Compute([2]));
        using var store = StoreFiles.Open(_folder);
        Assert.Empty(store.TestRestores.GetLatest());
        store.TestRestores.Add(new TestRestoreResult(two, 5, 6, 0, false, "incomplete"));
        for (var n = 0; n < 25; n++) store.TestRestores.Add(new TestRestoreResult(one, n, n, n, true, "ok"));
        Assert.Equal(
            Enumerable.Range(5, 20).Select(n => $"{n}"),
            StoreFiles.RunSql(
                StoreFiles.GetDatabasePath(_folder), "SELECT at_ms FROM restore_drill WHERE ok ORDER BY id"));
        Assert.Equal(
            new[] { (one, 24L, true), (two, 5L, false) }.OrderBy(d => d.Item1.ToString(), StringComparer.Ordinal),
            store.TestRestores.GetLatest().Select(d => (d.Model, d.AtMs, d.Ok)));
    }
}
