using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Tests.Node.Storage.Scrub;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Node.Storage.Replicas;

/// <summary>
/// Tests the ordering that protects the last copy: nothing is advertised before it is on disk and recorded, and nothing
/// changes on disk before it is withdrawn.
/// </summary>
public sealed class LocalReplicaEventLoopTests : IAsyncDisposable
{
    private readonly ReplicaRig _rig = new();

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task Stop_WaitsForTheWorkInProgress()
    {
        await _rig.HoldAsync(0);
        var (started, steps) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), 0);
        var proceed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _ = _rig.Queue.InvokeAsync(async stopping =>
        {
            using var registration = stopping.Register(proceed.SetResult);
            started.SetResult();
            await proceed.Task;
            for (; steps < 200; steps++) await Task.Yield();
            return true;
        });
        await started.Task;

        await _rig.Get<LocalReplicaEventLoop>().StopAsync(CancellationToken.None);

        Assert.Equal(200, steps);
    }

    [Fact]
    public async Task Stop_CancelsRequestsThatCannotRun()
    {
        await _rig.HoldAsync(0);
        await _rig.Get<LocalReplicaEventLoop>().StopAsync(CancellationToken.None);

        Task[] requests =
        [
            _rig.Queue.AdoptAsync(_rig.Content, "/unused", []),
            _rig.Queue.IngestAsync(_rig.Content, Guid.Empty, "/unused", SliceSet.Empty),
            _rig.Queue.EndDrainAsync(),
        ];

        Assert.All(requests, request => Assert.True(request.IsCanceled));
    }

    [Fact]
    public async Task Fetched_IsFlushedAndRecorded_BeforeItIsAdvertised()
    {
        await _rig.HoldAsync(0);
        File.Delete(_rig.GetFilePath("b"));
        await _rig.SeedAsync();
        _rig.Queue.Start(_rig.Content.Entry.ModelId, 1);
        await _rig.WaitForStepAsync("core: verified 1");
        _rig.AssertOrder("engine: Add", "core: held [0]", "engine: Flush", "core: verified 1");
        Assert.Equal((true, false), _rig.GetSliceState(1));
        Assert.Equal(new FileInfo(_rig.GetFilePath("b")).Length, _rig.Content.Metainfo.Files[1].Bytes);
    }

    [Fact]
    public async Task CorruptSlice_IsWithdrawnBeforeEngineRemoval_AndHeldAfterRepair()
    {
        await _rig.HoldAsync(0, 1);
        await _rig.SeedAsync();
        await using (var file = SharedFile.OpenWrite(_rig.GetFilePath("a"))) file.WriteByte(0x5a);
        await ReportFindingAsync(slice: 0, new BadPiece(0, PieceFault.HashMismatch, "a", "a has other bytes"));
        await _rig.WaitForStepAsync("core: verified 0");
        _rig.AssertOrder("core: lost 0", "engine: Remove", "engine: Add", "engine: Flush", "core: verified 0");
        Assert.Empty(_rig.Store.Scrubs.ListSuspect(_rig.Key));
        Assert.DoesNotContain("core: lost 1", _rig.Steps);
    }

    /// <summary>
    /// In-flight pieces would be lost when the torrent is removed from the engine for the next bad slice.
    /// </summary>
    [Theory]
    [InlineData(PieceFault.HashMismatch)]
    [InlineData(PieceFault.Unreadable)]
    public async Task TwoSuspectSlices_NothingIsFetched_UntilBothAreRead(PieceFault secondFault)
    {
        await _rig.HoldAsync(0, 1);
        await _rig.SeedAsync();
        foreach (var name in new[] { "a", "b" })
            await using (var file = SharedFile.OpenWrite(_rig.GetFilePath(name))) file.WriteByte(0x5a);
        var second = new BadPiece(5, secondFault, "b", "b is not right");
        await _rig.Queue.ReportFindingAsync(new SliceVerificationResult(_rig.Key, 1, [second], IsComplete: false));

        await ReportFindingAsync(slice: 0, new BadPiece(0, PieceFault.HashMismatch, "a", "a has other bytes"));
        Assert.All(_rig.Loaded.GetPriorities(), priority => Assert.Equal(0, priority));
        await ReportFindingAsync(slice: 1, second);

        await _rig.TickUntilAsync("core: verified 0");
        Assert.Equal(ScrubbedModel.Files[0].Content, await File.ReadAllBytesAsync(_rig.GetFilePath("a")));
    }

    /// <summary>File "a" ends with piece 4, the first of slice 1.</summary>
    [Theory]
    [InlineData(0, 3, 4)]
    [InlineData(1, 4, 3)]
    public async Task DamageAtTheEdgeOfASlice_WithdrawsTheNeighbour_IfItContinuesThere(int slice, int piece, int next)
    {
        await _rig.HoldAsync(0, 1);
        await CorruptAsync(piece);
        await CorruptAsync(next);

        await ReportFindingAsync(slice, new BadPiece(piece, PieceFault.HashMismatch, "a", "a has other bytes"));

        Assert.Equal(SliceState.Suspect, _rig.Loaded[1 - slice]);
        Assert.All(_rig.Loaded.GetPriorities(), priority => Assert.Equal(0, priority));
    }

    [Fact]
    public async Task DamageAtTheEdgeOfASlice_LeavesAnIntactNeighbourHeld()
    {
        await _rig.HoldAsync(0, 1);
        await CorruptAsync(piece: 3);

        await ReportFindingAsync(slice: 0, new BadPiece(3, PieceFault.HashMismatch, "a", "a has other bytes"));

        Assert.Equal((SliceState.Fetching, SliceState.Held), (_rig.Loaded[0], _rig.Loaded[1]));
    }

    [Fact]
    public async Task OnlySource_ThatSentABadPiece_IsRetried()
    {
        await _rig.HoldAsync(1);
        await _rig.SeedAsync();
        var source = Path.Combine(_rig.At("seeder"), _rig.Content.Metainfo.Name);
        foreach (var path in new[] { Path.Combine(source, "a"), _rig.GetFilePath("a") })
            await using (var file = SharedFile.OpenWrite(path)) file.WriteByte(0x5a);
        _rig.Queue.Start(_rig.Content.Entry.ModelId, 0);
        await _rig.WaitUntilAsync(
            () => _rig.Get<ReplicaTable>().Models[_rig.Content.Entry.ModelId].Bans.MayHaveBans, "a wrong piece");

        ScrubbedModel.Write(source);

        await _rig.TickUntilAsync("core: verified 0");
        Assert.Equal(ScrubbedModel.Files[0].Content, await File.ReadAllBytesAsync(_rig.GetFilePath("a")));
        Assert.DoesNotContain("core: lost 1", _rig.Steps);
    }

    /// <summary>A slow scrub finds a bad piece, but `verify` overtakes it and gets the piece repaired.</summary>
    [Fact]
    public async Task CorruptionReport_FromBeforeRepair_DoesNotWithdrawAgain()
    {
        await _rig.HoldAsync(0, 1);
        await _rig.SeedAsync();
        await using (var file = SharedFile.OpenWrite(_rig.GetFilePath("a"))) file.WriteByte(0x5a);
        var slow = SliceVerifier.Resume(
            _rig.Get<IStoredModelSource>().List()[0], slice: 0, cursor: null, new UncachedDiskReader(), 0);
        await ReportFindingAsync(slice: 0, slow.VerifyNextPiece().Bad!);
        await _rig.WaitForStepAsync("core: verified 0");
        while (!slow.IsDone) slow.VerifyNextPiece();
        await _rig.Queue.ReportFindingAsync(slow.Finding);
        Assert.Single(await _rig.GetStepsAsync(), "core: lost 0");
        Assert.Equal(1, _rig.Store.Scrubs.GetFaultsSince(0).Sum(fault => fault.BadPieces));
    }

    /// <summary>A scrub reads a slice that has since been repaired, or was never bad.</summary>
    [Fact]
    public async Task CleanScrubResult_ForHeldSlice_ChangesNothing()
    {
        await _rig.HoldAsync(0, 1);
        var before = await _rig.GetStepsAsync();
        await ReportFindingAsync(slice: 0);
        Assert.Equal((true, false), _rig.GetSliceState(0));
        Assert.Equal(before, await _rig.GetStepsAsync());
    }

    [Fact]
    public async Task ReleasedSlice_IsRestoredWithoutFetching()
    {
        await _rig.HoldAsync(0, 1);
        _rig.Release(1);
        await _rig.WaitUntilAsync(() => _rig.GetSliceState(1) == (false, true), "slice 1 in the trash");
        _rig.Queue.Start(_rig.Content.Entry.ModelId, 1);
        await _rig.WaitForStepAsync("core: verified 1");
        Assert.Equal((true, false), _rig.GetSliceState(1));
        Assert.DoesNotContain("engine: Flush", _rig.Steps);
    }

    [Fact]
    public async Task EndDrain_RestoresOnlyDrainedSlices()
    {
        await _rig.HoldAsync(0, 1);
        _rig.Release(0, ReleaseReason.Drain);
        _rig.Release(1);
        await _rig.WaitUntilAsync(() => _rig.GetSliceState(1) == (false, true), "slice 1 in the trash");
        Assert.Equal(1, await _rig.Queue.EndDrainAsync());
        Assert.Equal([(true, false), (false, true)], [_rig.GetSliceState(0), _rig.GetSliceState(1)]);
        await _rig.WaitForStepAsync("core: verified 0");
        Assert.Equal(0, await _rig.Queue.EndDrainAsync());
    }

    [Fact]
    public async Task EndDrain_LeavesUnsharedModelInTrash()
    {
        await _rig.HoldAsync(0, 1);
        _rig.Release(0, ReleaseReason.Drain);
        _rig.Store.Unshared.Add(_rig.Content.Entry.ModelId, rule: 1);
        Assert.Equal(0, await _rig.Queue.EndDrainAsync());
        Assert.Equal((false, true), _rig.GetSliceState(0));
    }

    /// <summary>
    /// The store was restored from a backup. Slices it lists as verified may since have been released, and slices it
    /// lists as released may have been restored and be the last copy.
    /// </summary>
    [Fact]
    public async Task Resume_FromStaleStore_VerifiesBeforeAdvertisingOrDeleting()
    {
        await _rig.RecordAsync(0, 1);
        Assert.True(_rig.Store.Trash.Put(_rig.Key, 1, ReleaseReason.Trim, copiesLeft: 5, unproven: false));
        var marker = DonationMarkerFile.Read(_rig.Donation.Path)!;
        (marker with { Generation = marker.Generation + 9 }).Write(_rig.Donation.Path);
        await _rig.ResumeAsync();
        Assert.Equal([0, 1], _rig.Store.Scrubs.ListSuspect(_rig.Key));
        Assert.Empty(_rig.Store.Trash.List());
        Assert.Equal([(false, false), (false, false)], [_rig.GetSliceState(0), _rig.GetSliceState(1)]);
        await _rig.WaitForStepAsync("core: held []");
    }

    [Fact]
    public async Task MovedModel_AddedFromNewLocation_LeavesNoWarning()
    {
        var (old, moved) = (_rig.At("old"), _rig.At("now"));
        ScrubbedModel.Write(old);
        await _rig.AddAsync(old);
        Directory.Move(old, moved);
        _rig.Queue.Post(new ReplicaWorkQueue.CheckUserFilesRequest(new LocalModelKey(_rig.Content.Entry.ModelId, old)));
        var warnings = _rig.Get<ReplicaWarnings>();
        await _rig.WaitUntilAsync(() => warnings.All.Count == 1, "a warning about the old location");
        await _rig.AddAsync(moved);
        Assert.Empty(warnings.All);
        Assert.Equal([moved], _rig.Store.Models.List().Select(local => local.Key.Folder));
        await _rig.WaitForStepAsync("core: held [0 1]", times: 2);
    }

    private async Task CorruptAsync(int piece)
    {
        await using var file = SharedFile.OpenWrite(_rig.GetFilePath("a"));
        file.Position = piece * ScrubbedModel.Piece;
        file.WriteByte((byte)~ScrubbedModel.Files[0].Content[file.Position]);
    }

    private Task ReportFindingAsync(int slice, params BadPiece[] bad) =>
        _rig.Get<IStoredModelSource>()
            .ReportFindingAsync(new SliceVerificationResult(_rig.Key, slice, [.. bad], IsComplete: true));
}

