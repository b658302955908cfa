using System.Collections.Immutable;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Tests.Node.Storage.Scrub;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Node.Storage.Replicas;

/// <summary>Local replicas follow the stored entries and the current network.</summary>
public sealed class ReplicaReconcilerTests : IAsyncDisposable
{
    private readonly ReplicaRig _rig = new();

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task StoredEntry_LoadsTheModel_ButSharesItOnlyOnceListed()
    {
        await _rig.RecordAsync(0, 1);
        await _rig.SetListingAsync(ListingState.Local);
        Assert.Empty(_rig.Get<IStoredModelSource>().List());

        _rig.Store.Entries.Save(_rig.Content.Entry);
        await _rig.TickAsync();
        Assert.Equal(2, Assert.Single(_rig.Get<IStoredModelSource>().List()).Held.Count);
        Assert.All(await _rig.GetStepsAsync(), step => Assert.Equal("core: dropped", step));
        Assert.Equal((false, false), _rig.GetSliceState(0));

        await _rig.SetListingAsync(ListingState.Proposed);
        await _rig.WaitForStepAsync("core: held [0 1]");
        Assert.Equal((true, false), _rig.GetSliceState(0));
    }

    [Fact]
    public async Task StoredEntry_SharesItsMemoryWithTheCatalogue()
    {
        await _rig.RecordAsync(0, 1);
        // An entry that was read from the database has arrays of its own.
        var leaves = ImmutableArray.Create(_rig.Content.Entry.SliceLeaves.AsSpan());
        _rig.Store.Entries.Save(_rig.Content.Entry with { SliceLeaves = leaves });

        await _rig.SetListingAsync(ListingState.Proposed);

        await _rig.WaitForStepAsync("core: held [0 1]");
        Assert.Same(_rig.Content.Entry, _rig.Store.Entries.Get(_rig.Content.Entry.ModelId));
    }

    [Fact]
    public async Task Withdrawal_StopsSeeding_OnlyIfByFounder()
    {
        await _rig.HoldAsync(0, 1);
        await _rig.SetListingAsync(ListingState.WithdrawnByCurator);
        Assert.DoesNotContain("engine: Remove", await _rig.GetStepsAsync());

        await _rig.SetListingAsync(ListingState.WithdrawnByFounder);
        await _rig.TickAsync();
        await _rig.GetStepsAsync();
        _rig.AssertOrder("core: dropped", "engine: Remove");
        Assert.Equal(("", null, 2), (_rig.Loaded.Key, _rig.Loaded.V1Key, _rig.Loaded.Held.Count));
    }

    [Fact]
    public async Task NewNameAndTorrentHash_AreFollowed_WithoutInterruptingSeeding()
    {
        await _rig.HoldAsync(0, 1);
        byte[] torrent = [.. "d7:comment1:x"u8, .. _rig.Content.Metainfo.ToEngineBytes().AsSpan(1)];
        var entry = _rig.Content.Entry with
        {
            Model = "other/name",
            MetainfoHash = Hash256.Compute(torrent),
            MetainfoBytes = torrent.Length,
        };
        await _rig.SetListingAsync(ListingState.Catalogued, entry);
        var stored = _rig.Store.Entries.Get(entry.ModelId)!;
        Assert.Equal(("other/name", _rig.Content.Entry.MetainfoHash), (stored.Model, stored.MetainfoHash));

        _rig.Store.Content.Put(torrent);
        await _rig.TickAsync();
        Assert.Equal(entry.MetainfoHash, _rig.Store.Entries.Get(entry.ModelId)!.MetainfoHash);
        Assert.DoesNotContain("core: dropped", await _rig.GetStepsAsync());
    }

