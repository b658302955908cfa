using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Donated;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Tests.Node.Storage.Scrub;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Node.Storage.Replicas.Erasure;

public sealed class ErasureGateTests : IAsyncLifetime
{
    private readonly ReplicaRig _rig = new();

    public static TheoryData<ErasureReason> Reasons => new(Enum.GetValues<ErasureReason>());

    private string Download => _rig.At("donation/models/org--model@main/files");

    public async ValueTask InitializeAsync() => await _rig.HoldAsync(0, 1);

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Theory]
    [MemberData(nameof(Reasons))]
    public async Task ReasonWithoutEvidence_ErasesNeitherHeldNorTrashedSlices(ErasureReason reason)
    {
        _rig.Release(1);

        var erased = await _rig.Queue.InvokeAsync(stopping => _rig.Get<DonationCleaner>()
            .EraseAsync(_rig.Loaded, _rig.Loaded.Folders[0], SliceSet.All(2), reason, stopping));

        Assert.Empty(erased.Slices);
        _rig.AssertIntact();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task SecondDownload_IsDropped_OnlyIfTheStoredCopyIsIntact(bool hasRotted)
    {
        if (hasRotted)
            await using (var file = SharedFile.OpenWrite(_rig.GetFilePath("a")))
                file.WriteByte((byte)~ScrubbedModel.Files[0].Content[0]);
        var before = FileMetadata.Read(_rig.GetFilePath("a"))!.Inode;
        ScrubbedModel.Write(Download);

        await _rig.Get<DownloadedModelImporter>().ImportAsync(
            _rig.Content, _rig.Donation.Id, Download, SliceSet.All(_rig.Content.Entry.Slices), CancellationToken.None);

        _rig.AssertIntact();
        Assert.Equal(hasRotted, before != FileMetadata.Read(_rig.GetFilePath("a"))!.Inode);
        Assert.False(Directory.Exists(Download));
        Assert.Equal(["from this node: a verified duplicate stays here"], _rig.ListErasures());
    }

    [Fact]
    public async Task DownloadThatLostAFile_ReplacesNothing()
    {
        ScrubbedModel.Write(Download);
        File.Delete(Path.Combine(Download, "b"));

        await Assert.ThrowsAsync<IOException>(() =>
            _rig.Queue.IngestAsync(_rig.Content, _rig.Donation.Id, Download, SliceSet.All(_rig.Content.Entry.Slices)));

        await _rig.TickUntilAsync(() => _rig.GetSliceState(1).Held, "the stored copy to be served again");
        _rig.AssertIntact();
    }

    [Fact]
    public void ScratchFiles_RejectStoredModels()
    {
        var file = _rig.GetFilePath("a");
        Assert.Throws<IOException>(() => ScratchFiles.Delete(file));
        Assert.Throws<IOException>(() => ScratchFiles.Create(file));
        Assert.Throws<IOException>(() => ScratchFiles.Move(file, _rig.At("moved")));
        Assert.Throws<IOException>(() => ScratchFiles.DeleteFolder(_rig.Key.Folder));
        Assert.Throws<IOException>(() => ScratchFiles.DeleteFolder(_rig.At("donation/models")));
        Assert.Throws<IOException>(() => ScratchFiles.DeleteFolder(_rig.Donation.Path));
        _rig.AssertIntact();
    }

    [Fact]
    public async Task Reload_CreatesNothingOnADiskThatWasSwappedIn()
    {
        await _rig.Queue.InvokeAsync(async stopping =>
        {
            Directory.Move(_rig.Donation.Path, _rig.At("drawer"));
            Directory.CreateDirectory(_rig.Donation.Path);
            await _rig.Get<ModelTorrentManager>().ReloadAsync(_rig.Loaded, stopping);
            return true;
        });

        Assert.Empty(Directory.GetFileSystemEntries(_rig.Donation.Path));
    }
}
