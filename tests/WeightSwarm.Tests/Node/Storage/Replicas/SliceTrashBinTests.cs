using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Tests.Node.Networking.Manifests;

namespace WeightSwarm.Tests.Node.Storage.Replicas;

public sealed class SliceTrashBinTests
{
    [Theory]
    [InlineData(PeerCopy.Good, false)]
    [InlineData(PeerCopy.Good, true, true)]
    [InlineData(PeerCopy.FailedAudit, true)]
    [InlineData(PeerCopy.Unplugged, true)]
    [InlineData(PeerCopy.Draining, true)]
    [InlineData(PeerCopy.Releasing, true)]
    [InlineData(PeerCopy.Trashed, true)]
    public async Task ExpiredTrash_IsKept_UnlessAPeerKeepsAGoodCopy(
        PeerCopy copy, bool isKept, bool hasJustStarted = false)
    {
        await using var rig = new ReplicaRig();
        await rig.HoldAsync(0, 1);
        rig.Release(1);
        await rig.WaitUntilAsync(() => rig.GetSliceState(1).Trash, "slice 1 in the trash");
        rig.Core = PeerHoldingsRig.CreateCore(rig.Content.Entry, copy);
        var timings = TimingProfile.Drill with { TrashMs = 0, StartupQuietMs = hasJustStarted ? 1 : 0 };

        await rig.Queue.InvokeAsync(async stopping =>
        {
            await rig.Get<SliceTrashBin>().UpdateAsync(rig.Get<DonationLedger>().GetStatus(), timings, stopping);
            return true;
        });

        Assert.Equal(isKept, rig.GetSliceState(1).Trash);
    }
}
