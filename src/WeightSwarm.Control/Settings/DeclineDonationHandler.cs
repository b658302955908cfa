using WeightSwarm.Control.Server;
using WeightSwarm.Node.State.Store;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Settings;

/// <summary>Records that the owner skipped the donation, in <c>setup</c> or in the dashboard's first steps.</summary>
public sealed class DeclineDonationHandler(NodeStore store) : IControlHandler
{
    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs => [new("DeclineDonation", DeclineAsync)];

    /// <summary>Whether the owner has declined to donate space.</summary>
    public bool IsDeclined => store.Values.DonationDeclined.Get();

    /// <summary>Stores the decision. Existing donations are unaffected.</summary>
    public Task<DeclineDonationReply> DeclineAsync(CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        store.Values.DonationDeclined.Save(true);
        return Task.FromResult(new DeclineDonationReply());
    }
}
