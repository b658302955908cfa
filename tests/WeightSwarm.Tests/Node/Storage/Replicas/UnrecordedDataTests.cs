using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Inventory;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Tests.Node.Storage.Scrub;
using WeightSwarm.Tests.Support;
using WeightSwarm.Torrent;

namespace WeightSwarm.Tests.Node.Storage.Replicas;

/// <summary>The database and a donated folder disagree about which slices are stored.</summary>
public sealed class UnrecordedDataTests : IAsyncDisposable
{
    private const int SliceBytes = 4 * ScrubbedModel.Piece;

    private readonly ReplicaRig _rig = new();

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    [Trait("takes", "medium")]
    public async Task FilesThatAppearLater_AreAdopted()
    {
        await _rig.RecordAsync(0);
        File.Move(_rig.GetFilePath("b"), _rig.At("b"));
        await _rig.ResumeAsync();
        await _rig.TickUntilAsync(() => _rig.Loaded.Folders[0].Scan.Scanned is not null, "the first scan");
        Assert.False(_rig.GetSliceState(1).Held);
        File.Move(_rig.At("b"), _rig.GetFilePath("b"));
        await _rig.TickUntilAsync("core: verified 1");
    }

    [Fact]
    public async Task UnrecordedSlice_IsNotDeletedWithItsNeighbour()
    {
        await _rig.RecordAsync(0);
        File.Move(_rig.GetFilePath("b"), _rig.At("b"));
        await _rig.ResumeAsync();
        await _rig.TickUntilAsync(() => _rig.Loaded.Folders[0].Scan.Scanned is not null, "the first scan");
        File.Move(_rig.At("b"), _rig.GetFilePath("b"));
        _rig.AddPeer();
        _rig.Release(0);
        Assert.True(await _rig.Queue.InvokeAsync(
            stopping => _rig.Get<SliceTrashBin>().FreeSpaceAsync(_rig.Donation.Id, 9_900_000 - SliceBytes, stopping)));
        await _rig.TickUntilAsync("core: verified 1");
    }

    [Fact]
    [Trait("takes", "medium")]
    public async Task ZeroFilledHoles_AreMadeSparseAgain_ButDataIsKept()
    {
        await _rig.RecordAsync(1);
        await using (var file = SharedFile.OpenWrite(_rig.GetFilePath("a"))) file.Write(new byte[SliceBytes]);
        var contents = File.ReadAllBytes(_rig.GetFilePath("a"));
        await _rig.ResumeAsync();
        await _rig.TickUntilAsync(
            () => FileMetadata.Read(_rig.GetFilePath("a"))!.AllocatedBytes < SliceBytes, "the hole");
        Assert.Equal(contents, File.ReadAllBytes(_rig.GetFilePath("a")));

        contents[SliceBytes - 1] = 1;
        File.WriteAllBytes(_rig.GetFilePath("a"), contents);
        await _rig.TickUntilAsync(() => _rig.Loaded.Folders[0].Scan.Seen == ModelFolderInspector.GetFingerprint(
            _rig.Loaded.GetSnapshot(_rig.Loaded.Folders[0])) && _rig.Loaded.Folders[0].Scan.Scanned?.Fingerprint
            == _rig.Loaded.Folders[0].Scan.Seen, "the next scan");
        Assert.Equal(contents, File.ReadAllBytes(_rig.GetFilePath("a")));
    }

    [Fact]
    public async Task FailedAudit_WithdrawsTheSlice_AndRereadsTheDonation()
    {
        await _rig.HoldAsync(0, 1);
        _rig.Queue.ReportFailedAudit(_rig.Loaded, 1);
        await _rig.Queue.ReconcileAsync();
        Assert.Equal((SliceState.Held, SliceState.Suspect), (_rig.Loaded[0], _rig.Loaded[1]));
        Assert.NotEqual(0, _rig.Store.Scrubs.GetRereadMs(_rig.Donation.Id, _rig.Key.Model));
    }

    [Fact]
    public async Task TooManyOpenFiles_WithdrawsNothing_AndTheWarningEnds()
    {
        await _rig.HoldAsync(0, 1);
        BadPiece unopened = new(0, BadPiece.Classify(new IOException("Too many open files", 24)), "a", "a: EMFILE");
        await _rig.Queue.ReportFindingAsync(new SliceVerificationResult(_rig.Key, 0, [unopened], IsComplete: true));
        var error = new TorrentFileError(_rig.Loaded.Key, _rig.GetFilePath("a"), "Too many open files", NoSpace: false)
        {
            AdditionId = _rig.Loaded.Addition,
            Errno = 24,
        };
        _rig.Queue.Post(stopping => _rig.Get<TorrentEngineEventHandler>().OnEventAsync(error, stopping));
        await _rig.Queue.ReconcileAsync();
        Assert.True(_rig.Loaded.Stopped);
        Assert.Equal(DiagnosticKinds.TooManyOpenFiles, Assert.Single(_rig.Get<ReplicaWarnings>().All).Kind);
        await _rig.TickAsync(afterMs: 180_000);
        Assert.Equal((false, 2), (_rig.Loaded.Stopped, _rig.Loaded.Held.Count));
        await _rig.TickUntilAsync(() => _rig.Get<ReplicaWarnings>().All.Count == 0, "the warning to end");
    }

    [Fact]
    public async Task FailedRead_OfADeletedFile_LeavesTheDonationWritableForTheRepair()
    {
        await _rig.HoldAsync(0, 1);
        var error = new TorrentFileError(_rig.Loaded.Key, _rig.GetFilePath("a"), "No such file", NoSpace: false)
        {
            AdditionId = _rig.Loaded.Addition,
            Errno = 2,
        };

        _rig.Queue.Post(stopping => _rig.Get<TorrentEngineEventHandler>().OnEventAsync(error, stopping));
        await _rig.Queue.ReconcileAsync();

        Assert.Equal(SliceState.Suspect, _rig.Loaded[0]);
        Assert.NotNull(_rig.Get<DonationLedger>().TryReserve(_rig.Donation.Id, 1));
    }

    [Fact]
    public async Task DeadlineThatPassesWhileTheDiskIsUnavailable_IsCancelled()
    {
        await _rig.HoldAsync(0, 1);
        _rig.Get<DonationLedger>().Donate(0, _rig.Donation.Path, _rig.Store.Deadlines.StartTimer() + 10_000);
        Directory.Move(_rig.Donation.Path, _rig.At("drawer"));
        await _rig.TickAsync(afterMs: 20_000);
        Assert.Null(Assert.Single(_rig.Store.Donations.List()).DeadlineMs);
    }

    [Fact]
    public async Task ExpiredTrash_IsKept_WhileNoPeerHasTheSlice()
    {
        await _rig.HoldAsync(0, 1);
        _rig.Release(0);
        await _rig.TickAsync();
        await _rig.TickAsync(afterMs: 2 * TimingProfile.Real.TrashMs);
        await _rig.TickAsync();
        _rig.AssertIntact();
    }
}
