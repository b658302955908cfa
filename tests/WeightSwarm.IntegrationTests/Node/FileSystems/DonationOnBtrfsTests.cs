using WeightSwarm.Core.Common.Identity;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.IntegrationTests.Node.FileSystems;

/// <summary>Device numbers of mounts are machine-wide, so these tests run alone.</summary>
[Collection(SerialTests.Name), Trait("runs", SerialTests.Name)]
public sealed class DonationOnBtrfsTests : IDisposable
{
    private const long Mega = 1_000_000;

    private readonly string _state = Directory.CreateTempSubdirectory("weightswarm-state-").FullName;
    private readonly NodeStore _store;
    private readonly DonationLedger _ledger;

    public DonationOnBtrfsTests()
    {
        _store = NodeStore.Open(_state, TimeProvider.System);
        _ledger = new DonationLedger(
            _store.Donations, NodeId.FromPublicKey("self"u8), _state, new LinuxVolumeInspector(), TimeProvider.System);
    }

    public void Dispose()
    {
        _store.Dispose();
        Directory.Delete(_state, recursive: true);
    }

    [BtrfsFact]
    public void TwoSubvolumes_ShareTheSpaceOfOneVolume()
    {
        using var volume = new BtrfsVolume(629 * Mega);
        volume.Mount("a", "first");
        volume.Mount("b", "second");
        Assert.True(_ledger.Donate(400 * Mega, volume.At("a", "donation")).Accepted);
        var second = _ledger.Donate(400 * Mega, volume.At("b", "donation"));
        Assert.Equal(DonateOutcome.TooLargeForVolume, second.Outcome);
        Assert.Contains("400.0 MB is already donated", second.Message, StringComparison.Ordinal);
        // Also rejected through the mount that contains both subvolumes.
        var again = _ledger.Donate(400 * Mega, volume.At("all", "second", "donation"));
        Assert.Equal(DonateOutcome.TooLargeForVolume, again.Outcome);
    }

    [BtrfsFact]
    public void RemountedVolume_IsPresentWithoutWarning()
    {
        using var volume = new BtrfsVolume(200 * Mega);
        volume.Unmount("all");
        volume.Mount("a", "first");
        var donation = _ledger.Donate(50 * Mega, volume.At("a", "donation")).Donation!;
        var before = _ledger.GetStatus(donation.Id)!;
        volume.Unmount("a");
        Assert.Equal(DonationState.Away, _ledger.GetStatus(donation.Id)!.State);
        // Another mount takes the old device number.
        using var between = new TmpfsVolume(Mega);
        volume.Mount("a", "first");
        var after = _ledger.GetStatus(donation.Id)!;
        Assert.Equal((DonationState.Present, ""), (after.State, after.Reason));
        Assert.NotEqual(before.Volume, after.Volume);
    }
}
