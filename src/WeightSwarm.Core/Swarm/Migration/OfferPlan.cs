using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Swarm.Migration;

/// <summary>
/// The steps needed to get this node's submitted models into the catalogue. The node either adds them itself or
/// proposes them to the curators (the keys allowed to add models).
/// </summary>
public sealed class OfferPlan
{
    private readonly List<Hash256> _finished = [];
    private readonly List<PendingOffer> _refused = [];
    private readonly List<CatalogueEntry> _catalogue = [], _propose = [], _retract = [];

    private OfferPlan() { }

    /// <summary>Models to drop from the offer queue: catalogued, withdrawn or no longer shared.</summary>
    public IReadOnlyList<Hash256> Finished => _finished;
    /// <summary>Submitted models that were rejected, and whose rejection is not yet saved locally.</summary>
    public IReadOnlyList<PendingOffer> Refused => _refused;
    /// <summary>Catalogue entries that this node is authorised to sign, so that they need no proposal.</summary>
    public IReadOnlyList<CatalogueEntry> Catalogue => _catalogue;
    /// <summary>Catalogue entries to propose to the curators, in this order.</summary>
    public IReadOnlyList<CatalogueEntry> Propose => _propose;
    /// <summary>Catalogue entries whose proposals to retract. Publish <see cref="Propose"/> first.</summary>
    public IReadOnlyList<CatalogueEntry> Retract => _retract;

    /// <summary>
    /// Decides whether to catalogue, propose or drop each queued offer (oldest first). <paramref name="core"/>
    /// must already have the network rules. <paramref name="shared"/> lists the models that this node stores and still
    /// shares. The plan is empty while the wall clock may be wrong.
    /// </summary>
    public static OfferPlan Compute(
        SwarmCore core, IEnumerable<PendingOffer> submissions, IReadOnlySet<Hash256> shared,
        bool isFounder)
    {
        var plan = new OfferPlan();
        if (core.ClockSuspectReason is not null && !core.IsClockConfirmed) return plan;
        var records = core.ListRecords(r => r.Kind is RecordKind.Proposal or RecordKind.Refusal);
        var refusals = records.Where(r => IsRefusalForSelf(core, r)).ToLookup(RecordBodyCodec.GetModel);
        var live = records.Where(r => r.Kind == RecordKind.Proposal && r.Author == core.Self)
            .OrderBy(r => r.Seq).ToList();
        var budget = GetFreeBudget(core);
        List<PendingOffer> open = [];
        foreach (var submission in submissions)
        {
            var model = submission.Entry.ModelId;
            var catalogued = core.View?.Find(model)?.Entry;
            var entry = catalogued is null ? submission.Entry
                : submission.Entry with { Attachments = submission.Entry.ListUncatalogued(catalogued) };
            var proposal = live.Find(r => RecordBodyCodec.GetModel(r) == model);
            if (IsDecided(core, submission)) plan._finished.Add(model);
            // Commits of a catalogued model need no local copy of its weights.
            else if (catalogued is null && !shared.Contains(model))
            {
                plan._finished.Add(model);
                if (proposal is not null && submission.RejectionReason is null) plan._retract.Add(entry);
            }
            else if (submission.RejectionReason is not null) continue;
            else if (refusals[model].MaxBy(r => r.IssuedMs) is { } refusal && refusal.IssuedMs > submission.OverridesMs)
            {
                plan._refused.Add(submission with { RejectionReason = RecordBodyCodec.ReadRefusal(refusal).Reason });
                // A renewal that crossed with the rejection makes the proposal look open to curators.
                if (proposal?.IssuedMs >= refusal.IssuedMs) plan._retract.Add(entry);
            }
            else if (isFounder || MayAddAsCurator(core, entry, proposal, budget))
            {
                plan._catalogue.Add(entry);
                budget -= entry.Bytes;
            }
            else open.Add(submission with { Entry = entry });
        }
        plan.ChooseProposals(open, live, core.Now.UnixMs);
        return plan;
    }

