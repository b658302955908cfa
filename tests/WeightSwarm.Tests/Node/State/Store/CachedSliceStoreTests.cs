using System.Collections.Immutable;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Tests.Node.State.Store;

public sealed class CachedSliceStoreTests
{
    [Fact]
    public void LatestReadTimes_SurviveReopening_AndEmptySetsAreDeleted()
    {
        using var folder = new TempFolder();
        var (kept, promoted) = (Hash256.Compute("kept"u8), Hash256.Compute("promoted"u8));
        var marks = ImmutableSortedDictionary<int, long>.Empty.Add(0, 7).Add(70_000, 1L << 40);
        using (var store = StoreFiles.Open(folder))
        {
            Assert.Empty(store.Cache.List());
            store.Cache.Save([new(kept, marks.Remove(0)), new(promoted, marks), new(kept, marks)]);
            store.Cache.Save([new CachedSliceLruOrder(promoted, marks.Clear())]);
            store.SurplusTimers.Save([(promoted, marks)]);
        }

        using var reopened = StoreFiles.Open(folder);

        var found = Assert.Single(reopened.Cache.List());
        Assert.Equal(kept, found.Model);
        Assert.Equal(marks, found.LastReads);
        Assert.Equal(promoted, Assert.Single(reopened.SurplusTimers.List()).Key);
    }
}
