using System.Collections.Immutable;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Inventory;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Tests.Node.Storage.Donations;
using WeightSwarm.Tests.Node.Storage.Scrub;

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
    public async Task SlicesWithHardLinksElsewhere_AreNotOffered_UntilTheLinksAreGone()
    {
        await using var rig = new ReplicaRig();
        await rig.HoldAsync(0, 1);
        foreach (var (path, content) in ScrubbedModel.Files)
            Assert.True(HardLink.TryCreate(rig.GetFilePath(path), rig.At($"backup/{path}"), content.Length));
        var unfreed = new UnfreedSpaceTracker(rig.Store.Donations);
        var filter = new SharedDataFilter(rig.Get<ReplicaTable>(), unfreed);
        var demand = new FreeUpSpaceRequest(
            rig.Donation.Path, ReleaseReason.LowSpace, 1, DeadlineUnixMs: 1,
            ImmutableSortedDictionary<Hash256, SliceSet>.Empty.Add(rig.Key.Model, SliceSet.All(2)));
        FreeUpSpaceRequest? Apply(long nowMs) => filter.Apply(rig.Donation.Id, demand, nowMs, intervalMs: 10);

        await rig.WaitUntilAsync(() => Apply(0) is not null, "the survey");
        Assert.Empty(Apply(0)!.From);
        Assert.True(unfreed.SharedBytes[rig.Donation.Id] > 0);

        Directory.Delete(rig.At("backup"), recursive: true);
        await rig.WaitUntilAsync(() => Apply(10) is { From.Count: 1, DeadlineUnixMs: 1 }, "the next survey");
        Assert.Equal(0, unfreed.SharedBytes[rig.Donation.Id]);
    }
}
