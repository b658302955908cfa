using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Tests.Node.State.Store;

public sealed class SliceTrashStoreTests : IDisposable
{
    private static readonly LocalModelKey _key = new(Hash256.Compute("model"u8), "/donation/models/m");

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    private NodeStore Open() => StoreFiles.Open(_folder);

    private NodeStore OpenWithSlices(params int[] slices)
    {
        var store = Open();
        store.Models.Add(_key, donation: null, []);
        foreach (var slice in slices) store.Models.MarkSliceVerified(_key, slice);
        return store;
    }

    [Fact]
    public void Put_VerifiedSlice_MovesItAndRecordsReason()
    {
        using (var store = OpenWithSlices(1, 2))
            Assert.True(store.Trash.Put(_key, 2, ReleaseReason.Shrink, copiesLeft: 4, unproven: true));
        using var reopened = Open();
        Assert.Equal(SliceSet.Create([1]), Assert.Single(reopened.Models.List()).Verified);
        Assert.Equal(SliceSet.Create([2]), reopened.Trash.GetRestorable(_key));
        var item = Assert.Single(reopened.Trash.List());
        Assert.Equal((ReleaseReason.Shrink, 4, true, false),
            (item.Reason, item.CopiesLeft, item.Unproven, item.Emptying));
    }

    [Fact]
    public void Put_UnverifiedSlice_DoesNothing()
    {
        using var store = OpenWithSlices(1);
        Assert.False(store.Trash.Put(_key, 2, ReleaseReason.Drain, 2, unproven: false));
        Assert.Empty(store.Trash.List());
    }

    [Fact]
    public void Restore_IntactSlice_IsVerifiedAgain()
    {
        using var store = OpenWithSlices(1);
        store.Trash.Put(_key, 1, ReleaseReason.Trim, 5, unproven: false);
        Assert.True(store.Trash.Restore(_key, 1));
        Assert.Equal(SliceSet.Create([1]), Assert.Single(store.Models.List()).Verified);
        Assert.False(store.Trash.Restore(_key, 1));
    }

    [Fact]
    public void Restore_SliceBeingEmptied_Fails_AndItStaysListedUntilEmptied()
    {
        using var store = OpenWithSlices(1, 2);
        store.Trash.Put(_key, 1, ReleaseReason.Trim, 5, unproven: false);
        store.Trash.MarkEmptying(_key, [1]);
        Assert.False(store.Trash.Restore(_key, 1));
        Assert.True(store.Trash.GetRestorable(_key).IsEmpty);
        Assert.True(Assert.Single(store.Trash.List()).Emptying);
        store.Trash.RemoveEmptied(_key, [1]);
        Assert.Empty(store.Trash.List());
    }

    [Fact]
    public void RemoveEmptied_IntactSlice_StaysInTrash()
    {
        using var store = OpenWithSlices(1);
        store.Trash.Put(_key, 1, ReleaseReason.Trim, 5, unproven: false);
        store.Trash.RemoveEmptied(_key, [1]);
        Assert.Equal(SliceSet.Create([1]), store.Trash.GetRestorable(_key));
    }

    [Fact]
    public void DrainState_SurvivesRestarts()
    {
        using (var store = Open()) store.Values.Drain.Save(new NodeDrainRequest(5, 9));
        using (var store = Open())
        {
            Assert.Equal(new NodeDrainRequest(5, 9), store.Values.Drain.Get());
            store.Values.Drain.Save(new NodeDrainRequest(5, null));
            Assert.Equal(new NodeDrainRequest(5, null), store.Values.Drain.Get());
            store.Values.Drain.Save(null);
        }
        using var last = Open();
        Assert.Null(last.Values.Drain.Get());
    }
}
