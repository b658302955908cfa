using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Lifecycle.Networks;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Networks;

/// <summary>Lists the local models that are, or could be, offered to the network's catalogue.</summary>
public sealed class OfferReporter(
    SwarmHandle swarm, ListingLookup statuses, NetworkMembershipService network, NodeStore store,
    IReadOnlyReplicaTable table)
{
    internal IReadOnlyList<OfferCandidate> LoadCandidates() =>
        OfferSelector.Load(store, table);

    internal Dictionary<Hash256, PendingOffer> LoadOffers() =>
        store.Offers.List().ToDictionary(offer => offer.Entry.ModelId);

    /// <summary>Describes the selected models, and the shared ones of which the catalogue lacks a commit.</summary>
    internal async Task<OffersReply> DescribeAsync(
        IReadOnlyList<OfferCandidate> models, HashSet<Hash256> selected, CancellationToken cancellation)
    {
        var offers = LoadOffers();
        // HasReconciled depends on the core's time, which does not advance while the core is idle.
        swarm.Post(new CoreInput.Tick());
        var snapshot = await swarm.RequireSnapshotAsync(cancellation);
        var listings = await statuses.FindAsync([.. models.Select(model => model.Entry.ModelId)], cancellation);
        var isCaughtUp = snapshot.Charter is not null && (snapshot.HasReconciled || network.IsFounder);
        var reply = new OffersReply { CaughtUp = isCaughtUp };
        var labels = new ModelLabels(models.Select(model => model.Entry));
        foreach (var (model, (id, listing)) in models.Zip(listings))
        {
            var state = listing.LacksCommitsOf(model.Entry) ? ListingState.Local : listing.State;
            if (selected.Contains(id) || (!model.IsUnshared && state is ListingState.Local or ListingState.Proposed))
                reply.Models.Add(Describe(model, offers.GetValueOrDefault(id), state, labels));
        }
        return reply;
    }

    private static OfferInfo Describe(
        OfferCandidate model, PendingOffer? offer, ListingState state, ModelLabels labels) => new()
        {
            Name = model.Commit.Model,
            Revision = model.Commit.Revision,
            Selection = labels.GetSelection(model.Entry),
            InfoHashV2 = model.Entry.ModelId.ToString(),
            Bytes = (ulong)model.Commit.Bytes,
            Slices = (uint)model.Entry.Slices,
            SlicesHeld = (uint)model.Slices,
            State = (offer switch
            {
                _ when state == ListingState.Catalogued => OfferState.Catalogued,
                null => OfferState.NotOffered,
                { RejectionReason: null } => OfferState.Offered,
                _ => OfferState.Refused,
            }).ToName(),
            Restriction = model.Restriction switch
            {
                OfferRestriction.Private => "private",
                OfferRestriction.Withdrawn => "withdrawn",
                _ => "",
            },
        };
}
