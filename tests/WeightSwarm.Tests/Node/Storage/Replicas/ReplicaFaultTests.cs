using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Node.Storage.Replicas;

public sealed class ReplicaFaultTests
{
    private static readonly StateDiskFault _full = new(StateDiskFaultKind.Full, "the disk is full", "free space");

    [Fact]
    public async Task FileErrorInABackgroundJob_IsReported_AndReloadsItsModel()
    {
        await using var rig = new ReplicaRig();
        var failures = rig.Get<LocalReplicaEventLoop>().Failures = rig.Get<BackgroundFailureHandler>();
        await rig.HoldAsync(1);
        var (before, wasReset) = (rig.Loaded, false);

        rig.Queue.Watch(
            rig.Key.Model, Task.FromException<int>(new FileNotFoundException("it was renamed")),
            _ => Task.CompletedTask, onFailed: () => wasReset = true);
        await rig.Queue.ReconcileAsync();

        Assert.Equal("it was renamed", Assert.Single(failures.List()).Message);
        Assert.True(wasReset);
        Assert.False(rig.GetSliceState(1).Held);
        await rig.TickUntilAsync(() => rig.GetSliceState(1).Held, "the reload");
        Assert.NotSame(before, rig.Loaded);
    }

    [Fact]
    public async Task Policy_StopsForCorruption_AndForABugOnlyInAnEventLoop()
    {
        await using var rig = new ReplicaRig();
        var (policy, loop) = (rig.Get<IBackgroundErrorPolicy>(), rig.Get<LocalReplicaEventLoop>());

        Assert.Equal(BackgroundErrorKind.Fatal, policy.Classify(null, new DatabaseCorruptException("db", "torn")));
        Assert.Equal(BackgroundErrorKind.Fatal, policy.Classify(loop, new InvalidOperationException()));
        Assert.Equal(BackgroundErrorKind.Bug, policy.Classify(null, new InvalidOperationException()));
        Assert.Equal(BackgroundErrorKind.Environment, policy.Classify(loop, new UnauthorizedAccessException()));
        rig.Store.Writability.Suspend(_full);
        Assert.Equal(BackgroundErrorKind.AlreadyReported, policy.Classify(loop, new NodeStoreException("full")));
    }

    [Theory]
    [InlineData(ErrorCode.NoNetwork, BackgroundErrorKind.AlreadyReported)]
    [InlineData(ErrorCode.NoCharter, BackgroundErrorKind.AlreadyReported)]
    [InlineData(ErrorCode.HubUnreachable, BackgroundErrorKind.Environment)]
    public async Task Policy_ReportsNoFailureForWorkThatOutlivesItsNetwork(ErrorCode code, BackgroundErrorKind expected)
    {
        await using var rig = new ReplicaRig();
        var error = new CommandException(code, "refused");

        Assert.Equal(expected, rig.Get<IBackgroundErrorPolicy>().Classify(null, error));
    }

    [Fact]
    public async Task UnwritableDatabase_DelaysEvenAnOrderedErasure_AndReservesNoSpace()
    {
        await using var rig = new ReplicaRig();
        await rig.HoldAsync(1);
        var ledger = rig.Get<DonationLedger>();
        var generation = DonationMarkerFile.Read(rig.Donation.Path)!.Generation;
        rig.Store.Writability.Suspend(_full);

        ledger.Rollbacks.MarkChanged(rig.Donation.Id);
        rig.Store.Unshared.AddWithLocalRule(rig.Key.Model);
        await rig.Queue.UnshareAsync(rig.Key.Model, deleteFiles: true);
        await rig.TickAsync();

        Assert.True(File.Exists(rig.GetFilePath("b")));
        Assert.Equal(generation, DonationMarkerFile.Read(rig.Donation.Path)!.Generation);
        Assert.Null(ledger.TryReserve(rig.Donation.Id, 1));
        Assert.True(rig.Store.Writability.TryResume());
        await rig.TickUntilAsync(() => !File.Exists(rig.GetFilePath("b")), "the erasure");
    }
}
