using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Tests.Node.State.Store;

public sealed class LocalModelStoreTests : IDisposable
{
    private static readonly Hash256 _model = Hash256.Compute("model"u8);
    private static readonly LocalModelKey _here = new(_model, "/data/models/x"),
        _there = new(_model, "/home/me/weights");
    private static readonly Donation _donated = new(Guid.NewGuid(), "/data", 10, 1, 5, Returning: false);

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void List_ModelsInADonationAndInPlace_ComeBackAfterReopening()
    {
        var stamp = new FileInPlace("a/b.safetensors", 1L << 40, 1_700_000_000_123_456_789, ulong.MaxValue);
        using (var store = StoreFiles.Open(_folder))
        {
            store.Donations.Save(_donated);
            store.Models.Add(_here, _donated.Id, []);
            store.Models.Add(_there, null, [stamp]);
            store.Models.MarkSliceVerified(_here, 0);
            store.Models.MarkSliceVerified(_here, 9);
            store.Models.MarkSliceVerified(_there, 3);
        }

        using var again = StoreFiles.Open(_folder);
        var models = again.Models.List();
        Assert.Equal([_here, _there], models.Select(m => m.Key));
        Assert.Equal([false, true], models.Select(m => m.InPlace));
        Assert.Equal(_donated.Id, models[0].Donation);
        Assert.Equal(SliceSet.Create([0, 9]), models[0].Verified);
        Assert.Equal(SliceSet.Create([3]), models[1].Verified);
        Assert.Empty(models[0].Files);
        Assert.Equal(stamp, Assert.Single(models[1].Files));
        Assert.Equal(SliceSet.Create([0, 9]), again.Models.Find(_here)!.Verified);
        Assert.Equal(stamp, Assert.Single(again.Models.Find(_there)!.Files));
        Assert.Null(again.Models.Find(_here with { Folder = "/data/models" }));
    }

    [Fact]
    public void MarkSliceVerified_CrashRightAfter_IsKept()
    {
        using var store = StoreFiles.Open(_folder);
        store.Models.Add(_there, null, []);
        for (var slice = 0; slice < 20; slice++)
        {
            store.Models.MarkSliceVerified(_there, slice);
            if (slice % 3 == 2) store.Models.WithdrawSlice(_there, slice - 1);
            using var crashed = StoreFiles.CopyOf(_folder);
            using var after = StoreFiles.Open(crashed);
            Assert.Equal(store.Models.List()[0].Verified, after.Models.List()[0].Verified);
        }
    }

    [Fact]
    public void Withdraw_Slices_ForgetsExactlyThose()
    {
        using var store = StoreFiles.Open(_folder);
        store.Models.Add(_here, null, []);
        store.Models.Add(_there, null, []);
        foreach (var key in new[] { _here, _there })
            for (var slice = 0; slice < 3; slice++)
                store.Models.MarkSliceVerified(key, slice);
        store.Models.WithdrawSlice(_here, 1);
        store.Models.WithdrawSlice(_here, 77);
        Assert.Equal([SliceSet.Create([0, 2]), SliceSet.Create([0, 1, 2])], store.Models.List().Select(m => m.Verified));
    }

    [Fact]
    public void Add_ModelThatIsThere_KeepsSlicesAndReplacesStamps()
    {
        using var store = StoreFiles.Open(_folder);
        store.Models.Add(_there, null, [new FileInPlace("old", 1, 1, 1)]);
        store.Models.MarkSliceVerified(_there, 4);
        store.Models.Add(_there, null, [new FileInPlace("new", 2, 2, 2)]);
        var model = Assert.Single(store.Models.List());
        Assert.Equal(SliceSet.Create([4]), model.Verified);
        Assert.Equal(["new"], model.Files.Select(f => f.Path));
        store.Models.SaveFiles(_there, []);
        Assert.Empty(store.Models.List()[0].Files);
    }

    [Fact]
    public void Remove_Model_TakesAllThatIsKnownOfItAndNoOther()
    {
        using var store = StoreFiles.Open(_folder);
        store.Models.Add(_here, null, [new FileInPlace("f", 1, 1, 1)]);
        store.Models.Add(_there, null, []);
        store.Models.MarkSliceVerified(_here, 0);
        store.Models.Remove(_here);
        store.Models.Add(_here, null, []);
        var here = store.Models.List()[0];
        Assert.True(here.Verified.IsEmpty);
        Assert.Empty(here.Files);
        Assert.Equal(2, store.Models.List().Count);
    }

    [Fact]
    public void Change_UnknownModel_IsABug()
    {
        using var store = StoreFiles.Open(_folder);
        Assert.Throws<InvalidOperationException>(() => store.Models.MarkSliceVerified(_here, 0));
        Assert.Throws<InvalidOperationException>(() => store.Models.SaveFiles(_here, []));
    }

    [Fact]
    public void DeleteDonation_WhileAModelLiesInIt_IsRefused()
    {
        using var store = StoreFiles.Open(_folder);
        store.Donations.Save(_donated);
        store.Models.Add(_here, _donated.Id, []);
        Assert.False(store.Donations.Delete(_donated.Id));
        Assert.Equal([_donated], store.Donations.List());
        store.Models.Remove(_here);
        Assert.True(store.Donations.Delete(_donated.Id));
        Assert.Empty(store.Donations.List());
    }
}
