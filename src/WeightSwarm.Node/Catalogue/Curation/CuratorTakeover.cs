using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>
/// How many of a curator's catalogue entries the founder re-signed, and how many were dropped. Existing replicas of
/// dropped entries stay where they are.
/// </summary>
public readonly record struct CuratorTakeoverResult(int TakenOver, int Dropped)
{
    /// <summary>The names of the commits that were withdrawn from models, as NAME@REVISION.</summary>
    public IReadOnlyList<string> WithdrawnCommits { get => field ?? []; init; }
}

/// <summary>Re-signs with the founder's key the entries of a curator that new network rules would drop.</summary>
internal sealed class CuratorTakeover(CatalogueService catalogue, SwarmHandle swarm)
{
    /// <summary>
    /// Takes over the entries and withdrawals that would not count under <paramref name="after"/>, except those signed
    /// since <paramref name="sinceMs"/> (Unix milliseconds; 0 for no exception).
    /// </summary>
    public async Task<CuratorTakeoverResult> RunAsync(
        CatalogueSigningKey founder, Curator curator, Charter after, long sinceMs, CancellationToken cancellation)
    {
        var (records, budgets) = await swarm.GetAuthoredAsync(curator.Key, cancellation);
        var entries = records.Where(r => r.Kind == RecordKind.Entry && !RecordBodyCodec.IsMisnamed(r))
            .Select(r => (RecordBodyCodec.ReadCuratedEntry(r), r.IssuedMs));
        var (takenOver, dropped) = (0, 0);
        var affected = CuratorRevocationPolicy.SelectAffected([.. entries], after);
        List<string> withdrawn = [];
        var models = affected.Select(old => old.Entry.ModelId).Union(ListingDraft.ListAffectedModels(records, after));
        foreach (var model in models)
            await catalogue.WriteCommitsAsync(founder, model, core => ComposeCommits(core, model), cancellation);
        foreach (var old in affected)
        {
            if (CuratorRevocationPolicy.Decide(old, budgets.IsWithinBudget(old), sinceMs) is not { } kept)
            {
                if (after.FindCurator(curator.Key) is null && !await HasFounderEntryAsync(old)) dropped++;
                continue;
            }
            // The founder's signature would validate names outside the curator's scope.
            kept = kept with
            {
                Aliases = kept.Aliases.LimitToScope(curator.Scope),
                Attachments = kept.Attachments.RemoveAll(one => !IsKeptWithEntry(old, one)),
            };
            await catalogue.WriteAsync(
                founder, core => ComposeTakeover(core, founder.Author.Id, old with { Entry = kept }), cancellation);
            if (kept.Active) takenOver++;
        }
        return new CuratorTakeoverResult(takenOver, dropped) { WithdrawnCommits = withdrawn };

        ImmutableArray<CommitAttachment> ComposeCommits(SwarmCore core, Hash256 model)
        {
            var statements = ListingDraft.ListForTakeover(core, curator.Key, model, sinceMs);
            if (core.View?.Find(model)?.Entry is { } entry)
                withdrawn.AddRange(statements
                    .Where(one => one.IsWithdrawn && entry.Commits.Find(one) is { IsWithdrawn: false })
                    .Select(one => new ModelCommit(entry, one).ShortName));
            return statements;
        }

        // The commits of a withdrawal do not count, so the statements above lack those that version 0.5 listed.
        bool IsKeptWithEntry(AuthoredCatalogueEntry old, CommitAttachment commit)
        {
            var isInScope = commit.Model.StartsWith(curator.Scope, StringComparison.Ordinal);
            var isBeforeCutoff = sinceMs == 0 || commit.AddedMs < sinceMs;
            return !old.Entry.Active && isInScope && isBeforeCutoff;
        }

        async Task<bool> HasFounderEntryAsync(AuthoredCatalogueEntry old) =>
            (await swarm.GetEntriesByAuthorAsync(old.Entry.ModelId, cancellation)).ContainsKey(founder.Author.Id);
    }

    /// <summary>
    /// Builds the entry that the founder signs to take over <paramref name="kept"/> from a curator. Returns
    /// null if the founder already has an entry for the model, or if the curator withdrew a model that another key
    /// still lists.
    /// </summary>
    private static V1.Entry? ComposeTakeover(SwarmCore core, NodeId founder, AuthoredCatalogueEntry kept)
    {
        var entries = core.GetEntries(kept.Entry.ModelId);
        if (entries.Any(e => e.Author == founder && !e.IsInherited)) return null;
        // The founder's entry overrides those of the remaining curators, so it must not change what they catalogued.
        var shared = entries.Any(e => e.Author != kept.Author && e.Entry.Active)
            ? core.View?.Find(kept.Entry.ModelId) : null;
        if (!kept.Entry.Active)
            return shared is null ? RecordBodyCodec.CreateInheritedWithdrawal(kept.Entry, kept.Dates) : null;
        return RecordBodyCodec.MapEntry(shared?.Entry ?? kept.Entry, kept.Dates);
    }
}
