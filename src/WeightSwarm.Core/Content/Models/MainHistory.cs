namespace WeightSwarm.Core.Content.Models;

/// <summary>The commits that a model's name has led to, which every reader falls back on in the same order.</summary>
public static class MainHistory
{
    /// <summary>
    /// Groups one model's entries by Git commit, keeping the commits that were once the head of main, most recent
    /// first. Commits known only from other branches, tags or pull requests are dropped. Entries without a Git ref
    /// cannot be ordered, and form one last group.
    /// </summary>
    public static List<ImmutableArray<ModelCommit>> List(IEnumerable<ModelCommit> commits)
    {
        var byCommit = commits.GroupBy(CommitEntryRanking.GetKey).ToList();
        var groups = byCommit.Where(same => same.Any(one => GetSeenMs(one) is not null))
            .OrderByDescending(same => same.Max(one => (GetSeenMs(one) ?? -1, one.ModelId)))
            .Select(same => same.ToImmutableArray()).ToList();
        var unnamed = byCommit.Where(same => same.All(one => one.Aliases is { Refs: [], IsOffMain: false }))
            .SelectMany(same => same).ToImmutableArray();
        return unnamed.IsEmpty ? groups : [.. groups, unnamed];
    }

    /// <summary>
    /// Lists the other sets of weights that the name led to before a commit, most recent first, each at its last
    /// commit. Empty unless the commit was recorded as main.
    /// </summary>
    public static IEnumerable<ModelCommit> ListEarlier(ModelCommit commit, IEnumerable<ModelCommit> commits) =>
        List(commits.Where(one => one.Model == commit.Model))
            .SkipWhile(same => CommitEntryRanking.GetKey(same[0]) != CommitEntryRanking.GetKey(commit)).Skip(1)
            .SelectMany(same => CommitEntryRanking.OrderAsSources(same))
            .Where(one => one.ModelId != commit.ModelId).DistinctBy(one => one.ModelId);

    /// <summary>
    /// Lists a commit, and then the commits of main with the same weights, to be tried until one's attached files are
    /// available. The torrent's own commit needs none, and ends the list.
    /// </summary>
    public static IEnumerable<ModelCommit> ListFallbacks(ModelCommit commit) =>
        List(commit.Entry.ListCommits()).SelectMany(same => same).Where(one => one != commit).Prepend(commit)
            .TakeWhile(one => one.IsAttached).Append(commit.Entry.FirstCommit);

    /// <summary>Names the most recent earlier revision that is available, for a message; empty if none is.</summary>
    public static string SuggestEarlier(
        ModelCommit commit, IEnumerable<CatalogueEntry> entries, Func<ModelCommit, bool> isAvailable) =>
        ListEarlier(commit, entries.ListCommits()).FirstOrDefault(isAvailable) is { } earlier
            ? $"the earlier revision {earlier.ShortName} is available" : "";

    /// <summary>
    /// Returns a time, in Unix milliseconds, at which a branch wins over all that the entries record, even if their
    /// authors' clocks were ahead.
    /// </summary>
    public static long GetNextSeenMs(IEnumerable<ModelCommit> commits, long nowMs) =>
        commits.SelectMany(commit => commit.Aliases.Refs).Select(one => one.SeenMs + 1).Append(nowMs).Max();

    private static long? GetSeenMs(ModelCommit commit) => commit.Aliases.FindRef(GitRef.Main)?.SeenMs;
}
