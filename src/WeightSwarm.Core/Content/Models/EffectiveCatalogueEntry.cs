using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Core.Content.Models;

/// <summary>The catalogue entry that applies to a model when several authors may have published one.</summary>
/// <param name="Entry">The entry signed by the network's founder, if any. Otherwise that of the curator with the lowest
/// key id, with its replica target raised to the highest that any curator requests.</param>
/// <param name="Author">The author of that entry.</param>
/// <param name="ChangedMs">Time of the latest change to any of the entries, in Unix milliseconds.</param>
/// <param name="AddedMs">Time the model was first catalogued, in Unix milliseconds.</param>
internal sealed record EffectiveCatalogueEntry(CatalogueEntry Entry, NodeId Author, long ChangedMs, long AddedMs)
{
    /// <summary>
    /// Selects the entry that applies to a model; null if all are withdrawn or over budget. The founder's entry or
    /// withdrawal overrides all others. Curators can withdraw only their own entries. Without a founder's entry, the
    /// result has every curator's aliases for the model, except names outside that curator's permitted prefix.
    /// The commits are those of all entries and of the <paramref name="recorded"/> statements.
    /// </summary>
    public static EffectiveCatalogueEntry? Select(
        IReadOnlyCollection<AuthoredCatalogueEntry> entries, NodeId founder, CuratorStorageBudgetChecker curation,
        Charter? charter, params IEnumerable<SignedCommit> recorded)
    {
        var founderEntry = entries.FirstOrDefault(e => e.Author == founder && !e.IsInherited);
        if (founderEntry is { Entry.Active: false }) return null;
        var active = entries.Where(e => e.Entry.Active && curation.IsWithinBudget(e)).ToImmutableArray();
        if (active.IsEmpty) return null;
        var (changed, added) = (entries.Max(e => e.Dates.ChangedMs), active.Min(e => e.Dates.AddedMs));
        var commits = SignedCommits.Gather(entries, recorded, founder, curation, charter).Decide();
        if (founderEntry is not null) return new(founderEntry.Entry.WithCommits(commits), founder, changed, added);
        // 0 means the policy's copy count, which no curator can lower either.
        var copies = active.Any(e => e.Entry.Copies == 0) ? 0 : active.Max(e => e.Entry.Copies);
        var aliases = active.Where(e => e.Entry.Model == active[0].Entry.Model && e.Entry.Aliases != ModelAliases.None)
            .Aggregate(ModelAliases.None, (all, e) => charter?.FindCurator(e.Author) is { } curator
                ? all.Add(e.Entry.Aliases.LimitToScope(curator.Scope)) : all);
        var isArriving = active.All(e => e.Entry.IsArriving);
        var entry = active[0].Entry with { Copies = copies, Aliases = aliases, IsArriving = isArriving };
        return new(entry.WithCommits(commits), active[0].Author, changed, added);
    }
}
