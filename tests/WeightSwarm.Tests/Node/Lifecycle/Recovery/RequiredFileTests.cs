using WeightSwarm.Core.Common.Values;
using WeightSwarm.Export.Offline;
using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Tests.Support;
using static WeightSwarm.Tests.Node.Lifecycle.Recovery.RecoveryRig;

namespace WeightSwarm.Tests.Node.Lifecycle.Recovery;

/// <summary>The state folder and the recovery folder each have a model's small files, and repair each other.</summary>
public sealed class RequiredFileTests : IDisposable
{
    private readonly RecoveryRig _rig = new();
    private readonly List<RequiredFile> _files;

    public RequiredFileTests()
    {
        _rig.AddCommit(1);
        _rig.Write();
        _files = _rig.ListFiles();
        Assert.Equal(6, _files.Count);
    }

    private RequiredFile Template => _files.Single(file => file.Kind == RequiredFileKind.Attached);

    public void Dispose() => _rig.Dispose();

    [Fact]
    public void LostInTheStateFolder_ComesBackForEveryReader()
    {
        var content = _rig.Store.Content;
        foreach (var file in _files) Rot(_rig.InState(file.Hash));
        // An attached file is asked for before the manifests that name it.
        foreach (var file in _files.Prepend(Template))
        {
            var intact = File.ReadAllBytes(_rig.OnDisk(file.Name));
            Assert.Equal(intact, content.Read(file.Hash).Bytes);
            Rot(_rig.InState(file.Hash));
            using (var opened = content.Open(file.Hash)) Assert.NotNull(opened);
            File.Delete(_rig.InState(file.Hash));
            Assert.Equal(intact.Length, content.GetSize(file.Hash));
            Assert.Equal(intact, File.ReadAllBytes(_rig.InState(file.Hash)));
        }
    }

    [Fact]
    public void LostInBothPlaces_IsReported_AndOnlyAVerifierReadsTheDiskAgain()
    {
        var intact = File.ReadAllBytes(_rig.OnDisk(Template.Name));
        Rot(_rig.InState(Template.Hash));
        Rot(_rig.OnDisk(Template.Name));

        Assert.False(Assert.Single(_rig.Write().Bad).IsRepaired);
        Assert.False(_rig.Store.Content.Attachments.IsComplete(_rig.Entry, _rig.Entry.Attachments[0]));

        File.WriteAllBytes(_rig.OnDisk(Template.Name), intact);
        Assert.Null(_rig.Store.Content.Read(Template.Hash).Bytes);
        Assert.True(_rig.Store.Content.TryRepair(Template.Hash));
    }

    [Fact]
    public void LostFileOfManyModels_IsSearchedForOnceInEachScrub()
    {
        for (byte model = 0; model < 20; model++)
            _rig.Store.Entries.Save(_rig.Entry with { ModelId = Hash256.Compute([model]) });
        var (lost, failedSearches) = (Template, 0);
        var intact = File.ReadAllBytes(_rig.OnDisk(lost.Name));
        File.Delete(_rig.InState(lost.Hash));
        File.Delete(_rig.OnDisk(lost.Name));
        _rig.Store.Content.Changed += hash => failedSearches += hash == lost.Hash ? 1 : 0;
        var repairer = new StateFileRepairer(_rig.Store, new ReplicaTable());

        repairer.Scrub(pass: 0, default);
        Assert.Equal(1, failedSearches);

        File.WriteAllBytes(_rig.OnDisk(lost.Name), intact);
        repairer.Scrub(pass: 1, default);
        Assert.Equal(intact, File.ReadAllBytes(_rig.InState(lost.Hash)));
    }

    [Fact]
    public async Task HungDisk_IsNotWaitedFor_AndIsTriedAgain()
    {
        var blocked = new TaskCompletionSource();
        _rig.Donation.Disk.ReportHang(blocked.Task);
        File.Delete(_rig.InState(Template.Hash));
        Assert.Null(_rig.Store.Content.GetSize(Template.Hash));

        blocked.SetResult();
        await Eventually.True(
            () => _rig.Store.Content.GetSize(Template.Hash) is not null, TimeSpan.FromMinutes(1),
            () => "the file did not come back");
    }

    [Fact]
    public void DamagedOnTheDisk_FailsTheCheckOfTheBareDisk_AndIsRepaired()
    {
        foreach (var name in _files.Select(file => file.Name)
            .Concat([RecoveryMetadataFiles.Entry, RecoveryMetadataFiles.Commits]))
        {
            Rot(_rig.OnDisk(name));
            Assert.True(CheckDisk(verify: true).HasFault, name);

            var bad = Assert.Single(_rig.Write().Bad);

            Assert.Equal((_rig.OnDisk(name), true), (bad.Path, bad.IsRepaired));
            Assert.False(CheckDisk(verify: true).HasFault, name);
        }
    }

    [Fact]
    public void MissingOnTheDisk_IsListedWithoutVerifying()
    {
        File.Delete(_rig.OnDisk(Template.Name));
        Assert.Equal("'template' of commit 000000000000 is missing or damaged", CheckDisk(verify: false).Problem);
    }

    [Fact]
    public void FullDonation_HasRoomForALateCommit_WithinItsQuota()
    {
        _rig.Ledger.AddUsed(_rig.Donation.Id, _rig.Status.AvailableBytes);
        Assert.Null(_rig.Ledger.TryReserve(_rig.Donation.Id, 1));
        using (var repair = _rig.Ledger.TryReserve(_rig.Donation.Id, 1, isRepair: true)) Assert.NotNull(repair);

        _rig.AddCommit(2, bytes: 50_000);
        Assert.Equal(0, _rig.Write().MissingBytes);

        _rig.AddCommit(3, bytes: 500_000);
        _rig.Ledger.SetMetadataBacklog(_rig.Donation.Id, _rig.Write().MissingBytes);
        Assert.InRange(_rig.Status.UsedBytes, 0, Quota);
        Assert.True(SpaceToFreeCalculator.GetExcessBytes(_rig.Status) > 0);
    }

    [Theory]
    [InlineData(90, true)]
    [InlineData(50, false)]
    public void FullDisk_GivesALateCommitHalfOfItsReserve(int freePercent, bool fits)
    {
        _rig.Volumes.Change(1, volume => volume with { FreeBytes = volume.ReserveBytes * freePercent / 100 });
        _rig.AddCommit(2);
        Assert.Equal(fits, _rig.Write().MissingBytes == 0);
    }

    [Fact]
    public void CommitThatHasNotArrived_HasRoomKeptForIt()
    {
        File.Delete(_rig.InState(_rig.AddCommit(2, bytes: 500_000).ManifestHash));
        Assert.InRange(_rig.Write().AwaitedBytes, 500_000, 600_000);
    }

    private ModelCompletenessReport CheckDisk(bool verify) =>
        Assert.Single(ModelCompletenessReport.List([_rig.Folder], verify, _ => { }, _ => { }, default));
}
