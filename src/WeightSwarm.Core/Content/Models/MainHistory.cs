namespace WeightSwarm.Core.Content.Models;

/// <summary>Where a model's branches point, and the earlier commits of main that readers fall back on.</summary>
public static class MainHistory
{
    /// <summary>Returns those of one model's commits at which a branch or tag was last recorded.</summary>
    public static ImmutableArray<ModelCommit> FindByRef(IEnumerable<ModelCommit> commits, string name) =>
        ModelRevision.List(commits).FirstOrDefault(
            revision => name == GitRef.Main ? revision.WasMain : revision.Refs.Any(one => one.Name == name))
            ?.Entries ?? [];

    /// <summary>Returns the branches and tags that now point at each commit, by its exact name.</summary>
    public static ILookup<string, string> ListRefs(IEnumerable<CatalogueEntry> entries) => (
        from commits in entries.ListCommits().GroupBy(one => one.Model)
        from ranked in ModelRevision.List(commits).Index()
        let names = ranked.Item.Refs.Select(one => one.Name)
        from name in ranked is (0, { WasMain: true }) ? names.Prepend(GitRef.Main) : names
        from commit in ranked.Item.Entries
        select (commit.ExactName, Name: name)).ToLookup(one => one.ExactName, one => one.Name);

    /// <inheritdoc cref="SelectMain"/>
    public static IEnumerable<ModelCommit> FindMain(IEnumerable<ModelCommit> commits) =>
        SelectMain(ModelRevision.List(commits)).SelectMany(revision => revision.Entries);

    /// <summary>
    /// Lists a commit, and then the commits of main with the same weights, to be tried until one's attached files are
    /// available. The torrent's own commit needs none, and ends the list.
    /// </summary>
    public static IEnumerable<ModelCommit> ListFallbacks(ModelCommit commit) =>
        ModelRevision.List(commit.Entry.ListCommits()).Where(revision => revision.WasMain)
            .SelectMany(revision => revision.Entries).Where(one => one != commit).Prepend(commit)
            .TakeWhile(one => one.IsAttached).Append(commit.Entry.FirstCommit);

    /// <summary>
    /// Names another available entry of a commit, or else the most recent other weights of main that are available, for
    /// a message; empty if there is neither.
    /// </summary>
    public static string SuggestEarlier(
        ModelCommit commit, IEnumerable<CatalogueEntry> entries, Func<ModelCommit, bool> isAvailable)
    {
        var revisions = ModelRevision.List(entries.ListCommits().Where(one => one.Model == commit.Model));
        bool IsAlternative(ModelCommit one) => one.ModelId != commit.ModelId && isAvailable(one);
        var own = revisions.Where(revision => revision.Commit == commit.Id).SelectMany(revision => revision.Entries);
        if (own.Where(IsAlternative).MaxBy(one => one.Bytes) is { } part)
            return $"some files of this commit are available as {$"{part.ModelId}"[..12]}";
        var earlier = ListWeights(ListEarlier(revisions, commit.Id)).FirstOrDefault(IsAlternative);
        return earlier is null ? "" : $"the earlier revision {earlier.ShortName} is available";
    }

    /// <summary>
    /// Returns a time, in Unix milliseconds, at which a branch wins over all that the entries record, even if their
    /// authors' clocks were ahead.
    /// </summary>
    public static long GetNextSeenMs(IEnumerable<ModelCommit> commits, long nowMs) =>
        commits.SelectMany(entry => entry.Aliases.Refs).Select(one => one.SeenMs + 1).Append(nowMs).Max();

    /// <summary>Selects the recorded main of one model, or else every revision that is not off main.</summary>
    internal static ImmutableArray<ModelRevision> SelectMain(ImmutableArray<ModelRevision> revisions) =>
        revisions is [{ WasMain: true } or { IsCalledMain: true, IsOffMain: false }, ..]
            ? [.. revisions.Where((one, index) => index == 0 || one.IsCalledMain)]
            : revisions.RemoveAll(one => one.IsOffMain);

    /// <summary>
    /// Lists the revisions that were main before a commit, most recent first, and then those without any Git reference.
    /// Empty unless the commit was recorded as main.
    /// </summary>
    internal static IEnumerable<ModelRevision> ListEarlier(IEnumerable<ModelRevision> revisions, string commit) =>
        revisions.SkipWhile(one => one.Commit != commit || !one.WasMain).Skip(1)
            .Where(one => one.WasMain || (!one.IsOffMain && one.Entries.All(entry => entry.Aliases.Refs.IsEmpty)));

    /// <summary>Lists each set of weights once, at the first of the revisions that has it.</summary>
    internal static IEnumerable<ModelCommit> ListWeights(IEnumerable<ModelRevision> revisions) =>
        revisions.SelectMany(one => CommitEntryRanking.OrderAsSources(one.Entries)).DistinctBy(one => one.ModelId);
}
