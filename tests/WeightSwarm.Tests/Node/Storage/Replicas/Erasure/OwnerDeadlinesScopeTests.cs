using System.Collections.Immutable;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Tests.Node.Storage.Replicas.Erasure;

/// <summary>What a deadline covers. The replica loop does not run, so nothing acts on the deadlines.</summary>
public sealed class OwnerDeadlinesScopeTests : IAsyncLifetime
{
    private const long DayMs = 86_400_000, ExcessBytes = 1_000;

    private readonly ReplicaRig _rig = new();

    private OwnerDeadlines Deadlines => _rig.Get<OwnerDeadlines>();
    private DonationLedger Ledger => _rig.Get<DonationLedger>();
    private DonationStatus Status => Ledger.GetStatus(_rig.Donation.Id)!;
    private bool IsCovered => Deadlines.Covers(_rig.Key, Status);

    public async ValueTask InitializeAsync()
    {
        _rig.Store.Entries.Save(_rig.Content.Entry);
        await _rig.RecordAsync(0, 1);
    }

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Theory]
    [InlineData(ReleaseReason.Drain)]
    [InlineData(ReleaseReason.Shrink)]
    public void Deadline_CoversAModel_FromItsTimeUntilTheModelIsAddedAgain(ReleaseReason kind)
    {
        SetDeadline(kind, DayMs);
        Assert.False(IsCovered);

        SetDeadline(kind, 0);
        Assert.True(IsCovered);

        Deadlines.Exempt(_rig.Key.Model);
        Assert.False(IsCovered);
    }

    [Fact]
    public void SmallerQuota_ThatIsMetOrHasFreedItsExcess_CoversNothing()
    {
        SetDeadline(ReleaseReason.Shrink, 0);
        Assert.False(Deadlines.Covers(_rig.Key, Status with { UsedBytes = Status.Donation.QuotaBytes }));

        Deadlines.OnFreed(_rig.Donation.Id, ExcessBytes);
        Assert.False(IsCovered);
    }

    [Theory]
    [InlineData(ReleaseReason.Drain)]
    [InlineData(ReleaseReason.Shrink)]
    public void Deadline_ThatPassedWhileADiskWasAbsent_IsCancelledOnlyThere(ReleaseReason kind)
    {
        var other = Ledger.Donate(10_000_000, _rig.At("second")).Donation!;
        SetDeadline(kind, 0);

        Deadlines.OnUnavailable(other);
        Assert.True(IsCovered);

        Deadlines.OnUnavailable(Status.Donation);
        Assert.False(IsCovered);
    }

    [Theory]
    [InlineData(ReleaseReason.Drain, ReleaseReason.LowSpace)]
    [InlineData(ReleaseReason.Shrink, ReleaseReason.LowSpace)]
    [InlineData(ReleaseReason.Shrink, ReleaseReason.Drain)]
    public void Request_ForAnotherReason_GetsNoDeadline(ReleaseReason kind, ReleaseReason reason)
    {
        SetDeadline(kind, 0);

        Assert.Null(Assert.Single(Deadlines.Apply(Status, CreateRequest(reason))).DeadlineUnixMs);
    }

    [Fact]
    public void Request_ForNoMoreThanALaterExcess_GetsNoDeadline()
    {
        SetDeadline(ReleaseReason.Shrink, 0);
        var grown = Status with { UsedBytes = Status.UsedBytes + ExcessBytes };

        Assert.Null(Assert.Single(Deadlines.Apply(grown, CreateRequest(ReleaseReason.Shrink))).DeadlineUnixMs);
    }

    [Theory]
    [InlineData(ReleaseReason.Drain)]
    [InlineData(ReleaseReason.Shrink)]
    public async Task Restart_DoesNotExtendADeadline_ToAnExemptModel(ReleaseReason kind)
    {
        await _rig.RecordManyAsync(1);
        SetDeadline(kind, DayMs);
        Deadlines.Exempt(_rig.Key.Model);

        Deadlines.Update([Status]);

        var flag = kind == ReleaseReason.Drain
            ? ModelFolderStateKey.DrainDeadline : ModelFolderStateKey.DonationDeadline;
        Assert.NotEqual(_rig.Key, Assert.Single(_rig.Store.Models.Flags.List(flag)));
    }

    [Fact]
    public void SpareCopyOfTheOwnersFiles_DoesNotKeepADeadlineArmed()
    {
        var key = _rig.Key with { Folder = _rig.At("mine") };
        var own = new ReplicaFolder(key, null, key.Folder, ModelDiskLayout.CreateWhole(_rig.Content.Metainfo));
        _rig.Get<ReplicaTable>().Add(new LocalReplica(_rig.Content, [own], []));
        SetDeadline(ReleaseReason.Drain, DayMs);

        Deadlines.Update([Status]);

        Assert.Null(_rig.Store.Values.Drain.Get()!.DeadlineMs);
    }

    private void SetDeadline(ReleaseReason kind, long inMs)
    {
        var nowMs = _rig.Store.Deadlines.StartTimer();
        if (kind == ReleaseReason.Drain) _rig.Store.Values.Drain.Save(new NodeDrainRequest(nowMs, nowMs + inMs));
        else Assert.True(Ledger.Donate(Status.UsedBytes - ExcessBytes, _rig.Donation.Path, nowMs + inMs).Accepted);
    }

    private FreeUpSpaceRequest CreateRequest(ReleaseReason reason) => new(
        _rig.Donation.Path, reason, ExcessBytes, DeadlineUnixMs: null,
        ImmutableSortedDictionary<Hash256, SliceSet>.Empty.Add(_rig.Key.Model, SliceSet.All(2)));
}
