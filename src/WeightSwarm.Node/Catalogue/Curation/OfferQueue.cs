using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm.Migration;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>
/// Submits the local models that the owner chose to the network's catalogue. Adds them directly if this node is allowed
/// to, and otherwise asks for approval. Recomputes the <see cref="OfferPlan"/> periodically and whenever
/// the catalogue changes.
/// </summary>
public sealed partial class OfferQueue(
    NetworkMembershipService network, CatalogueService catalogue, NodeStore store, SwarmHandle swarm, Clock clock,
    ILogger<OfferQueue> log) : PeriodicLoop(clock)
{
    // At one round per second, this stays within the rate at which peers accept records.
    private const int MaxEntriesPerRound = 32;

    private long _dueMs, _catalogueVersion = -1;

    /// <inheritdoc/>
    protected override long IntervalMs => 1000;

    /// <inheritdoc/>
    protected override bool WaitsFirst => true;

    /// <summary>
    /// Durably queues models for the catalogue and publishes the first batch. The caller must hold
    /// <see cref="NetworkMembershipService.LockAsync"/>.
    /// </summary>
    public async Task AddAsync(IEnumerable<PendingOffer> offers, CancellationToken cancellation)
    {
        var pending = ListPending().ToDictionary(entry => entry.ModelId);
        store.Offers.Save(offers.Select(
            offer => offer with { Entry = offer.Entry.KeepCommitsOf(pending.GetValueOrDefault(offer.Entry.ModelId)) }));
        ScheduleIn(0);
        await RunRoundAsync(cancellation);
    }

    /// <summary>
    /// Queues a proposal for a local model. The caller must hold <see cref="NetworkMembershipService.LockAsync"/>.
    /// </summary>
    public async Task ProposeAsync(CatalogueEntry entry, CancellationToken cancellation) => await AddAsync(
        await swarm.QueryNetworkAsync(
            core => OfferPlan.CreateOverriding(core, [entry], Clock.Now.UnixMs), cancellation),
        cancellation);

    /// <summary>
    /// Queues a proposal of one commit of a catalogued or proposed model, and returns the commit. The caller must hold
    /// <see cref="NetworkMembershipService.LockAsync"/>.
    /// </summary>
    public async Task<ModelCommit> ProposeCommitAsync(
        CatalogueEntry entry, CommitAttachment commit, CancellationToken cancellation)
    {
        // The local copy keeps it even if it is refused, so there it must not take the name.
        store.Entries.Attach(entry.ModelId, [commit with { Aliases = ModelAliases.None.WithoutMain() }]);
        var proposed = (entry with { Attachments = [] }).Attach([commit]);
        await ProposeAsync(proposed, cancellation);
        return new ModelCommit(proposed, commit);
    }

    /// <summary>Lists the entries of this node's offers that have not been refused.</summary>
    public IEnumerable<CatalogueEntry> ListPending() =>
        store.Offers.List().Where(offer => offer.RejectionReason is null).Select(offer => offer.Entry);

    /// <inheritdoc/>
    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        if (_catalogueVersion == swarm.CatalogueVersion && Clock.Now.MonotonicMs < Volatile.Read(ref _dueMs)) return;
        _catalogueVersion = swarm.CatalogueVersion;
        using var membership = await network.LockAsync(stopping);
        ScheduleIn(TimingProfile.Real.PlanMs);
        if (store.Offers.IsEmpty) return;
        // Until it has caught up, a node does not know what was accepted, rejected or withdrawn.
        var isReady = network.IsFounder || await swarm.GetSnapshotAsync(stopping) is { HasReconciled: true };
        ScheduleIn(isReady ? swarm.Timings.PlanMs : 5 * swarm.Timings.TickMs);
        try
        {
            if (isReady) await RunRoundAsync(stopping);
        }
        catch (Exception e) when (e is CommandException or DaemonSetupException)
        {
            LogFailed(e.Message);
        }
    }

    private void ScheduleIn(long ms) => Volatile.Write(ref _dueMs, Clock.Now.MonotonicMs + ms);

    private async Task RunRoundAsync(CancellationToken cancellation)
    {
        var (offers, isFounder) = (store.Offers.List().Select(KeepCompleteCommits).ToList(), network.IsFounder);
        var shared = store.Offers.ListHeld().Except(store.Unshared.List()).ToHashSet();
        var plan = await swarm.QueryAsync(
            core => core?.Charter is null
                ? null : OfferPlan.Compute(core, offers, shared, isFounder), cancellation);
        if (plan is null) return;
        foreach (var entry in plan.Catalogue.Take(MaxEntriesPerRound))
            await catalogue.WriteIfAllowedAsync(entry, cancellation);
        foreach (var entry in plan.Propose)
            await catalogue.WriteProposalAsync(entry, GossipRecordSet.ProposalTtlMs, cancellation);
        foreach (var entry in plan.Retract)
            await catalogue.WriteProposalAsync(entry, GossipRecordSet.RetractionTtlMs, cancellation);
        if (plan.Refused.Count > 0) store.Offers.Save(plan.Refused);
        if (plan.Finished.Count > 0) store.Offers.Remove(plan.Finished);
    }

    // One commit that nobody can supply would block the whole proposal. Withdrawals concern only their own network.
    private PendingOffer KeepCompleteCommits(PendingOffer offer)
    {
        var complete = offer.Entry.Attachments
            .RemoveAll(one => !store.Content.Attachments.IsComplete(offer.Entry, one));
        return offer with { Entry = offer.Entry with { Attachments = complete } };
    }

    [LoggerMessage(2470, LogLevel.Warning, "Could not submit queued models to the catalogue; will retry: {Problem}")]
    private partial void LogFailed(string problem);
}