    [Theory]
    [InlineData(1, "4 5 6 7")]
    [InlineData(3, "2")]
    [InlineData(8, "")]
    public async Task OtherSliceSize_HoldsOnlyCoveredSlices_AndLosesNothing(int piecesPerSlice, string held)
    {
        await _rig.RecordAsync(1);
        await using (var file = SharedFile.OpenWrite(_rig.GetFilePath("a")))
            file.Write(new byte[4 * ScrubbedModel.Piece]);
        await _rig.ResumeAsync();

        await _rig.SetListingAsync(ListingState.Catalogued, Reslice(piecesPerSlice));
        await _rig.TickUntilAsync(() => !_rig.Loaded.Folders[0].Scan.IsPending, "the scan");
        await _rig.GetStepsAsync();
        _rig.AssertOrder("core: held [1]", "core: dropped", $"core: held [{held}]");
        // Unsharing immediately deletes a folder that has no slices; a new entry must not make this one appear empty.
        await _rig.Queue.UnshareAsync(_rig.Key.Model, deleteFiles: false);

        await _rig.SetListingAsync(ListingState.Catalogued);
        await _rig.WaitUntilAsync(() => _rig.GetSliceState(1).Held, "the original slice");
        Assert.Equal([1], _rig.Store.Models.Find(_rig.Key)!.Verified.Slices);
    }

    [Fact]
    public async Task SavedEntry_WithOtherSliceSize_DoesNotRenumberALoadedModel()
    {
        await _rig.HoldAsync(1);
        _rig.Store.Entries.Save(Reslice(1));
        Assert.Equal([1], _rig.Store.Models.Find(_rig.Key)!.Verified.Slices);
        Assert.Equal(4, _rig.Store.Entries.Get(_rig.Key.Model)!.PiecesPerSlice);
    }

    [Fact]
    public void PerSliceFiles_KeepTheirLayout_UnderAnotherSliceSize()
    {
        Directory.CreateDirectory(_rig.Key.Folder);
        ModelDiskLayout.SaveSliceSize(_rig.Key.Folder, 4);
        ModelDiskLayout.SaveSliceSize(_rig.Key.Folder, 2);
        var files = ModelDiskLayout.Open(_rig.Content with { Entry = Reslice(1) }, perSlice: true, _rig.Key.Folder);
        Assert.Equal<StoredModelFile>(ModelDiskLayout.Create(_rig.Content, perSlice: true).All, files.All);
    }

    [Fact]
    public async Task ReplacingTheNetwork_DropsItsReleases_AndReportsHoldingsAgain_EvenAfterAFailure()
    {
        await _rig.HoldAsync(0, 1);
        await Assert.ThrowsAsync<TimeoutException>(() => _rig.Queue.ReplaceNetworkAsync(() =>
        {
            _rig.Release(0);
            throw new TimeoutException();
        }));
        await _rig.TickAsync();
        await _rig.WaitForStepAsync("core: held [0 1]", times: 2);
        Assert.Equal((true, false), _rig.GetSliceState(0));
    }

    [Fact]
    public async Task InterruptedScan_ResumesWithoutANetwork_AndAdoptsOnlyIntactSlices()
    {
        await _rig.RecordAsync();
        File.Delete(_rig.GetFilePath("b"));
        _rig.Store.Models.Flags.Set(_rig.Key, ModelFolderStateKey.Scan);
        _rig.Store.Entries.Save(_rig.Content.Entry);
        await _rig.SetListingAsync(ListingState.Local);
        await _rig.WaitUntilAsync(() => !_rig.Loaded.Held.IsEmpty, "the scan");
        await _rig.TickAsync();
        Assert.Equal([0], _rig.Store.Models.Find(_rig.Key)!.Verified.Slices);
        Assert.Empty(_rig.Store.Models.Flags.List(ModelFolderStateKey.Scan));
        Assert.DoesNotContain("core: verified 0", await _rig.GetStepsAsync());
    }

    private CatalogueEntry Reslice(int piecesPerSlice)
    {
        var layout = SliceLayout.Compute(_rig.Content.Metainfo, piecesPerSlice * ScrubbedModel.Piece);
        Assert.Equal(piecesPerSlice, layout.PiecesPerSlice);
        return _rig.Content.Entry with { PiecesPerSlice = piecesPerSlice, SliceLeaves = layout.SliceLeaves };
    }
}
