using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Donated;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Tests.Node.Networking.Manifests;
using WeightSwarm.Tests.Node.Storage.Donations;

namespace WeightSwarm.Tests.Node.Storage.Replicas;

public sealed class SliceTrashBinTests : IAsyncLifetime
{
    private static readonly TimingProfile _settled = TimingProfile.Drill with { StartupQuietMs = 0 };
    private readonly ReplicaRig _rig = new();

    public async ValueTask InitializeAsync() => await _rig.HoldAsync(0, 1);

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task ExpiredTrash_IsErased_WhenAPeerProvesItsCopy()
    {
        _rig.AddPeer();
        _rig.Release(1);

        await UpdateAsync(_settled with { TrashMs = 0 });

        Assert.False(File.Exists(_rig.GetFilePath("b")));
        Assert.Equal(["from this node: copies elsewhere were proved"], _rig.ListErasures());
    }

    [Fact]
    public async Task Erasure_ClosesTheFiles_OnlyAfterTheCoreHasHandledTheWithdrawal()
    {
        _rig.AddPeer();
        _rig.Release(1);
        bool? wasWithdrawn = null;
        _rig.OnEngineCall = call =>
        {
            if (call == "Remove") wasWithdrawn ??= _rig.Steps.Contains("core: trash []");
        };

        await UpdateAsync(_settled with { TrashMs = 0 });

        Assert.True(wasWithdrawn);
        Assert.False(File.Exists(_rig.GetFilePath("b")));
    }

    [Theory]
    [InlineData(PeerCopy.FailedAudit)]
    [InlineData(PeerCopy.Unplugged)]
    [InlineData(PeerCopy.Draining)]
    [InlineData(PeerCopy.Releasing)]
    [InlineData(PeerCopy.Trashed)]
    public async Task ExpiredTrash_ThatNoPeerKeeps_IsOfferedAgain(PeerCopy copy)
    {
        _rig.AddPeer(copy);
        _rig.Release(1);

        await UpdateAsync(_settled with { TrashMs = 0 });

        await _rig.WaitForStepAsync("core: verified 1");
        _rig.AssertIntact();
    }

    [Fact]
    public async Task HolderThatDiedUnnoticed_JustifiesNeitherExpiryNorAFetch()
    {
        _rig.AddPeer();
        _rig.PeersAnswer = false;
        _rig.Release(1);

        await UpdateAsync(_settled with { TrashMs = 0 });
        Assert.False(await _rig.Queue.InvokeAsync(
            stopping => _rig.Get<SliceTrashBin>().FreeSpaceAsync(_rig.Donation.Id, 10_000_000, stopping)));

        _rig.AssertIntact();
    }

    [Fact]
    public async Task TrashOfAWithdrawnModel_MakesNoWayForAFetch_ButExpires()
    {
        _rig.Release(1);
        await _rig.Queue.ReconcileAsync();
        await _rig.SetListingAsync(ListingState.WithdrawnByCurator);

        await _rig.Queue.InvokeAsync(
            stopping => _rig.Get<SliceTrashBin>().FreeSpaceAsync(_rig.Donation.Id, 10_000_000, stopping));
        _rig.AssertIntact();

        await _rig.TickAsync(TimingProfile.Real.TrashMs);
        Assert.False(File.Exists(_rig.GetFilePath("b")));
    }

