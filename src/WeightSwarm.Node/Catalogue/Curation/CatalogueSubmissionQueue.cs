using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm.Migration;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>
/// Submits the local models that the owner chose to the network's catalogue. Adds them directly if this node is allowed
/// to, and otherwise asks for approval. Recomputes the <see cref="CatalogueSubmissionPlan"/> periodically and whenever
/// the catalogue changes.
/// </summary>
internal sealed partial class CatalogueSubmissionQueue(
    NetworkMembershipService network, SigningKeySelector keys, CatalogueService catalogue, NodeKey own, NodeStore store,
    SwarmHandle swarm, Clock clock, ILogger<CatalogueSubmissionQueue> log)
    : BackgroundLoop
{
    // At one round per second, this stays within the rate at which peers accept records.
    private const int MaxEntriesPerRound = 32;

    private long _dueMs;

    /// <summary>
    /// Durably queues models for the catalogue and publishes the first batch. The caller must hold
    /// <see cref="NetworkMembershipService.LockAsync"/>.
    /// </summary>
    internal async Task AddAsync(IEnumerable<PendingCatalogueSubmission> offers, CancellationToken cancellation)
    {
        store.Offers.Save(offers);
        ScheduleIn(0);
        await RunRoundAsync(cancellation);
    }

    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        var version = -1L;
        while (true)
        {
            await clock.WaitForPollAsync(TimeSpan.FromSeconds(1), stopping);
            if (version == swarm.CatalogueVersion && clock.Now.MonotonicMs < Volatile.Read(ref _dueMs)) continue;
            version = swarm.CatalogueVersion;
            await UpdateAsync(stopping);
        }
    }

    private async Task UpdateAsync(CancellationToken stopping)
    {
        using var membership = await network.LockAsync(stopping);
        ScheduleIn(TimingProfile.Real.PlanMs);
        if (store.Offers.IsEmpty) return;
        var (timings, isCaughtUp) = await swarm.QueryAsync(
            core => (core?.Charter?.Policy.Timings ?? TimingProfile.Real, core?.HasReconciled ?? false), stopping);
        // Until it has caught up, a node does not know what was accepted, rejected or withdrawn.
        var isReady = isCaughtUp || network.IsFounder;
        ScheduleIn(isReady ? timings.PlanMs : 5 * timings.TickMs);
        try
        {
            if (isReady) await RunRoundAsync(stopping);
        }
        catch (Exception e)
            when (e is CommandException or IOException or UnauthorizedAccessException or DaemonSetupException)
        {
            LogFailed(e.Message);
        }
    }

    private void ScheduleIn(long ms) => Volatile.Write(ref _dueMs, clock.Now.MonotonicMs + ms);

    private async Task RunRoundAsync(CancellationToken cancellation)
    {
        var (offers, isFounder) = (store.Offers.List(), network.IsFounder);
        var shared = store.Offers.ListHeld().Except(store.Unshared.List()).ToHashSet();
        var plan = await swarm.QueryAsync(
            core => core?.Charter is null
                ? null : CatalogueSubmissionPlan.Compute(core, offers, shared, isFounder), cancellation);
        if (plan is null) return;
        foreach (var entry in plan.Catalogue.Take(MaxEntriesPerRound))
        {
            using var key = await keys.FindForModelAsync(entry.Model, cancellation);
            if (key is not null) await catalogue.WriteAsync(key, entry, cancellation);
        }
        foreach (var entry in plan.Propose) await ProposeAsync(entry, GossipRecordSet.ProposalTtlMs, cancellation);
        foreach (var entry in plan.Retract) await ProposeAsync(entry, GossipRecordSet.RetractionTtlMs, cancellation);
        if (plan.Refused.Count > 0) store.Offers.Save(plan.Refused);
        if (plan.Finished.Count > 0) store.Offers.Remove(plan.Finished);
    }

    private Task ProposeAsync(CatalogueEntry entry, long ttlMs, CancellationToken cancellation) => swarm.PublishAsync(
        new RecordSigner(own, network.Network!.Value, store.Sequence).Create(
            RecordKind.Proposal, entry.ModelId.ToArray(), RecordBodyCodec.MapProposal(entry, ""), ttlMs, clock.Now),
        cancellation);

    [LoggerMessage(2470, LogLevel.Warning, "Could not submit queued models to the catalogue; will retry: {Problem}")]
    private partial void LogFailed(string problem);
}
