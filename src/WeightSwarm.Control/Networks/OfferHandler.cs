using WeightSwarm.Control.Server;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Core.Swarm.Migration;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Lifecycle.Networks;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Networks;

/// <summary>Handles <c>network offer</c>, which submits local models and undoes withdrawals.</summary>
public sealed class OfferHandler(
    NetworkMembershipService network, OfferQueue queue, ReplicaWorkQueue replicas, CatalogueService catalogue,
    CommitCurator curator, SigningKeySelector keys, SwarmHandle swarm, OfferReporter reporter,
    ModelContentProvider contents, Clock clock) : IControlHandler
{
    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs => [new("OfferModels", OfferAsync)];

    /// <summary>
    /// Queues the selected local models for submission to the network's catalogue. The reply lists them, and the other
    /// local models that could be submitted. Withdrawn models that the founder selects are listed again at once.
    /// </summary>
    /// <exception cref="CommandException">A named model cannot be offered; nothing was queued.</exception>
    public async Task<OffersReply> OfferAsync(OfferSelection selection, CancellationToken cancellation)
    {
        using var membership = await network.LockAsync(cancellation);
        var models = reporter.LoadCandidates();
        var offers = reporter.LoadOffers();
        var (relisted, rest) = await SelectWithdrawnAsync(selection, models, cancellation);
        var named = await OfferSelector.SelectNamedAsync(models, rest, contents, cancellation);
        // A refused model is offered again only if it is named explicitly.
        var others = OfferSelector.SelectAll(models, selection)
            .Where(entry => !offers.ContainsKey(entry.ModelId)).Except(named).ToList();
        var added = await swarm.QueryNetworkAsync(core => CreateOffers(core, named, others), cancellation);
        var whole = relisted.Where(one => !one.IsAttached).Select(one => one.ModelId).ToList();
        if (whole.Count > 0) await catalogue.UndoWithdrawalsAsync(whole, cancellation);
        foreach (var commit in relisted.Where(one => one.IsAttached))
            await curator.UndoCommitWithdrawalAsync(commit, cancellation);
        if (added.Count > 0) await queue.AddAsync(added, cancellation);
        if (added.Count + relisted.Count > 0) await replicas.ReconcileAsync();
        var restored = relisted.Select(commit =>
            new OfferCandidate(commit.Entry, Slices: 0, OfferRestriction.None, IsUnshared: false) { Commit = commit });
        var shown = models.UnionBy(restored, model => model.Entry.ModelId);
        var selected = added.Select(offer => offer.Entry).Concat(relisted.ListEntries()).Select(entry => entry.ModelId);
        return await reporter.DescribeAsync([.. shown], [.. selected], cancellation);
    }

    /// <summary>Separates the models and commits to list again from the names of local models.</summary>
    private async Task<(List<ModelCommit> Relisted, OfferSelection Local)> SelectWithdrawnAsync(
        OfferSelection selection, IReadOnlyList<OfferCandidate> models, CancellationToken cancellation)
    {
        var isFounder = network.IsFounder;
        if (selection.WithdrawnWithinSeconds > 0 && !isFounder)
            throw keys.CreateRefusal(
                ErrorCode.NoFounder, "only the founder can undo withdrawals: run this on the founder's node");
        var (withdrawals, view) =
            await swarm.QueryNetworkAsync(core => (core.ListWithdrawals(), core.View), cancellation);
        var known = withdrawals.Select(one => one.Entry).Concat((view?.Models ?? []).Select(model => model.Entry))
            .ToDictionary(entry => entry.ModelId);
        var relisted = WithdrawalSelector.SelectRecent(withdrawals, selection.WithdrawnWithinSeconds, clock.Now)
            .ConvertAll(entry => entry.FirstCommit);
        var local = new OfferSelection();
        foreach (var name in selection.Models)
        {
            var found = await WithdrawalSelector.FindAsync(name, known, models, contents, cancellation);
            // A model that is already back is accepted, so that the command can be repeated.
            if (found is not null && (isFounder || found.IsAttached)) relisted.Add(found);
            else if (found is { Entry.Active: false }) throw CreateWithdrawnError(found.Entry);
            else local.Models.Add(name);
        }
        return ([.. relisted.DistinctBy(one => one.ExactName)], local);
    }

    private CommandException CreateWithdrawnError(CatalogueEntry entry) => keys.CreateRefusal(
        ErrorCode.Withdrawn,
        $"{entry.Model} was withdrawn from this network; to bring it back, ask the founder to run " +
        $"\"{WithdrawalDiagnostics.FormatUndo(entry)}\"");

    private List<PendingOffer> CreateOffers(
        SwarmCore core, IReadOnlyList<CatalogueEntry> named, IEnumerable<CatalogueEntry> others)
    {
        if (named.FirstOrDefault(entry => core.FindWithdrawal(entry.ModelId) is not null) is { } withdrawn)
            throw CreateWithdrawnError(withdrawn);
        var nowMs = clock.Now.UnixMs;
        return
        [
            .. OfferPlan.CreateOverriding(core, named, nowMs),
            .. others.Where(entry => core.FindEntryRecord(entry.ModelId) is null
                    || ModelListing.Find(core, entry.ModelId).LacksCommitsOf(entry))
                .Select(entry => new PendingOffer(entry, nowMs)),
        ];
    }
}
