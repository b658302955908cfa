using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas;

namespace WeightSwarm.Tests.Node.Storage.Replicas;

public sealed class OneCopyConsentsTests : IAsyncLifetime
{
    private readonly ReplicaRig _rig = new();

    private IReplicaOperations Operations => _rig.Get<IReplicaOperations>();

    private OneCopyConsents Consents => _rig.Get<OneCopyConsents>();

    public async ValueTask InitializeAsync() => await _rig.HoldAsync(0, 1);

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Consent_EndsWhenItsHandoverIsCancelled(bool isShrink)
    {
        var quotaBytes = isShrink ? _rig.Get<DonationLedger>().GetStatus(_rig.Donation.Id)!.UsedBytes / 2 : 0;
        await Operations.ChangeDonationAsync(quotaBytes, _rig.Donation.Path, deadlineMs: null);
        await Operations.LeaveOneCopyAsync([_rig.Key.Model]);
        Assert.Equal([_rig.Key.Model], Consents.List());

        await Operations.ChangeDonationAsync(50_000_000, _rig.Donation.Path, deadlineMs: null);
        await Operations.ChangeDonationAsync(quotaBytes, _rig.Donation.Path, deadlineMs: null);

        Assert.Empty(Consents.List());
    }

    [Fact]
    public async Task Consent_WithoutAHandover_IsNotKept()
    {
        await Operations.LeaveOneCopyAsync([_rig.Key.Model]);

        Assert.Empty(Consents.List());
    }
}
