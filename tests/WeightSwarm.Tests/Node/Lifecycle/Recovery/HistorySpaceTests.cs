using WeightSwarm.Core.Content.Models;
using WeightSwarm.Export.Offline;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Storage.Donations;
using static WeightSwarm.Tests.Node.Lifecycle.Recovery.RecoveryRig;

namespace WeightSwarm.Tests.Node.Lifecycle.Recovery;

/// <summary>History takes only the spare space of a donated folder, and gives it back to anything else.</summary>
public sealed class HistorySpaceTests : IDisposable
{
    private const int Megabyte = 1_000_000, Commits = 12;

    private readonly RecoveryRig _rig = new();
    private readonly List<CommitAttachment> _history;
    private readonly long _availableBefore;

    public HistorySpaceTests()
    {
        _rig.Write();
        _availableBefore = _rig.Status.AvailableBytes;
        // Newest first, as they are attached. They exceed the quota.
        _history = [.. Enumerable.Range(1, Commits).Select(number => _rig.AddCommit(number, Megabyte, true))];
    }

    private long BytesOnDisk => DonationStructure.CountBytes(_rig.Donation.Path, default);

    public void Dispose() => _rig.Dispose();

    [Fact]
    public void TooMuchHistory_KeepsTheNewest_AndIsNoFault()
    {
        var result = _rig.Write();

        Assert.Equal((0, 0), (result.MissingBytes, result.AwaitedBytes));
        Assert.All(result.Bad, bad => Assert.True(bad.IsRepaired));
        Assert.Equal(_history[..9], ListOnDisk());
        Assert.InRange(BytesOnDisk, 0, Quota);
        Assert.InRange(_rig.Status.AvailableBytes, _availableBefore - 20_000, _availableBefore);
        Assert.Empty(_rig.Write().Bad);
        Assert.False(CheckDisk().HasFault);

        Rot(_rig.OnDisk(CommitAttachment.GetFileName(_rig.GetFile(_history[0]))));
        Assert.True(CheckDisk().HasFault);
        Assert.True(Assert.Single(_rig.Write().Bad).IsRepaired);
    }

    [Fact]
    public void Weights_GetTheSpaceOfTheOldestHistory_BeforeTheyAreWritten()
    {
        _rig.Write();

        using var reservation = _rig.Ledger.TryReserve(_rig.Donation.Id, 5 * Megabyte);

        Assert.NotNull(reservation);
        Assert.Equal(_history[..4], ListOnDisk());
        Assert.InRange(BytesOnDisk, 0, Quota - reservation.Bytes);
        Assert.All(_history, commit => Assert.True(_rig.Store.Content.Attachments.IsComplete(_rig.Entry, commit)));
    }

    [Fact]
    public void LaterCommit_TakesTheSpaceOfHistory_AndKeepsTheFilesThatItShares()
    {
        _rig.Write();
        var large = _rig.AddCommit(20, 3 * Megabyte);
        var reverted = _rig.AddCommit(21, Megabyte, fileOf: 9);

        Assert.Equal(0, _rig.Write().MissingBytes);
        Assert.InRange(BytesOnDisk, 0, Quota);

        using var all = _rig.Ledger.TryReserve(_rig.Donation.Id, _rig.Status.AvailableBytes);
        Assert.NotNull(all);
        Assert.Equal([_history[8]], ListOnDisk());
        Assert.All([large, reverted], commit => Assert.True(_rig.IsOnDisk(_rig.GetFile(commit))));
    }

    [Fact]
    public void LastCopyOfAFile_DoesNotGiveWay()
    {
        _rig.Write();
        Rot(_rig.InState(_rig.GetFile(_history[8])));

        Assert.Null(_rig.Ledger.TryReserve(_rig.Donation.Id, _rig.Status.AvailableBytes));

        Assert.Equal([_history[8]], ListOnDisk());
    }

    [Fact]
    public void SmallerQuota_OrFullVolume_CostsHistory_AndNoWeights()
    {
        _rig.Write();

        _rig.Ledger.Donate(5 * Megabyte, _rig.Donation.Path);
        Assert.InRange(BytesOnDisk, 0, 5 * Megabyte);
        Assert.True(SpaceToFreeCalculator.GetExcessBytes(_rig.Status) <= 0);

        var before = ListOnDisk().Count;
        _rig.Volumes.Change(1, volume => volume with { FreeBytes = volume.ReserveBytes - Megabyte });
        Assert.True(SpaceToFreeCalculator.GetExcessBytes(_rig.Status) <= 0);
        _rig.Ledger.TrimHistory(_rig.Donation.Id, [_rig.Folder]);
        Assert.Equal(before - 2, ListOnDisk().Count);
    }

    [Fact]
    public void BufferOfARead_CostsNoHistory()
    {
        _rig.Write();
        var before = ListOnDisk();

        _rig.Ledger.Borrowed.Set(this, _rig.Status.Volume, 2 * Megabyte);
        _rig.Volumes.Change(1, volume => volume with { FreeBytes = volume.ReserveBytes - Megabyte });
        _rig.Ledger.TrimHistory(_rig.Donation.Id, [_rig.Folder]);

        Assert.Equal(before, ListOnDisk());
    }

    [Fact]
    public void WithdrawnHistory_GivesWayFirst()
    {
        _rig.Write();
        _rig.Store.Entries.Attach(_rig.Entry.ModelId, [_history[0].Withdraw()]);
        _rig.Write();
        Assert.Equal(_history[..9], ListOnDisk());

        using var reservation = _rig.Ledger.TryReserve(_rig.Donation.Id, Megabyte);

        Assert.Equal(_history[1..9], ListOnDisk());
    }

    [Fact]
    public void HistoryThatHasNotArrived_HasNoRoomKeptForIt()
    {
        foreach (var commit in _history) File.Delete(_rig.InState(_rig.GetFile(commit)));
        Assert.Equal(0, _rig.Write().AwaitedBytes);
    }

    [Fact]
    public void InTheStateFolder_OnlyFilesThatNoOtherCommitHas_CountAsHistory()
    {
        _rig.AddCommit(20, Megabyte, fileOf: 1);
        var stored = new StoredCommitCache(_rig.Store.Content).Get(_rig.Entry);
        Assert.Equal((Commits, Commits - 1), (stored.Bytes / Megabyte, stored.HistoryBytes / Megabyte));
    }

    private List<CommitAttachment> ListOnDisk() => _history.FindAll(commit => _rig.IsOnDisk(_rig.GetFile(commit)));

    private ModelCompletenessReport CheckDisk() =>
        Assert.Single(ModelCompletenessReport.List([_rig.Folder], verify: true, _ => { }, _ => { }, default));
}