    // Becoming a curator does not automatically accept the node's own open proposals.
    private static bool MayAddAsCurator(SwarmCore core, CatalogueEntry entry, Record? proposal, long budgetBytes) =>
        proposal is null && entry.Bytes <= budgetBytes && MayCurate(core, entry);

    /// <summary>Whether a model that this node submitted is withdrawn, or catalogued with its commits.</summary>
    public static bool IsDecided(SwarmCore core, PendingOffer submission) =>
        core.View?.Find(submission.Entry.ModelId) is { } catalogued
            ? submission.Entry.ListUncatalogued(catalogued.Entry).IsEmpty
            : GetWithdrawnMs(core, submission.Entry.ModelId) > submission.OverridesMs;

    /// <summary>
    /// Creates offers that disregard any earlier rejection or withdrawal of their models.
    /// </summary>
    public static IReadOnlyList<PendingOffer> CreateOverriding(
        SwarmCore core, IEnumerable<CatalogueEntry> entries, long nowMs)
    {
        var refusedMs = core.ListRecords(r => IsRefusalForSelf(core, r))
            .ToLookup(RecordBodyCodec.GetModel, r => r.IssuedMs);
        return [.. entries.Select(entry =>
            new PendingOffer(
                entry, nowMs, refusedMs[entry.ModelId].Append(GetWithdrawnMs(core, entry.ModelId)).Max()))];
    }

    // Every node keeps an author's newest 16 proposals, decided or not. So that a new proposal displaces a decided one,
    // any older open proposals are signed again first.
    private void ChooseProposals(List<PendingOffer> open, List<Record> live, long nowMs)
    {
        var liveModels = new SortedSet<Hash256>(live.Select(RecordBodyCodec.GetModel));
        var announced = open.Where(submission => liveModels.Contains(submission.Entry.ModelId)).ToList();
        var added = open.Where(submission => !liveModels.Contains(submission.Entry.ModelId))
            .Take(CatalogueProposal.MaxPerProposer - announced.Count).ToList();
        var toDisplace = live.Count + added.Count - CatalogueProposal.MaxPerProposer;
        foreach (var record in live)
        {
            var model = RecordBodyCodec.GetModel(record);
            if (announced.Find(submission => submission.Entry.ModelId == model) is { } submission)
            {
                if (toDisplace > 0 || IsOutdated(record, submission, nowMs)) _propose.Add(submission.Entry);
            }
            else if (toDisplace-- > 0) _retract.RemoveAll(entry => entry.ModelId == model);
        }
        _propose.AddRange(added.Select(submission => submission.Entry));
    }

    private static bool IsOutdated(Record proposal, PendingOffer submission, long nowMs)
    {
        var expiresSoon = proposal.IssuedMs + proposal.TtlMs - nowMs < GossipRecordSet.ProposalTtlMs / 2;
        var predatesOverride = proposal.IssuedMs < submission.OverridesMs && submission.OverridesMs <= nowMs;
        if (expiresSoon || predatesOverride) return true;
        var proposed = RecordBodyCodec.MapEntry(RecordBodyCodec.MapProposal(proposal).Entry);
        return !proposed.Equals(RecordBodyCodec.MapBoundedEntry(submission.Entry));
    }

    private static bool MayCurate(SwarmCore core, CatalogueEntry entry) =>
        entry.ListCommits().All(commit => core.Charter!.IsCurator(core.Self, commit.Model, core.Now.UnixMs))
        && core.FindWithdrawal(entry.ModelId) is not { ByFounder: true };

    private static bool IsRefusalForSelf(SwarmCore core, Record record) =>
        record.Kind == RecordKind.Refusal && RecordBodyCodec.GetProposer(record) == core.Self;

    private static long GetWithdrawnMs(SwarmCore core, Hash256 model) =>
        core.GetEntries(model).Where(e => !e.Entry.Active).Select(e => e.Dates.ChangedMs).DefaultIfEmpty().Max();

    private static long GetFreeBudget(SwarmCore core) =>
        core.Charter!.FindCurator(core.Self) is { BudgetBytes: > 0 } curator
        ? curator.BudgetBytes - (core.Curation.Accounts.GetValueOrDefault(core.Self)?.Bytes ?? 0) : long.MaxValue;
}