/// <summary>When a donation is full of released slices, the trash is emptied to make space for new fetches.</summary>
public sealed class ReplicaSpaceTests : IAsyncDisposable
{
    // Enough for either slice, but not for both.
    private readonly ReplicaRig _rig = new(quota: 200_000);

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task EmptyingTrash_NotifiesCore_ThenRemovesTorrent_ThenDeletesFiles()
    {
        await _rig.HoldAsync(1);
        _rig.AddPeer();
        var (file, fileExisted) = (_rig.GetFilePath("b"), new List<bool>());
        _rig.OnEngineCall = call =>
        {
            if (call == "Remove") fileExisted.Add(File.Exists(file));
        };
        _rig.Release(1);
        _rig.Queue.Start(_rig.Content.Entry.ModelId, 0);
        // Nothing of the model remains, so the fetch starts from scratch.
        await _rig.WaitForStepAsync("core: held []");
        _rig.AssertOrder("core: held [1]", "core: trash []", "engine: Remove", "core: held []");
        // Remove is called a second time when the folder is deleted.
        Assert.True(fileExisted[0]);
        Assert.False(File.Exists(file));
        Assert.DoesNotContain("the daemon stops", _rig.Steps);
    }

    /// <summary>Otherwise later fetches would exceed the quota.</summary>
    [Fact]
    public async Task LeftoversOfCancelledFetch_CountAsUsed()
    {
        const int LeftoverBytes = 100_000;
        await using var rig = new ReplicaRig();
        DonationStatus GetStatus() => rig.Get<DonationLedger>().GetStatus(rig.Donation.Id)!;
        await rig.RecordAsync(1);
        using (var file = SharedFile.OpenWrite(rig.GetFilePath("a"))) file.WriteByte(0);
        await rig.ResumeAsync();
        var before = GetStatus();
        rig.Queue.Start(rig.Content.Entry.ModelId, 0);
        await rig.WaitUntilAsync(() => GetStatus().ReservedBytes > 0, "a reservation for the slice");
        File.WriteAllBytes(Path.Combine(rig.Key.Folder, ".n.parts"), new byte[LeftoverBytes]);
        rig.Queue.Stop(rig.Content.Entry.ModelId, 0);
        rig.Queue.Post(new ReplicaWorkQueue.PollReplicasRequest());
        await rig.WaitUntilAsync(() => GetStatus().ReservedBytes == 0, "the reservation to be released");
        Assert.InRange(GetStatus().UsedBytes - before.UsedBytes, LeftoverBytes, 2 * LeftoverBytes);
    }
}