    [Fact]
    public async Task UnprovableTrash_OnAFullVolume_IsRestored_SoThatTheLowSpaceRuleSeesIt()
    {
        _rig.AddPeer();
        _rig.PeersAnswer = false;
        _rig.Release(1);
        SetFreeBytes(0);

        for (var round = 0; round < 3; round++)
        {
            await _rig.TickAsync(afterMs: 10_000);
            await UpdateAsync(_settled);
        }

        Assert.True(_rig.GetSliceState(1).Held);
        _rig.AssertIntact();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task LastCopy_ThatAnOlderVersionTrashedForLowSpace_IsRestored(bool isShort)
    {
        _rig.AddPeer(PeerCopy.Trashed);
        if (isShort) SetFreeBytes(0);
        _rig.ReleaseUnproven(1, ReleaseReason.LowSpace);

        await UpdateAsync(_settled with { TrashMs = 0 });

        Assert.Equal((true, false), _rig.GetSliceState(1));
        Assert.Empty(_rig.ListErasures());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Samples_JustifyAnErasure_OnlyFromTwoHolders(int holders)
    {
        _rig.Core = PeerHoldingsRig.CreateCore(_rig.Content.Entry, [.. Enumerable.Repeat(PeerCopy.Good, holders)]);
        _rig.PeersHaveBadPieces = true;
        _rig.Release(1);

        await UpdateAsync(_settled with { TrashMs = 0 });

        Assert.Equal(holders == 1, File.Exists(_rig.GetFilePath("b")));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task LastCopy_AfterTheOwnersDeadline_GoesUnlessTheOwnerDonatesAgain(bool donatesAgain)
    {
        var ledger = _rig.Get<DonationLedger>();
        _rig.AddPeer(PeerCopy.Trashed);
        ledger.Donate(0, _rig.Donation.Path, _rig.Store.Deadlines.StartTimer());
        _rig.ReleaseUnproven(1, ReleaseReason.Drain);
        if (donatesAgain) ledger.Donate(10_000_000, _rig.Donation.Path);

        await UpdateAsync(_settled with { TrashMs = 0 });

        Assert.Equal((donatesAgain, false), _rig.GetSliceState(1));
        Assert.Equal(donatesAgain, File.Exists(_rig.GetFilePath("b")));
    }

    [Theory]
    [InlineData(PeerCopy.Good, false, true)]
    [InlineData(PeerCopy.Good, true, false)]
    [InlineData(PeerCopy.Draining, false, false)]
    [InlineData(PeerCopy.Releasing, false, false)]
    [InlineData(PeerCopy.Trashed, false, false)]
    public async Task OverdueFolder_IsEmptiedEarly_OnlyIfAStayingCopyIsProved(
        PeerCopy copy, bool hasBadPieces, bool isErased)
    {
        _rig.AddPeer(copy);
        _rig.PeersHaveBadPieces = hasBadPieces;
        _rig.Get<DonationLedger>().Donate(0, _rig.Donation.Path, _rig.Store.Deadlines.StartTimer());
        _rig.ReleaseUnproven(1, ReleaseReason.Drain);

        await UpdateAsync(_settled with { TrashMs = TimingProfile.Real.TrashMs });

        Assert.Equal(isErased, !File.Exists(_rig.GetFilePath("b")));
    }

    [Fact]
    public async Task FolderThatIsDonatedAgain_KeepsItsTrash()
    {
        var ledger = _rig.Get<DonationLedger>();
        _rig.AddPeer();
        ledger.Donate(0, _rig.Donation.Path, _rig.Store.Deadlines.StartTimer());
        ledger.Donate(10_000_000, _rig.Donation.Path);
        _rig.ReleaseUnproven(1, ReleaseReason.Drain);

        await UpdateAsync(_settled with { TrashMs = TimingProfile.Real.TrashMs });

        _rig.AssertIntact();
    }

    [Theory]
    [InlineData("drain", ReleaseReason.Drain, true, true)]
    [InlineData("drain", ReleaseReason.Trim, true, true)]
    [InlineData("drain", ReleaseReason.Drain, false, false)]
    [InlineData("donate 0", ReleaseReason.Drain, true, true)]
    [InlineData("donate 0", ReleaseReason.Drain, false, false)]
    [InlineData("donate less", ReleaseReason.Shrink, true, true)]
    [InlineData("unshare", ReleaseReason.Drain, true, false)]
    public async Task SpaceThatTheOwnerWantsBack_IsFreedAtOnce_IfACopyIsProved(
        string command, ReleaseReason reason, bool isProved, bool isErased)
    {
        _rig.AddPeer();
        _rig.PeersAnswer = isProved;
        if (command == "drain") _rig.Store.Values.Drain.Save(new NodeDrainRequest(SinceMs: 1, DeadlineMs: null));
        if (command == "donate 0") _rig.Get<DonationLedger>().Donate(0, _rig.Donation.Path);
        _rig.Release(1, reason);

        await UpdateAsync(_settled with { TrashMs = TimingProfile.Real.TrashMs });

        Assert.Equal(isErased, !File.Exists(_rig.GetFilePath("b")));
    }

    [Theory]
    [InlineData(ReleaseReason.Drain, true)]
    [InlineData(ReleaseReason.Trim, false)]
    public async Task AfterLeaving_OnlyWhatWasHandedOver_IsErasedAtOnce(ReleaseReason reason, bool isErased)
    {
        _rig.Release(1, reason);
        await _rig.Queue.ReconcileAsync();
        await _rig.SetListingAsync(ListingState.Local);

        await UpdateAsync(_settled with { TrashMs = TimingProfile.Real.TrashMs });

        Assert.Equal(isErased, !File.Exists(_rig.GetFilePath("b")));
        Assert.True(File.Exists(_rig.GetFilePath("a")));
    }

    [Fact]
    public async Task InterruptedErasure_OfWhatIsNowTheLastCopy_IsUndone()
    {
        _rig.Release(1);
        await _rig.Queue.InvokeAsync(async stopping =>
        {
            _rig.Store.Trash.MarkEmptying(_rig.Key, [1]);
            await _rig.Get<DonatedReplicaLoader>().ReloadAsync(_rig.Key.Model, stopping);
            return true;
        });
        _rig.AddPeer(PeerCopy.Trashed);

        await UpdateAsync(_settled);

        await _rig.TickUntilAsync(() => _rig.GetSliceState(1).Held, "slice 1 to be found");
        _rig.AssertIntact();
    }

    private void SetFreeBytes(long bytes) =>
        ((FakeVolumes)_rig.Get<IVolumeInspector>()).Change(99, volume => volume with { FreeBytes = bytes });

    private Task<bool> UpdateAsync(TimingProfile timings) => _rig.Queue.InvokeAsync(async stopping =>
    {
        await _rig.Get<SliceTrashBin>().UpdateAsync(_rig.Get<DonationLedger>().GetStatus(), timings, stopping);
        return true;
    });
}
