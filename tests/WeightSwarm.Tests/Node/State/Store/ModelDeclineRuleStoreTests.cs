using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Tests.Node.State.Store;

public sealed class ModelDeclineRuleStoreTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Rules_SurviveRestart_WithTheirNumbers()
    {
        ModelDeclineRule[] rules =
        [
            new() { Licence = "CC-BY-NC-*", Reason = "a; 'b'" }, new() { LargerThan = 1L << 60 },
            new() { Name = "acme/*", Hazard = "contains-code" },
        ];
        using (var store = StoreFiles.Open(_folder))
        {
            Assert.Equal([1, 2, 3], rules.Select((rule, n) => store.Declines.Add(rule, n)).ToList());
            Assert.True(store.Declines.Remove(2));
            Assert.False(store.Declines.Remove(2));
        }
        using var reopened = StoreFiles.Open(_folder);
        Assert.Equal(
            [new StoredModelDeclineRule(1, rules[0], 0), new StoredModelDeclineRule(3, rules[2], 2)],
            reopened.Declines.Load());
        Assert.Equal(4, reopened.Declines.Add(rules[1], 5));
    }
}
