using WeightSwarm.Control.Server;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Core.Swarm.Migration;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Lifecycle.Networks;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Networks;

/// <summary>Handles <c>network offer</c>, which submits local models to the network's catalogue.</summary>
public sealed class OfferHandler(
    NetworkMembershipService network, OfferQueue queue, ReplicaWorkQueue replicas,
    SwarmHandle swarm, OfferReporter reporter, Clock clock) : IControlHandler
{
    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs => [new("OfferModels", OfferAsync)];

    /// <summary>
    /// Queues the selected local models for submission to the network's catalogue. The reply lists them, and the other
    /// local models that could be submitted.
    /// </summary>
    /// <exception cref="CommandException">A named model cannot be offered; nothing was queued.</exception>
    internal async Task<OffersReply> OfferAsync(OfferSelection selection, CancellationToken cancellation)
    {
        using var membership = await network.LockAsync(cancellation);
        var models = reporter.LoadCandidates();
        var offers = reporter.LoadOffers();
        var named = OfferSelector.SelectNamed(models, selection);
        // A refused model is offered again only if it is named explicitly.
        var others = OfferSelector.SelectAll(models, selection)
            .Where(entry => !offers.ContainsKey(entry.ModelId)).Except(named).ToList();
        var added = await swarm.QueryNetworkAsync(core => CreateOffers(core, named, others), cancellation);
        if (added.Count > 0)
        {
            await queue.AddAsync(added, cancellation);
            await replicas.ReconcileAsync();
        }
        return await reporter.DescribeAsync(models, [.. added.Select(offer => offer.Entry.ModelId)], cancellation);
    }

    private List<PendingOffer> CreateOffers(
        SwarmCore core, IReadOnlyList<CatalogueEntry> named, IEnumerable<CatalogueEntry> others)
    {
        if (named.FirstOrDefault(entry => core.FindWithdrawal(entry.ModelId) is not null) is { } withdrawn)
            throw new CommandException(
                CommandExitCode.Refused, ErrorCode.Withdrawn,
                $"{withdrawn.Model} was withdrawn from this network; to bring it back, get its files with "
                    + "`weightswarm restore MODEL DIR`, then 'add' that folder");
        var nowMs = clock.Now.UnixMs;
        return
        [
            .. OfferPlan.CreateOverriding(core, named, nowMs),
            .. others.Where(entry => core.FindEntryRecord(entry.ModelId) is null)
                .Select(entry => new PendingOffer(entry, nowMs)),
        ];
    }
}
