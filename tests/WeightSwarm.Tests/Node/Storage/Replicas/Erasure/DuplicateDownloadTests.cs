using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Tests.Node.Storage.Scrub;

namespace WeightSwarm.Tests.Node.Storage.Replicas.Erasure;

/// <summary>The erasure gate drops a download only while a stored model holds the same data.</summary>
public sealed class DuplicateDownloadTests : IAsyncLifetime
{
    private static readonly string _sha256 = $"{Hash256.Compute(ScrubbedModel.Files[1].Content)}";

    private readonly FaultyReader _reader = new(new UncachedDiskReader());
    private readonly ReplicaRig _rig;

    public DuplicateDownloadTests() => _rig = new ReplicaRig(reader: _reader);

    private string Download => _rig.At("donation/models/org--model@main/files");

    private string DownloadedFile => Path.Combine(Download, "b");

    public async ValueTask InitializeAsync()
    {
        await _rig.HoldAsync(0, 1);
        ScrubbedModel.Write(Download);
    }

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task File_IsDropped_OnlyIfAStoredFileHasItsHash()
    {
        Assert.False(await DropAsync(DownloadedFile, $"{Hash256.Compute("another file"u8)}"));
        Assert.True(File.Exists(DownloadedFile));

        Assert.True(await DropAsync(DownloadedFile, _sha256));
        Assert.False(File.Exists(DownloadedFile));
    }

    [Fact]
    public async Task File_WhoseStoredCopyIsReleasedWhileItIsRead_IsKept()
    {
        _reader.Fault = (_, _) =>
        {
            _rig.Release(1);
            return null;
        };

        Assert.False(await DropAsync(DownloadedFile, _sha256));
        Assert.True(File.Exists(DownloadedFile));
    }

    [Fact]
    public async Task StoredCopy_OnAHungDisk_IsNotIntact()
    {
        var (stored, hang) = (_rig.Loaded, new TaskCompletionSource());
        _rig.Donation.Disk.ReportHang(hang.Task);

        var isIntact = await _rig.Get<ErasureEvidence>().IsIntactAsync(stored, SliceSet.All(2), CancellationToken.None);

        hang.SetResult();
        Assert.False(isIntact);
    }

    [Fact]
    public async Task File_ThatIsTheStoredCopyBehindALink_IsKept()
    {
        Directory.Delete(Download, recursive: true);
        Directory.CreateSymbolicLink(Download, _rig.GetFilePath(""));

        Assert.False(await DropAsync(DownloadedFile, _sha256));
        _rig.AssertIntact();
    }

    [Fact]
    public async Task Download_WhoseStoredModelIsUnloaded_IsKept()
    {
        var unloaded = new LocalReplica(_rig.Content, _rig.Loaded.Folders, _rig.Loaded.Slices);

        Assert.False(await _rig.Get<ErasureGate>()
            .DropDownloadAsync(unloaded, _rig.Donation, Download, CancellationToken.None));
        Assert.True(File.Exists(DownloadedFile));
    }

    private Task<bool> DropAsync(string path, string sha256) =>
        _rig.Get<ErasureGate>().DropDownloadedFileAsync(path, sha256, CancellationToken.None);
}
