using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Tests.Node.Storage.Scrub;

namespace WeightSwarm.Tests.Node.Storage.Replicas;

/// <summary>Copies on a hung disk are away, not lost, and are served again when it responds.</summary>
public sealed class HungDiskTests
{
    [Fact]
    public async Task Donation_IsUnloaded_AndReturns()
    {
        await using var rig = new ReplicaRig();
        await rig.HoldAsync(0, 1);
        var disk = new TaskCompletionSource();
        rig.Donation.Disk.ReportHang(disk.Task);
        Assert.Throws<VolumeNotRespondingException>(() => rig.Get<ReplicaTable>().ReadPiece(rig.Key.Model, 0));
        await rig.TickAsync();
        await AssertAwayAsync(rig);

        disk.SetResult();
        await rig.TickUntilAsync(() => rig.GetSliceState(0).Held, "the disk to be served again");
        rig.AssertIntact();
    }

    [Fact]
    public async Task UserFolder_IsUnloadedWithAWarning_AndReturns()
    {
        await using var rig = new ReplicaRig();
        var key = rig.Key with { Folder = rig.At("own") };
        ScrubbedModel.Write(key.Folder);
        await rig.AddAsync(key.Folder);
        var disk = new TaskCompletionSource();
        Disk.Of(key.Folder).ReportHang(disk.Task);
        rig.Queue.Post(new ReplicaWorkQueue.CheckUserFilesRequest(key));
        await rig.TickAsync();
        await AssertAwayAsync(rig);
        Assert.Contains(
            $"{key.Folder}: its volume is not responding", Assert.Single(rig.Get<ReplicaWarnings>().All).Text,
            StringComparison.Ordinal);

        disk.SetResult();
        await rig.WaitUntilAsync(() => !Disk.Of(key.Folder).IsHung, "the disk to respond");
        rig.Queue.Post(new ReplicaWorkQueue.CheckUserFilesRequest(key));
        await rig.TickAsync();
        Assert.True(rig.GetSliceState(0).Held);
        Assert.Empty(rig.Get<ReplicaWarnings>().All);
    }

    private static async Task AssertAwayAsync(ReplicaRig rig)
    {
        Assert.False(rig.GetSliceState(0).Held);
        Assert.Equal([0, 1], await rig.Queue.InvokeAsync(
            _ => Task.FromResult(rig.Get<ReplicaReporter>().GetUnavailable(rig.Key.Model).Slices)));
        Assert.DoesNotContain(
            await rig.GetStepsAsync(), step => step.StartsWith("core: lost", StringComparison.Ordinal));
    }
}
