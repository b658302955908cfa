using System.Collections.Concurrent;
using Google.Protobuf;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>Signs and publishes catalogue entries and the network rules. Writes are durable on return.</summary>
public sealed class CatalogueService(SigningKeySelector keys, SwarmHandle swarm, NodeStore store, Clock clock)
    : IDisposable
{
    // Writes read the current record first, and automatic ones run concurrently with the owner's commands.
    private readonly SemaphoreSlim _writing = new(1, 1);
    private readonly ConcurrentDictionary<RecordKey, Record> _signedRules = [];

    /// <inheritdoc/>
    public void Dispose() => _writing.Dispose();

    /// <summary>
    /// Writes a catalogue entry. A model that is already listed keeps the date on which it was added, because a
    /// curator's size limit is allotted to its oldest models first.
    /// </summary>
    /// <exception cref="CommandException">The model is new, and its revision is a substitute ID.</exception>
    public async Task WriteAsync(CatalogueSigningKey key, CatalogueEntry entry, CancellationToken cancellation)
    {
        if (entry.Active && (await swarm.GetViewAsync(cancellation))?.Find(entry.ModelId) is null)
            await swarm.CheckNotSubstituteAsync(entry.Model, entry.Revision, cancellation);
        await ListAsync(key, entry, cancellation);
    }

    private Task ListAsync(CatalogueSigningKey key, CatalogueEntry entry, CancellationToken cancellation) => WriteAsync(
        key,
        core => GetDatesToKeep(core, key.Author.Id, entry.ModelId) is { } dates
            ? RecordBodyCodec.MapEntry(entry, dates) : RecordBodyCodec.MapEntry(entry),
        cancellation);

    /// <summary>Writes an entry for a follow rule. It loses to a withdrawal that this node has not seen.</summary>
    public async Task WriteUnattendedAsync(
        CatalogueSigningKey key, CatalogueEntry entry, CancellationToken cancellation) =>
        await WriteAsync(await ForRuleAsync(key, entry, cancellation), entry, cancellation);

    // The withdrawal may be that of another revision, which only MissedWithdrawalLoop can apply to this one.
    private async Task<CatalogueSigningKey> ForRuleAsync(
        CatalogueSigningKey key, CatalogueEntry entry, CancellationToken cancellation)
    {
        if (!await swarm.QueryNetworkAsync(core => core.IsSynchronised, cancellation))
            store.Values.AddedWhileBehind(entry.ModelId).Save(clock.Now.UnixMs);
        return await ForAmendmentAsync(key, cancellation);
    }

    /// <summary>Catalogues a model, or adds its commits to the entry that it has, if this node may.</summary>
    internal async Task WriteIfAllowedAsync(CatalogueEntry entry, CancellationToken cancellation)
    {
        using var key = keys.FindForModel(entry.Model);
        if (key is null) return;
        if (await AmendAsync(key, entry.ModelId, current => current.Attach(entry.Attachments), cancellation) is null)
            await ListAsync(key, entry, cancellation);
    }

    /// <summary>
    /// Writes an entry from another network. The latest revision answers for its name, so the entry is dated before
    /// those of the <paramref name="newer"/> ids (hex, oldest first) that were mirrored first.
    /// </summary>
    public async Task WriteMirroredAsync(
        CatalogueEntry entry, IReadOnlyList<string> newer, CancellationToken cancellation)
    {
        using var key = keys.RequireForModel(entry.Model);
        var nowMs = clock.Now.UnixMs;
        // A date in the future would keep a branch at this revision.
        entry = entry with { Aliases = entry.Aliases.WithTimes(one => Math.Min(one.SeenMs, nowMs)) };
        var view = await swarm.GetViewAsync(cancellation);
        var body = newer.Select((id, index) => view?.Find(new(Convert.FromHexString(id)))?.AddedMs - index - 1).Min()
            is { } addedMs
            ? RecordBodyCodec.MapEntry(entry, new(addedMs, ulong.MaxValue, nowMs)) : RecordBodyCodec.MapEntry(entry);
        await WriteAsync(await ForAmendmentAsync(key, cancellation), _ => body, cancellation);
    }

    /// <summary>Publishes this node's proposal of a model, or its retraction, depending on the lifetime.</summary>
    internal Task WriteProposalAsync(CatalogueEntry entry, long ttlMs, CancellationToken cancellation) =>
        swarm.PublishAsync(
            keys.CreateOwnSigner().Create(
                RecordKind.Proposal, entry.ModelId.ToArray(), RecordBodyCodec.MapProposal(entry, ""), ttlMs, clock.Now),
            cancellation);

    /// <summary>
    /// Runs <paramref name="compose"/> on the swarm event loop and publishes the catalogue entry it returns, if any.
    /// </summary>
    internal Task WriteAsync(
        CatalogueSigningKey key, Func<SwarmCore, V1.Entry?> compose, CancellationToken cancellation) =>
        SignAsync(
            key, core => compose(core) is { } body ? [ListingDraft.ForEntry(core, key.Author.Id, body)] : [],
            cancellation);

    /// <summary>Signs the statements about a model's commits that <paramref name="compose"/> returns.</summary>
    internal async Task WriteCommitsAsync(
        CatalogueSigningKey key, Hash256 model, Func<SwarmCore, IEnumerable<CommitAttachment>> compose,
        CancellationToken cancellation) => await SignAsync(
        await ForAmendmentAsync(key, cancellation),
        core => [ListingDraft.ForCommits(core, key.Author.Id, model, compose(core))], cancellation);

    /// <summary>The one way to sign entries and commits. <paramref name="draft"/> runs on the event loop.</summary>
    private Task SignAsync(
        CatalogueSigningKey key, Func<SwarmCore, List<ListingDraft>> draft, CancellationToken cancellation) =>
        PublishAllAsync(async () =>
        {
            var (drafts, view) = await swarm.QueryNetworkAsync(core => (draft(core), core.View), cancellation);
            List<Record> records = [];
            foreach (var one in drafts)
            {
                // The commits come first, because the entry may be all that has kept some of them so far.
                records.AddRange(key.Author.CreateAll(one.ListCommitRecords(clock.Now.UnixMs), clock.Now));
                if (one.Entry is not { } body) continue;
                records.Add(key.Author.CreatePermanent(
                    RecordKind.Entry, body.InfoHashV2.Span, body, one.Current, clock.Now,
                    GetEarliestDateMs(body, view), key.Step));
            }
            return records;
        }, cancellation);

    /// <summary>
    /// Makes a key's entries lose to any withdrawal or new target that this node has not seen. A curator that is
    /// synchronised has seen all of its own, and two of its records with one number would pass for a cloned node.
    /// </summary>
    private async Task<CatalogueSigningKey> ForAmendmentAsync(
        CatalogueSigningKey key, CancellationToken cancellation) =>
        key.Curator is not null && await swarm.QueryNetworkAsync(core => core.IsSynchronised, cancellation)
            ? key : key with { Step = 1 };

    /// <summary>Like <see cref="UpdateAsync"/>, for additions that must not undo a decision.</summary>
    internal async Task<CatalogueEntry?> AmendAsync(
        CatalogueSigningKey key, Hash256 model, Func<CatalogueEntry, CatalogueEntry> change,
        CancellationToken cancellation) =>
        await UpdateAsync(await ForAmendmentAsync(key, cancellation), model, change, cancellation);

    /// <summary>
    /// Changes a catalogued model's entry atomically and returns it; null if the model is no longer catalogued.
    /// <paramref name="change"/> must not block.
    /// </summary>
    internal async Task<CatalogueEntry?> UpdateAsync(
        CatalogueSigningKey key, Hash256 model, Func<CatalogueEntry, CatalogueEntry> change,
        CancellationToken cancellation)
    {
        CatalogueEntry? updated = null;
        await WriteAsync(key, core =>
        {
            if (GetDatesToKeep(core, key.Author.Id, model) is not { } dates) return null;
            updated = change(core.View!.Find(model)!.Entry);
            return RecordBodyCodec.MapEntry(updated, dates);
        }, cancellation);
        return updated;
    }

    /// <summary>
    /// Signs new network rules, and returns false instead if <paramref name="before"/> is no longer current. Only for
    /// <see cref="RuleSigner"/>, which keeps the models that the new rules would drop.
    /// </summary>
    internal async Task<bool> TryReplaceCharterAsync(
        CatalogueSigningKey founder, Charter before, Charter after, CancellationToken cancellation)
    {
        var isCurrent = false;
        await ReplaceAsync(founder, RecordKind.Charter, [], core =>
        {
            isCurrent = ReferenceEquals(core.Charter, before);
            return isCurrent ? RecordBodyCodec.MapCharter(after with { FounderNode = core.Self }) : null;
        }, cancellation);
        return isCurrent;
    }

    /// <summary>
    /// Names this node in the network rules as the founder's. It is signed like a renewal, so that a node that was
    /// restored from a backup cannot undo later changes. Only for <see cref="RuleSigner"/>, which first approves the
    /// node that <paramref name="before"/> names. Does nothing if those rules are no longer current.
    /// </summary>
    internal Task SetFounderNodeAsync(CatalogueSigningKey key, Charter before, CancellationToken cancellation) =>
        PublishAsync(
            () => swarm.QueryNetworkAsync(
                core => !ReferenceEquals(core.Charter, before) ? null : key.Author.Renew(
                    core.FindRecord(RecordKey.Create(key.Author.Id, RecordKind.Charter, []))!, core.Now.UnixMs,
                    swarm.Timings.ClockSkewMs, RecordBodyCodec.MapCharter(before with { FounderNode = core.Self })),
                cancellation),
            cancellation);

    /// <summary>Whether rules or a page of members are the last version that this process signed.</summary>
    internal bool HasSigned(Record record) => _signedRules.GetValueOrDefault(record.Key)?.Id == record.Id;

    /// <summary>
    /// Changes a key's list of members, and signs the pages of <paramref name="nodes"/>. <paramref name="change"/> is
    /// called repeatedly.
    /// </summary>
    /// <exception cref="CommandException">The list would be too long. Nothing has changed.</exception>
    internal async Task ChangeMembersAsync(
        CatalogueSigningKey key, IEnumerable<NodeId> nodes, Func<MemberList, MemberList> change,
        CancellationToken cancellation)
    {
        var pages = nodes.Select(MemberList.GetPage).Distinct().ToList();
        foreach (var page in pages)
            await ReplaceAsync(key, RecordKind.MemberList, [page], core =>
            {
                var before = core.GetMemberList(key.Author.Id);
                var after = change(before);
                if (pages.Max(after.Count) > MemberList.MaxPerPage)
                    throw new CommandException(
                        ErrorCode.TooManyMembers,
                        $"this key's list of {before.Approved.Count + before.Blocked.Count} nodes is full: " +
                        "unblock or unapprove some that have left; `weightswarm network members` lists them");
                return after.Write(page);
            }, cancellation);
    }

    /// <summary>
    /// Renews the due records that this node signed as <paramref name="curator"/> or, if that is null, as the
    /// founder. Returns their number.
    /// </summary>
    internal async Task<int> RenewDueAsync(Curator? curator, CancellationToken cancellation)
    {
        var skewMs = swarm.Timings.ClockSkewMs;
        var due = await swarm.QueryNetworkAsync(core =>
        {
            var author = curator?.Key ?? new NodeId(core.Network.Hash);
            return core.ListRecords(
                    r => r.Author == author && ExpiringCatalogueRecordSelector.IsDue(r, core.Now.UnixMs, skewMs))
                .Take(ExpiringCatalogueRecordSelector.BatchSize).ToList();
        }, cancellation);
        if (due.Count == 0) return 0;
        using var key = curator is null ? keys.LoadFounder() : keys.AsCurator(curator);
        foreach (var record in due) await RenewAsync(key, record, cancellation);
        return due.Count;
    }

    /// <summary>
    /// Re-signs the network rules or a catalogue entry with today's date. Does nothing if the record has been
    /// replaced, this node is not caught up with the network, or the system clock is no longer trusted.
    /// </summary>
    private Task RenewAsync(CatalogueSigningKey key, Record record, CancellationToken cancellation) => PublishAsync(
        async () =>
        {
            var (isDue, nowMs, timings) = await swarm.QueryNetworkAsync(
                core => (core.IsCaughtUp && core.FindRecord(record.Key)?.Id == record.Id, core.Now.UnixMs,
                    core.Charter?.Policy.Timings ?? TimingProfile.Real), cancellation);
            return isDue ? key.Author.Renew(record, nowMs, timings.ClockSkewMs) : null;
        },
        cancellation);

    private Task ReplaceAsync(
        CatalogueSigningKey key, RecordKind kind, byte[] subject, Func<SwarmCore, IMessage?> compose,
        CancellationToken cancellation) => PublishAsync(
        async () =>
        {
            var (body, current) = await swarm.QueryNetworkAsync(
                core => (compose(core), core.FindRecord(RecordKey.Create(key.Author.Id, kind, subject))), cancellation);
            return body is null ? null
                : key.Author.CreatePermanent(kind, subject, body, current, clock.Now, step: key.Step);
        },
        cancellation);

    // Without a recorded `main`, the newest revision is served, so a wrong clock must not backdate a new one.
    private static long GetEarliestDateMs(V1.Entry added, SwarmView? view) => added.Dates is null
        ? view?.Models.Where(other => other.Entry.Model == added.Model).Max(other => (long?)other.AddedMs + 1) ?? 0
        : 0;

    private Task PublishAsync(Func<Task<Record?>> sign, CancellationToken cancellation) =>
        PublishAllAsync(async () => await sign() is { } record ? [record] : [], cancellation);

    private async Task PublishAllAsync(Func<Task<List<Record>>> sign, CancellationToken cancellation)
    {
        await _writing.WaitAsync(cancellation);
        try
        {
            var records = await sign();
            foreach (var record in records.Where(r => !r.IsListing)) _signedRules[record.Key] = record;
            await Task.WhenAll(records.Select(record => swarm.PublishAsync(record, cancellation)));
        }
        finally
        {
            _writing.Release();
        }
    }

    private CatalogueEntryDates? GetDatesToKeep(SwarmCore core, NodeId author, Hash256 model)
    {
        if (core.View?.Find(model) is not { } view) return null;
        var own = core.GetEntries(model).FirstOrDefault(e => e.Author == author && e.Entry.Active);
        return new CatalogueEntryDates(view.AddedMs, own?.Dates.AddedSeq ?? ulong.MaxValue, clock.Now.UnixMs);
    }

    /// <summary>
    /// Withdraws a model from the catalogue: no more replicas are made, and none is deleted. Returns the entry and the
    /// number of other signing keys that still list the model.
    /// </summary>
    /// <exception cref="CommandException">The entry belongs to another curator.</exception>
    public async Task<(CatalogueEntry Entry, int Others)> WithdrawAsync(
        CatalogueEntry entry, CancellationToken cancellation)
    {
        using var key = keys.RequireForModel(entry.Model);
        var others = await CheckWithdrawalAsync(entry, cancellation);
        if (key.Curator is not null) await WithdrawTakenOverAsync(key, cancellation);
        await WriteAsync(key, entry with { Active = false, Attachments = [] }, cancellation);
        store.Values.WithdrawnHere(entry.ModelId).Save(clock.Now.UnixMs);
        return (entry, others);
    }

    /// <summary>Returns the number of other signing keys that would still list a model after its withdrawal.</summary>
    /// <exception cref="CommandException">This node may not withdraw the model.</exception>
    public async Task<int> CheckWithdrawalAsync(CatalogueEntry entry, CancellationToken cancellation)
    {
        using var key = keys.RequireForModel(entry.Model);
        var authors = await swarm.GetEntriesByAuthorAsync(entry.ModelId, cancellation);
        var isFounder = key.Curator is null;
        if (!isFounder && !authors.ContainsKey(key.Author.Id))
            throw new CommandException(
                ErrorCode.NotYours,
                $"{entry.Model} was catalogued by another node: only that node or the founder can withdraw it");
        return isFounder ? 0 : authors.Count - 1;
    }

    /// <summary>
    /// Lists withdrawn models again with the founder's key, and skips any others. It needs none of their data. They
    /// keep the dates on which they were added, so that an old revision does not become the latest.
    /// </summary>
    /// <exception cref="CommandException">This node does not have the founder's key.</exception>
    public async Task UndoWithdrawalsAsync(IEnumerable<Hash256> models, CancellationToken cancellation)
    {
        using var key = keys.LoadFounder();
        foreach (var batch in models.Chunk(ExpiringCatalogueRecordSelector.BatchSize))
            await SignAsync(key, core => [.. Draft(core, batch)], cancellation);

        IEnumerable<ListingDraft> Draft(SwarmCore core, Hash256[] batch)
        {
            foreach (var (entry, _) in batch.Select(core.FindWithdrawal).OfType<ModelWithdrawal>())
            {
                var first = core.GetEntries(entry.ModelId).MinBy(signed => signed.Dates.AddedMs)!;
                var dates = first.Dates with { ChangedMs = clock.Now.UnixMs };
                yield return ListingDraft.ForAdoption(
                    core, key.Author.Id, RecordBodyCodec.MapEntry(entry with { Active = true }, dates));
            }
        }
    }

    /// <summary>
    /// Withdraws a curator's entries that the founder took over when it lowered the budget. Their models stay listed.
    /// Once space in the budget is freed, those entries would count again, and could displace newer ones.
    /// </summary>
    private async Task WithdrawTakenOverAsync(CatalogueSigningKey key, CancellationToken cancellation)
    {
        var (records, budgets) = await swarm.GetAuthoredAsync(key.Author.Id, cancellation);
        foreach (var over in records.Where(r => r.Kind == RecordKind.Entry).Select(RecordBodyCodec.ReadCuratedEntry)
            .Where(own => !budgets.IsWithinBudget(own)))
            await WriteAsync(
                key,
                core => core.GetEntries(over.Entry.ModelId).Any(e => e.Author.Hash == core.Network.Hash)
                    ? RecordBodyCodec.MapEntry(over.Entry with { Active = false }, over.Dates) : null,
                cancellation);
    }

    /// <summary>Throws if a new model would exceed the curator's budget, the total size of models it may add.</summary>
    public async Task CheckBudgetAsync(string model, long bytes, CancellationToken cancellation)
    {
        using var key = keys.FindForModel(model);
        if (key?.Curator is not { BudgetBytes: > 0 } curator) return;
        var budgets = (await swarm.RequireSnapshotAsync(cancellation)).Curation;
        var used = budgets.Accounts.GetValueOrDefault(curator.Key)?.Bytes ?? 0;
        if (bytes <= curator.BudgetBytes - used) return;
        throw new CommandException(
            ErrorCode.OverBudget,
            $"{model} is {ByteSize.Format(bytes)}, and this node has already used " +
            $"{ByteSize.Format((ulong)used)} of its {ByteSize.Format(curator.BudgetBytes)} budget: ask the founder " +
            "for a larger budget, or withdraw a model");
    }

    /// <summary>Throws if this node is no longer a curator, or the model was withdrawn during its download.</summary>
    public async Task CheckUnattendedAsync(CatalogueEntry entry, CancellationToken cancellation)
    {
        using var key = keys.RequireForModel(entry.Model);
        if ((await swarm.ListWithdrawnAsync(cancellation)).Any(withdrawn => withdrawn.ModelId == entry.ModelId
            || withdrawn.Model.Equals(entry.Model, StringComparison.OrdinalIgnoreCase)))
            throw new CommandException(ErrorCode.Withdrawn, $"{entry.Model} was withdrawn from the catalogue");
    }

    /// <summary>Whether the key that this node would sign with has an entry that lists the model.</summary>
    public async Task<bool> IsAuthorAsync(ModelCommit commit, CancellationToken cancellation)
    {
        using var key = keys.FindForModel(commit.Model);
        return key is not null && await IsAuthorAsync(key, commit.Entry, cancellation);
    }

    internal async Task<bool> IsAuthorAsync(
        CatalogueSigningKey key, CatalogueEntry entry, CancellationToken cancellation) =>
        (await swarm.GetEntriesByAuthorAsync(entry.ModelId, cancellation)).ContainsKey(key.Author.Id);

    /// <summary>
    /// Changes this node's own entry for a model, as it is now. Returns false if it has none, so a slow caller cannot
    /// list a model again after its withdrawal, or in another network.
    /// </summary>
    public async Task<bool> TryAmendAsync(
        CatalogueEntry entry, Func<CatalogueEntry, CatalogueEntry> change, CancellationToken cancellation)
    {
        using var key = keys.FindForModel(entry.Model);
        return key is not null && await IsAuthorAsync(key, entry, cancellation)
            && await AmendAsync(key, entry.ModelId, change, cancellation) is not null;
    }

    /// <summary>
    /// Checks that a new model has a licence, and that this node may catalogue or propose it. Call it before the model
    /// is downloaded or hashed. <paramref name="cardProblem"/> says why the model card's licence cannot be used.
    /// </summary>
    /// <exception cref="CommandException">There is no network or licence, or a limit would be exceeded.</exception>
    public async Task CheckNewAsync(
        ModelName name, long bytes, string licence, string cardProblem, CancellationToken cancellation)
    {
        swarm.RequireCharter();
        if (licence.Length == 0) throw CreateNoLicenceError(name.ToString(), cardProblem);
        await CheckBudgetAsync(name.ToString(), bytes, cancellation);
        using var key = keys.FindForModel(name.ToString());
        if (key is not null) return;
        var open = await CountOpenProposalsAsync(cancellation);
        if (open >= CatalogueProposal.MaxPerProposer)
            throw new CommandException(
                ErrorCode.TooManyProposals,
                $"this node has {open} models awaiting approval for the catalogue, and the limit is " +
                $"{CatalogueProposal.MaxPerProposer}: wait until some are accepted " +
                "(`weightswarm proposals` lists them)");
    }

    /// <summary>Returns how much more this node may add under a name. A limit that does not apply is null.</summary>
    public async Task<(long? Bytes, int? Proposals)> GetAllowanceAsync(string model, CancellationToken cancellation)
    {
        using var key = keys.FindForModel(model);
        if (key is null) return (null, CatalogueProposal.MaxPerProposer - await CountOpenProposalsAsync(cancellation));
        if (key.Curator is not { BudgetBytes: > 0 } curator) return default;
        var accounts = (await swarm.RequireSnapshotAsync(cancellation)).Curation.Accounts;
        return (curator.BudgetBytes - (accounts.GetValueOrDefault(curator.Key)?.Bytes ?? 0), null);
    }

    private async Task<int> CountOpenProposalsAsync(CancellationToken cancellation) =>
        (await swarm.ListProposalsAsync(cancellation))
            .Count(proposal => proposal.Proposer == swarm.Current?.Self && proposal.RejectionReason is null);

    /// <summary>Creates the error for a new model whose licence is unknown.</summary>
    public static CommandException CreateNoLicenceError(string name, string cardProblem) => new(
        ErrorCode.NoLicence,
        $"{name} is not catalogued yet: look up its licence in its model card or licence file, and give it with " +
            "--licence as an SPDX ID, or as LicenseRef-NAME for custom terms"
            + (cardProblem.Length == 0 ? "" : $"; the licence in its model card cannot be used: {cardProblem}"));
}
