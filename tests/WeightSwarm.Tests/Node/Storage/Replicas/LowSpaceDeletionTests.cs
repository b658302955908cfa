using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Tests.Node.Storage.Donations;

namespace WeightSwarm.Tests.Node.Storage.Replicas;

public sealed class LowSpaceDeletionTests
{
    [Fact]
    public async Task DeletedBytes_AreRecordedAsUnfreed_WhileTheVolumeReportsNoMoreSpace()
    {
        await using var rig = new ReplicaRig();
        await rig.HoldAsync(0, 1);
        ((FakeVolumes)rig.Get<IVolumeInspector>()).Change(99, volume => volume with { FreeBytes = 1 << 20 });
        rig.AddPeer();
        rig.Release(0, ReleaseReason.LowSpace);
        await rig.TickUntilAsync(() => rig.Store.Donations.GetUnfreed(rig.Donation.Id).Bytes > 0, "the deletion");
        Assert.Equal(
            (rig.Content.Entry.GetSliceBytes(0), 1L << 20), rig.Store.Donations.GetUnfreed(rig.Donation.Id));
    }

    [Fact]
    public async Task AfterAWeek_TheOwnerIsToldWhatWouldBeLost_UntilThereIsSpace()
    {
        await using var rig = new ReplicaRig();
        await rig.HoldAsync(0, 1);
        var (volumes, warnings) = ((FakeVolumes)rig.Get<IVolumeInspector>(), rig.Get<ReplicaWarnings>());
        volumes.Change(99, volume => volume with { FreeBytes = 0 });
        await rig.TickAsync();
        await rig.TickAsync(TimingProfile.Real.TrashMs);
        Assert.Empty(warnings.All);

        await rig.TickAsync(TimingProfile.Real.TrashMs);
        await rig.TickUntilAsync(() => warnings.All.Count > 0, "the alert");

        Assert.Contains(
            $"`weightswarm unshare {rig.Key.Model.ToString()[..12]} --now`. That may delete the last copy of org/model",
            Assert.Single(warnings.All).Remedy, StringComparison.Ordinal);
        rig.AssertIntact();
        volumes.Change(99, volume => volume with { FreeBytes = volume.TotalBytes });
        await rig.TickUntilAsync(() => warnings.All.Count == 0, "the alert to clear");
    }
}
