using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Core.Content.Models;

/// <summary>Decides between catalogue entries that claim the same Git commit, for commands and the endpoint.</summary>
public static class CommitEntryRanking
{
    /// <summary>Removes the entries that another one supersedes. Entries of equal rank all remain.</summary>
    public static ImmutableArray<CatalogueEntry> SelectBest(ImmutableArray<CatalogueEntry> entries)
    {
        var byCommit = entries.ToLookup(GetKey);
        // Outside a commit, an entry gives way only to the one that adds its hidden files.
        var completed = entries.Where(entry => entry.KeepsHiddenFiles && !ModelName.IsCommit(GetKey(entry).Revision))
            .ToLookup(entry => (entry.Model, entry.Revision));
        bool IsSuperseded(CatalogueEntry entry) => byCommit[GetKey(entry)].Any(other => Supersedes(other, entry));
        bool LacksHiddenFiles(CatalogueEntry entry) =>
            !entry.KeepsHiddenFiles && completed[(entry.Model, entry.Revision)].Any(one => one.Files > entry.Files);
        return entries.RemoveAll(entry => IsSuperseded(entry) || LacksHiddenFiles(entry));
    }

    /// <summary>
    /// Orders the entries from which single files may be read: those with a proof first, then those that nothing
    /// supersedes. An entry without a proof is left out if a better one has the whole commit.
    /// </summary>
    public static IOrderedEnumerable<CatalogueEntry> OrderAsSources(ImmutableArray<CatalogueEntry> entries)
    {
        var byCommit = entries.ToLookup(GetKey);
        IEnumerable<CatalogueEntry> ListBetter(CatalogueEntry entry) =>
            entry.ProofHash is null ? byCommit[GetKey(entry)].Where(other => Supersedes(other, entry)) : [];
        return entries.Where(entry => !ListBetter(entry).Any(IsWhole))
            .OrderBy(entry => (entry.ProofHash is null, ListBetter(entry).Count()));
    }

    /// <summary>
    /// Whether the revision with these entries must not stand in for main. An entry that was added by commit id does
    /// not decide that alone, because it may only complete an older entry that answers for main.
    /// </summary>
    public static bool IsOffMain(IReadOnlyCollection<CatalogueEntry> entries)
    {
        if (entries.Any(entry => entry.Aliases.FindRef(GitRef.Main) is not null)) return false;
        var isOnOtherRef = entries.Any(entry => entry.Aliases is { IsOffMain: true, Refs.IsEmpty: false });
        return isOnOtherRef || entries.All(entry => entry.Aliases.IsOffMain);
    }

    /// <summary>Returns a key that the entries of one commit share. Any other entry has a key of its own.</summary>
    public static (string Model, string Revision) GetKey(CatalogueEntry entry) => (entry.Model,
        entry.Revision.Split('+')[0] is var commit && ModelName.IsCommit(commit) ? commit : entry.ModelId.ToString());

    private static bool Supersedes(CatalogueEntry better, CatalogueEntry entry) => better.Revision == entry.Revision
        ? GetRank(better).CompareTo(GetRank(entry)) > 0 : IsWhole(better) && ModelName.IsCommit(better.Revision);

    // A request for the whole commit must not get a selection of its files, even a proved one.
    // A commit that is attached gets an entry too only if the attachment's weights were lost.
    private static (int Trust, int Files, long Bytes, bool IsEntry) GetRank(CatalogueEntry entry) => (
        entry.ProofHash is null ? (IsWhole(entry) ? 2 : 0)
            : entry.Completeness == ModelFileSetCompleteness.Selection ? 1 : 3,
        entry.Files, entry.Bytes, entry.Attachment is null);

    private static bool IsWhole(CatalogueEntry entry) => entry.Completeness == ModelFileSetCompleteness.Commit;
}
