using System.Collections.Immutable;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Tests.Node.State.Store;

public sealed class SliceValueStoreTests
{
    [Fact]
    public void LatestValues_SurviveReopening_AndEmptySetsAreDeleted()
    {
        using var folder = new TempFolder();
        var (kept, cleared) = (Hash256.Compute("kept"u8), Hash256.Compute("cleared"u8));
        var timers = ImmutableSortedDictionary<int, long>.Empty.Add(0, 7).Add(70_000, 1L << 40);
        using (var store = StoreFiles.Open(folder))
        {
            Assert.Empty(store.SurplusTimers.List());
            store.SurplusTimers.Save([(kept, timers.Remove(0)), (cleared, timers), (kept, timers)]);
            store.SurplusTimers.Save([(cleared, timers.Clear())]);
        }

        using var reopened = StoreFiles.Open(folder);

        var found = Assert.Single(reopened.SurplusTimers.List());
        Assert.Equal(kept, found.Key);
        Assert.Equal(timers, found.Value);
    }
}
