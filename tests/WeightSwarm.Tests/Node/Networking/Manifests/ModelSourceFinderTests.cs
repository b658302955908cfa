using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Node.Networking.Manifests;

public sealed class ModelSourceFinderTests
{
    private readonly CatalogueEntry _entry = TestRecords.EntryValue("org/model");

    [Theory]
    [InlineData(PeerCopy.Good, false)]
    [InlineData(PeerCopy.Draining, false)]
    [InlineData(PeerCopy.Unplugged, true)]
    [InlineData(PeerCopy.FailedAudit, true)]
    public void TwoHolders_EndTheScarcity_OnlyIfTheyCanBeRead(PeerCopy copy, bool isScarce) => Assert.Equal(
        isScarce ? SliceSet.All(4) : SliceSet.Empty,
        ModelSourceFinder.GetScarceSlices(PeerHoldingsRig.CreateCore(_entry, copy, copy).Snapshot, _entry.ModelId));

    [Theory]
    [InlineData(PeerCopy.Good, true, 1)]
    [InlineData(PeerCopy.Releasing, true, 1)]
    [InlineData(PeerCopy.Trashed, true, 0)]
    [InlineData(PeerCopy.Unplugged, false, 0)]
    [InlineData(PeerCopy.FailedAudit, false, 0)]
    public void OnlyHolder_IsASource_IfItCanServeTheSlice(PeerCopy copy, bool isSource, int complete)
    {
        var core = PeerHoldingsRig.CreateCore(_entry, copy);
        Assert.Equal(isSource, ModelSourceFinder.GetSlicesWithoutSource(core.Snapshot, _entry.ModelId).IsEmpty);
        Assert.Equal(!isSource, ModelSourceFinder.GetSupply(core.Snapshot, _entry.ModelId, [0]).LacksHolder);
        Assert.Equal(complete, ModelSourceFinder.GetCompleteHolders(core.Snapshot, _entry.ModelId).Count);
    }

    [Fact]
    public void HolderThatFailedItsAudit_IsDialledOnlyAsALastResort()
    {
        var core = PeerHoldingsRig.CreateCore(_entry, PeerCopy.FailedAudit, PeerCopy.Good, PeerCopy.Unplugged);
        Assert.Equal(
            [PeerHoldingsRig.GetTorrentAddress(3)],
            ModelSourceFinder.GetSourceAddresses(core.Snapshot, _entry.ModelId));
        Assert.Equal(
            [PeerHoldingsRig.GetTorrentAddress(3)],
            ModelSourceFinder.GetHolderAddresses(core.Snapshot, _entry.ModelId));

        core = PeerHoldingsRig.CreateCore(_entry, PeerCopy.FailedAudit, PeerCopy.Unplugged);
        Assert.Equal(
            [PeerHoldingsRig.GetTorrentAddress(2)],
            ModelSourceFinder.GetSourceAddresses(core.Snapshot, _entry.ModelId));
    }
}
