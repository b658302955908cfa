using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Moves;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Tests.Node.Storage.Scrub;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Node.Storage.Replicas;

/// <summary>Slices move between two donations of one node, which has no peers.</summary>
public sealed class SliceMoverTests : IAsyncDisposable
{
    private const long Quota = 10_000_000;

    private readonly ReplicaRig _rig = new();
    private readonly Donation _second;
    private readonly LocalModelKey _target;

    public SliceMoverTests()
    {
        _second = Ledger.Donate(Quota, _rig.At("second")).Donation!;
        _target = _rig.Key with { Folder = DonationStructure.GetModelFolder(_second.Path, _rig.Key.Model) };
    }

    private DonationLedger Ledger => _rig.Get<DonationLedger>();

    private string TargetRoot => Path.Combine(_target.Folder, _rig.Content.Metainfo.Name);

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task RetiredDonation_MovesEverything_WithoutWithdrawingIt()
    {
        await _rig.HoldAsync(0, 1);
        await RetireAsync();
        AssertTargetIntact();
        Assert.False(Directory.Exists(_rig.Key.Folder));
        Assert.DoesNotContain(
            await _rig.GetStepsAsync(), step => step.StartsWith("core: lost", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(Errno.NoSpace)]
    [InlineData(Errno.InputOutput)]
    public async Task TargetThatIsFullOrFailing_LeavesTheSourceInService(int errno)
    {
        await _rig.HoldAsync(0, 1);
        var failures = 0;
        _second.Disk.BeforeAccess = access =>
        {
            // Fail only once the copy has begun.
            if (access != DiskAccess.Write || !Directory.Exists(TargetRoot)) return;
            Interlocked.Increment(ref failures);
            throw new IOException("injected", errno);
        };

        Ledger.Donate(0, _rig.Donation.Path);
        await _rig.TickUntilAsync(() => failures > 0 && _rig.Loaded.Moving.IsEmpty, "the move to fail");

        Assert.Equal([0, 1], _rig.Store.Models.Find(_rig.Key)!.Verified.Slices);
        _rig.AssertIntact();
    }

    [Fact]
    public async Task SmallerQuota_MovesOnlyTheExcess_AndProofsReadBothFolders()
    {
        await _rig.HoldAsync(0, 1);
        var quota = Ledger.GetStatus(_rig.Donation.Id)!.UsedBytes - ScrubbedModel.Piece;
        Ledger.Donate(quota, _rig.Donation.Path);
        await _rig.TickUntilAsync(() => Ledger.GetStatus(_rig.Donation.Id)!.UsedBytes <= quota, "the quota to hold");
        Assert.Equal([0], _rig.Store.Models.Find(_target)!.Verified.Slices);
        Assert.Equal([1], _rig.Store.Models.Find(_rig.Key)!.Verified.Slices);
        var whole = new byte[5 * ScrubbedModel.Piece];
        _rig.Get<ReplicaTable>().Read(_rig.Key.Model, file: 0, offset: 0, whole);
        Assert.Equal(ScrubbedModel.Files[0].Content, whole);
    }

    [Theory]
    [InlineData("")]
    [InlineData("n")]
    [InlineData("n/d")]
    public async Task Target_ThatLinksToTheSource_CostsNoData(string folder)
    {
        await _rig.HoldAsync(0, 1);
        var link = Path.Combine(_target.Folder, folder);
        Directory.CreateDirectory(Path.GetDirectoryName(link)!);
        Directory.CreateSymbolicLink(link, Path.Combine(_rig.Key.Folder, folder));

        Ledger.Donate(0, _rig.Donation.Path);
        await _rig.TickUntilAsync(() => _rig.Get<ReplicaWarnings>().All.Count > 0, "a warning");
        await _rig.TickAsync(afterMs: 120_000);

        Assert.Contains("same files", _rig.Get<ReplicaWarnings>().All.Single().Text, StringComparison.Ordinal);
        _rig.AssertIntact();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task PinnedLastCopy_MovesFirst(bool pinsTheOther)
    {
        await _rig.RecordManyAsync(1);
        await _rig.HoldAsync(0, 1);
        var table = _rig.Get<ReplicaTable>();
        var pinned = table.Models.Keys.Single(model => model == _rig.Key.Model != pinsTheOther);
        _rig.Store.Pins.Set(pinned, isPinned: true);
        var planner = new SliceMovePlanner(
            table, Ledger.GetStatus(), nowMs: 0, _ => false, new LocalCopyValues(table, _rig.Store, network: null));

        planner.Plan(
            Ledger.GetStatus(_rig.Donation.Id)!,
            new FreeUpSpaceRequest("", ReleaseReason.Shrink, 1, null, table.GetHeldSlices(_rig.Donation.Id)),
            useOtherDonations: true);

        Assert.Equal(pinned, Assert.Single(planner.Moves).Source.Key.Model);
    }

    [Fact]
    public async Task CrashDuringTheCopy_IsResumed()
    {
        await _rig.RecordAsync(0, 1);
        ScrubbedModel.Write(TargetRoot);
        Corrupt(TargetRoot);
        _rig.Store.Models.Add(_target, _second.Id, []);
        await _rig.ResumeAsync();
        await RetireAsync();
        AssertTargetIntact();
    }

    [Fact]
    [Trait("takes", "medium")]
    public async Task CrashAfterTheSwitch_DeletesTheSource_OnlyIfTheTargetIsIntact()
    {
        await _rig.RecordAsync();
        ScrubbedModel.Write(TargetRoot);
        Corrupt(TargetRoot);
        _rig.Store.Models.Add(_target, _second.Id, []);
        for (var slice = 0; slice < 2; slice++) _rig.Store.Models.MarkSliceVerified(_target, slice);
        await _rig.ResumeAsync();
        Ledger.Donate(0, _rig.Donation.Path);
        await _rig.TickUntilAsync("core: lost 0");
        await _rig.TickAsync();
        Assert.Equal(
            ScrubbedModel.Files[0].Content[..(4 * ScrubbedModel.Piece)],
            File.ReadAllBytes(_rig.GetFilePath("a"))[..(4 * ScrubbedModel.Piece)]);

        // The scrub confirms the damage, and the intact duplicate takes its place.
        await _rig.Get<OnDemandModelVerifier>().RunAsync(only: null, _ => { }, CancellationToken.None);
        await RetireAsync();
        AssertTargetIntact();
    }

    [Fact]
    public async Task CorruptSource_IsNotMoved_AndNotDeleted()
    {
        await _rig.HoldAsync(0, 1);
        Corrupt(Path.Combine(_rig.Key.Folder, _rig.Content.Metainfo.Name));
        var before = File.ReadAllBytes(_rig.GetFilePath("a"))[..(4 * ScrubbedModel.Piece)];
        Ledger.Donate(0, _rig.Donation.Path);
        await _rig.TickUntilAsync(() => !File.Exists(_rig.GetFilePath("b")), "the intact slice to move");
        Assert.Equal([1], _rig.Store.Models.Find(_target)!.Verified.Slices);
        Assert.Equal(SliceState.Suspect, _rig.Loaded[0]);
        Assert.Equal(before, File.ReadAllBytes(_rig.GetFilePath("a"))[..before.Length]);
    }

    [Fact]
    public async Task SlicesOnASecondDisk_AreServedFromThere()
    {
        await _rig.HoldAsync(0);
        ScrubbedModel.Write(TargetRoot);
        var local = new LocalModelFolder(_target, _second.Id, SliceSet.Empty, []);
        _rig.Queue.Post(stopping => _rig.Get<ReplicaReconciler>().RebuildAsync(local, _rig.Content.Entry, stopping));
        await _rig.TickUntilAsync(() => _rig.GetSliceState(1).Held, "the second slice");
        Assert.Equal([1], _rig.Store.Models.Find(_target)!.Verified.Slices);
        Assert.False(File.Exists(_rig.GetFilePath("b")));
    }

    [Fact]
    public async Task NewSliceSize_JoinsASliceThatIsSplitBetweenDonations()
    {
        await _rig.HoldAsync(0, 1);
        var quota = Ledger.GetStatus(_rig.Donation.Id)!.UsedBytes - ScrubbedModel.Piece;
        Ledger.Donate(quota, _rig.Donation.Path);
        await _rig.TickUntilAsync(() => Ledger.GetStatus(_rig.Donation.Id)!.UsedBytes <= quota, "the move");
        var layout = SliceLayout.Compute(_rig.Content.Metainfo, ScrubbedModel.Pieces * ScrubbedModel.Piece);
        await _rig.SetListingAsync(
            ListingState.Catalogued,
            _rig.Content.Entry with { PiecesPerSlice = layout.PiecesPerSlice, SliceLeaves = layout.SliceLeaves });
        await _rig.TickUntilAsync(() => _rig.GetSliceState(0).Held, "the single slice");
        Assert.Equal(1, _rig.Loaded.Entry.Slices);
    }

    private static void Corrupt(string root)
    {
        using var file = SharedFile.OpenWrite(Path.Combine(root, "a"));
        file.Write("wrong"u8);
    }

    private Task RetireAsync()
    {
        Ledger.Donate(0, _rig.Donation.Path);
        return _rig.TickUntilAsync(() => Ledger.GetStatus(_rig.Donation.Id) is null, "the donation to end");
    }

    private void AssertTargetIntact()
    {
        Assert.Equal([0, 1], _rig.Store.Models.Find(_target)!.Verified.Slices);
        Assert.All(
            ScrubbedModel.Files,
            file => Assert.Equal(file.Content, File.ReadAllBytes(Path.Combine(TargetRoot, file.Path))));
    }
}
