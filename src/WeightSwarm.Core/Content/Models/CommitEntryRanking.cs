using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Core.Content.Models;

/// <summary>Decides between catalogue entries that claim the same Git commit, for commands and the endpoint.</summary>
public static class CommitEntryRanking
{
    /// <summary>Removes the entries that another one supersedes. Entries of equal rank all remain.</summary>
    public static ImmutableArray<ModelCommit> SelectBest(ImmutableArray<ModelCommit> commits)
    {
        var byCommit = commits.ToLookup(GetKey);
        // Outside a commit, an entry gives way only to the one that adds its hidden files.
        var completed = commits.Where(commit => commit.KeepsHiddenFiles && !ModelName.IsCommit(GetKey(commit).Revision))
            .ToLookup(commit => (commit.Model, commit.Revision));
        bool IsSuperseded(ModelCommit commit) => byCommit[GetKey(commit)].Any(other => Supersedes(other, commit));
        bool LacksHiddenFiles(ModelCommit commit) =>
            !commit.KeepsHiddenFiles && completed[(commit.Model, commit.Revision)].Any(one => one.Files > commit.Files);
        return commits.RemoveAll(commit => IsSuperseded(commit) || LacksHiddenFiles(commit));
    }

    /// <summary>
    /// Orders the entries from which single files may be read: those with a proof first, then those that nothing
    /// supersedes. An entry without a proof is left out if a better one has the whole commit.
    /// </summary>
    public static IOrderedEnumerable<ModelCommit> OrderAsSources(ImmutableArray<ModelCommit> commits)
    {
        var byCommit = commits.ToLookup(GetKey);
        IEnumerable<ModelCommit> ListBetter(ModelCommit commit) =>
            commit.ProofHash is null ? byCommit[GetKey(commit)].Where(other => Supersedes(other, commit)) : [];
        return commits.Where(commit => !ListBetter(commit).Any(IsWhole))
            .OrderBy(commit => (commit.ProofHash is null, ListBetter(commit).Count()));
    }

    /// <summary>
    /// Whether the revision with these entries must not stand in for main. An entry that was added by commit id does
    /// not decide that alone, because it may only complete an older entry that answers for main.
    /// </summary>
    public static bool IsOffMain(IReadOnlyCollection<ModelCommit> commits)
    {
        if (commits.Any(commit => commit.Aliases.FindRef(GitRef.Main) is not null)) return false;
        var isOnOtherRef = commits.Any(commit => commit.Aliases is { IsOffMain: true, Refs.IsEmpty: false });
        return isOnOtherRef || commits.All(commit => commit.Aliases.IsOffMain);
    }

    /// <summary>Returns a key that the entries of one commit share. Any other entry has a key of its own.</summary>
    public static (string Model, string Revision) GetKey(ModelCommit commit) => (commit.Model,
        commit.Revision.Split('+')[0] is var id && ModelName.IsCommit(id) ? id : commit.ModelId.ToString());

    private static bool Supersedes(ModelCommit better, ModelCommit commit) => better.Revision == commit.Revision
        ? GetRank(better).CompareTo(GetRank(commit)) > 0 : IsWhole(better) && ModelName.IsCommit(better.Revision);

    // A request for the whole commit must not get a selection of its files, even a proved one.
    // A commit that is attached gets an entry too only if the attachment's weights were lost.
    private static (int Trust, int Files, long Bytes, bool IsEntry) GetRank(ModelCommit commit) => (
        commit.ProofHash is null ? (IsWhole(commit) ? 2 : 0)
            : commit.Completeness == ModelFileSetCompleteness.Selection ? 1 : 3,
        commit.Files, commit.Bytes, !commit.IsAttached);

    private static bool IsWhole(ModelCommit commit) => commit.Completeness == ModelFileSetCompleteness.Commit;
}
