using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Core.Content.Models;

/// <summary>
/// Decides which catalogue entries to keep when the key that signed them loses its right to add models. The network's
/// founder keeps an entry by signing it again.
/// </summary>
public static class CuratorRevocationPolicy
{
    /// <summary>
    /// Selects those of one curator's entries that would not count in full under new rules, oldest first. Even a larger
    /// budget can displace an entry, by admitting an older one.
    /// </summary>
    public static IReadOnlyList<AuthoredCatalogueEntry> SelectAffected(
        IReadOnlyList<(AuthoredCatalogueEntry Entry, long IssuedMs)> entries, Charter after)
    {
        var allowed = entries.ToLookup(
            one => after.IsCurator(one.Entry.Author, one.Entry.Entry.Model, one.IssuedMs), one => one.Entry);
        var budgets = CuratorStorageBudgetChecker.Compute(after, allowed[true]);
        var limited = allowed[true].Where(one => !budgets.IsWithinBudget(one) || HasNameOutsideScope(one));
        return [.. allowed[false].Concat(limited).OrderBy(one => one.Dates.AddedMs)];

        bool HasNameOutsideScope(AuthoredCatalogueEntry one) =>
            one.Entry.Aliases.Names.Concat(one.Entry.Aliases.Commits.Select(commit => commit.Model))
                .Concat(one.Entry.Attachments.Select(attached => attached.Model))
                .Any(name => !name.StartsWith(after.FindCurator(one.Author)!.Scope, StringComparison.Ordinal));
    }

    /// <summary>
    /// Returns a revoked curator's entry as the network's founder should re-sign it, or null to drop it.
    /// </summary>
    /// <param name="entry">The curator's entry.</param>
    /// <param name="isWithinBudget">Whether the entry fits in the curator's storage budget. If not, it is dropped: the
    /// founder has no budget, so re-signing would get it replicated.</param>
    /// <param name="sinceMs">When the key was stolen, in Unix milliseconds; 0 if it was not.</param>
    public static CatalogueEntry? Decide(AuthoredCatalogueEntry entry, bool isWithinBudget, long sinceMs)
    {
        if (!isWithinBudget) return null;
        if (sinceMs == 0 || entry.Dates.ChangedMs < sinceMs) return entry.Entry;
        // The thief may have pointed a branch or another model's name at this entry.
        var kept = entry.Entry with { Aliases = ModelAliases.None };
        // A withdrawal written by version 0.1 has no date of addition, so every late withdrawal is undone.
        if (!entry.Entry.Active) return kept with { Active = true };
        // The thief may have lowered the copy count of a model added before the theft.
        return entry.Dates.AddedMs < sinceMs ? kept with { Copies = 0 } : null;
    }
}
