namespace WeightSwarm.Core.Content.Models;

/// <summary>
/// Decides which catalogue entries to keep when the key that signed them loses its right to add models. The network's
/// founder keeps an entry by signing it again.
/// </summary>
public static class CuratorRevocationPolicy
{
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
