using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Tests.Node.State.Store;

public sealed class LocalModelFolderStoreTests : IDisposable
{
    private static readonly Hash256 _model = Hash256.Compute("model"u8);
    private static readonly LocalModelKey _inDonation = new(_model, "/data/models/x"),
        _inPlace = new(_model, "/home/me/weights");
    private static readonly Donation _donation = new(Guid.NewGuid(), "/data", 10, 1, 5, Returning: false);

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void List_ModelsInADonationAndInPlace_ComeBackAfterReopening()
    {
        var stamp = new UserFileFingerprint("a/b.safetensors", 1L << 40, 1_700_000_000_123_456_789, ulong.MaxValue);
        using (var store = StoreFiles.Open(_folder))
        {
            store.Donations.Save(_donation);
            store.Models.Add(_inDonation, _donation.Id, []);
            store.Models.Add(_inPlace, null, [stamp]);
            store.Models.MarkSliceVerified(_inDonation, 0);
            store.Models.MarkSliceVerified(_inDonation, 9);
            store.Models.MarkSliceVerified(_inPlace, 3);
        }

        using var reopened = StoreFiles.Open(_folder);
        var models = reopened.Models.List();
        Assert.Equal([_inDonation, _inPlace], models.Select(m => m.Key));
        Assert.Equal([false, true], models.Select(m => m.InPlace));
        Assert.Equal(_donation.Id, models[0].Donation);
        Assert.Equal(SliceSet.Create([0, 9]), models[0].Verified);
        Assert.Equal(SliceSet.Create([3]), models[1].Verified);
        Assert.Empty(models[0].Files);
        Assert.Equal(stamp, Assert.Single(models[1].Files));
        Assert.Equal(SliceSet.Create([0, 9]), reopened.Models.Find(_inDonation)!.Verified);
        Assert.Equal(stamp, Assert.Single(reopened.Models.Find(_inPlace)!.Files));
        Assert.Null(reopened.Models.Find(_inDonation with { Folder = "/data/models" }));
    }

    [Fact]
    public void MarkSliceVerified_CrashRightAfter_IsKept()
    {
        using var store = StoreFiles.Open(_folder);
        store.Models.Add(_inPlace, null, []);
        for (var slice = 0; slice < 20; slice++)
        {
            store.Models.MarkSliceVerified(_inPlace, slice);
            if (slice % 3 == 2) store.Models.WithdrawSlice(_inPlace, slice - 1);
            using var crashed = StoreFiles.SnapshotAsCrashed(_folder);
            using var after = StoreFiles.Open(crashed);
            Assert.Equal(store.Models.List()[0].Verified, after.Models.List()[0].Verified);
        }
    }

    [Fact]
    public void Withdraw_Slices_ForgetsExactlyThose()
    {
        using var store = StoreFiles.Open(_folder);
        store.Models.Add(_inDonation, null, []);
        store.Models.Add(_inPlace, null, []);
        foreach (var key in new[] { _inDonation, _inPlace })
            for (var slice = 0; slice < 3; slice++)
                store.Models.MarkSliceVerified(key, slice);
        store.Models.WithdrawSlice(_inDonation, 1);
        store.Models.WithdrawSlice(_inDonation, 77);
        Assert.Equal(
            [SliceSet.Create([0, 2]), SliceSet.Create([0, 1, 2])], store.Models.List().Select(m => m.Verified));
    }

    [Fact]
    public void Add_ExistingModel_KeepsSlicesAndReplacesStamps()
    {
        using var store = StoreFiles.Open(_folder);
        store.Models.Add(_inPlace, null, [new UserFileFingerprint("old", 1, 1, 1)]);
        store.Models.MarkSliceVerified(_inPlace, 4);
        store.Models.Add(_inPlace, null, [new UserFileFingerprint("new", 2, 2, 2)]);
        var model = Assert.Single(store.Models.List());
        Assert.Equal(SliceSet.Create([4]), model.Verified);
        Assert.Equal(["new"], model.Files.Select(f => f.Path));
        store.Models.SaveFiles(_inPlace, []);
        Assert.Empty(store.Models.List()[0].Files);
    }

    [Fact]
    public void Remove_DeletesOnlyThatModelsData()
    {
        using var store = StoreFiles.Open(_folder);
        store.Models.Add(_inDonation, null, [new UserFileFingerprint("f", 1, 1, 1)]);
        store.Models.Add(_inPlace, null, []);
        store.Models.MarkSliceVerified(_inDonation, 0);
        store.Models.Remove(_inDonation);
        store.Models.Add(_inDonation, null, []);
        var readded = store.Models.List()[0];
        Assert.True(readded.Verified.IsEmpty);
        Assert.Empty(readded.Files);
        Assert.Equal(2, store.Models.List().Count);
    }

    [Fact]
    public void Change_UnknownModel_Throws()
    {
        using var store = StoreFiles.Open(_folder);
        Assert.Throws<InvalidOperationException>(() => store.Models.MarkSliceVerified(_inDonation, 0));
        Assert.Throws<InvalidOperationException>(() => store.Models.SaveFiles(_inDonation, []));
    }

    [Fact]
    public void DeleteDonation_ForgetsItsModels_AndTheirPendingDeletion()
    {
        using var store = StoreFiles.Open(_folder);
        store.Donations.Save(_donation);
        store.Models.Add(_inDonation, _donation.Id, []);
        store.Models.MarkForDeletion(_inDonation.Model, DeletionOrder.Unshare);
        Assert.True(store.Donations.HasModels(_donation.Id));
        store.Donations.Delete(_donation.Id);
        Assert.Empty(store.Models.ListIds());
        Assert.Empty(store.Models.Flags.List(ModelFolderStateKey.Delete));
        Assert.Empty(store.Donations.List());
    }
}
