using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Content.Models;

/// <summary>A catalogue entry, the key that signed it, and its dates by the signer's clock.</summary>
public sealed record AuthoredCatalogueEntry(NodeId Author, CatalogueEntry Entry, CatalogueEntryDates Dates)
{
    /// <summary>
    /// Whether a curator withdrew the model, and the founder re-signed that withdrawal when removing the curator.
    /// Unlike the founder's own withdrawals, it does not override other curators' entries for the model.
    /// </summary>
    public bool IsInherited { get; init; }
}

/// <summary>
/// How much of its storage budget a curator (a key allowed to add models) has used. <c>Entries</c> and <c>Bytes</c>
/// count its active entries that fit. <c>OverBudget</c> counts the rest, which are not replicated.
/// </summary>
public sealed record CuratorBudgetUsage(int Entries, long Bytes, int OverBudget);

/// <summary>
/// Determines which catalogue entries fit in the storage budget of their curator (a key allowed to add models), in the
/// order they were added. Nodes with the same records reach the same result, and a stolen key cannot demand more
/// storage than its owner could.
/// </summary>
public sealed class CuratorStorageBudgetChecker
{
    private readonly SortedSet<(NodeId Author, Hash256 Model)> _overBudget = [];
    private readonly SortedDictionary<NodeId, CuratorBudgetUsage> _accounts = [];

    /// <summary>The storage budget used by each key that has signed an active catalogue entry.</summary>
    public IReadOnlyDictionary<NodeId, CuratorBudgetUsage> Accounts => _accounts;

    /// <summary>Whether an active catalogue entry fits in its author's storage budget.</summary>
    public bool IsWithinBudget(AuthoredCatalogueEntry entry) =>
        !_overBudget.Contains((entry.Author, entry.Entry.ModelId));

    /// <summary>Checks all catalogue entries against their signers' storage budgets in the network rules.</summary>
    public static CuratorStorageBudgetChecker Compute(Charter? charter, IEnumerable<AuthoredCatalogueEntry> entries)
    {
        var checker = new CuratorStorageBudgetChecker();
        foreach (var author in entries.Where(e => e.Entry.Active).GroupBy(e => e.Author))
        {
            var budget = charter?.FindCurator(author.Key)?.BudgetBytes ?? 0;
            var (count, bytes, over) = (0, 0L, 0);
            foreach (var entry in author.OrderBy(e => e.Dates.AddedSeq).ThenBy(e => e.Entry.ModelId))
            {
                var fits = budget == 0 || entry.Entry.Bytes <= budget - bytes;
                if (fits) (count, bytes) = (count + 1, bytes + entry.Entry.Bytes);
                else if (checker._overBudget.Add((author.Key, entry.Entry.ModelId))) over++;
            }
            checker._accounts[author.Key] = new CuratorBudgetUsage(count, bytes, over);
        }
        return checker;
    }
}
