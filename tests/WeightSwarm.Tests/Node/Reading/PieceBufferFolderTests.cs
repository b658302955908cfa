using WeightSwarm.Node.Reading;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Tests.Node.Storage.Replicas;

namespace WeightSwarm.Tests.Node.Reading;

public sealed class PieceBufferFolderTests : IAsyncDisposable
{
    private readonly ReplicaRig _rig = new();

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public void SpaceThatABufferTakesFromTheReserve_CostsNoReplica()
    {
        var ledger = _rig.Get<DonationLedger>();
        var folder = new PieceBufferFolder(
            _rig.Content, _rig.Get<StateFolder>(), _rig.Get<IVolumeInspector>(), ledger.Borrowed);

        var bytes = folder.Reserve(buffered: 0, needed: [0]) * _rig.Content.Metainfo.PieceLength;
        Assert.True(GetExcessBytes() <= 0);
        folder.Dispose();

        Assert.Equal(bytes, GetExcessBytes());
        Assert.False(Directory.Exists(folder.Path));

        long GetExcessBytes() => SpaceToFreeCalculator.GetExcessBytes(
            Assert.Single(ledger.GetStatus()) with { VolumeFreeBytes = _rig.Donation.ReserveBytes - bytes });
    }
}
