using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Core.Content.Models;

/// <summary>Lists and changes the commits of an entry.</summary>
public static class EntryCommits
{
    extension(CatalogueEntry entry)
    {
        /// <summary>The commit that has exactly the files of the entry's torrent.</summary>
        public ModelCommit FirstCommit => new(entry);
    }

    /// <summary>Lists the first commit of each entry.</summary>
    public static ImmutableArray<ModelCommit> ListFirstCommits(this IEnumerable<CatalogueEntry> entries) =>
        [.. entries.Select(entry => entry.FirstCommit)];

    /// <summary>Lists the entry's first commit, and then its attached commits, oldest first.</summary>
    public static IEnumerable<ModelCommit> ListCommits(this CatalogueEntry entry) =>
        entry.Attachments.IsEmpty ? [entry.FirstCommit]
            : entry.Attachments.Select(one => new ModelCommit(entry, one)).Prepend(entry.FirstCommit);

    /// <summary>Lists the commits of all the entries.</summary>
    public static ImmutableArray<ModelCommit> ListCommits(this IEnumerable<CatalogueEntry> entries) =>
        [.. entries.SelectMany(ListCommits)];

    /// <summary>Lists the commits with exactly this name, without reading those of other models.</summary>
    public static ImmutableArray<ModelCommit> ListCommitsOf(this IEnumerable<CatalogueEntry> entries, string model) =>
        entries.Where(entry => entry.Model == model || entry.Commits.OnePerName.Any(one => one.Model == model))
            .ListCommits().RemoveAll(commit => commit.Model != model);

    /// <summary>Whether a commit of the entry has one of these names. Reads only one commit for each name.</summary>
    public static bool HasAnyName(this CatalogueEntry entry, IReadOnlySet<string> names) =>
        names.Contains(entry.Model) || entry.Commits.OnePerName.Any(one => names.Contains(one.Model));

    /// <summary>Returns the entries that the commits belong to, each once.</summary>
    public static ImmutableArray<CatalogueEntry> ListEntries(this IEnumerable<ModelCommit> commits) =>
        [.. commits.Select(commit => commit.Entry).Distinct<CatalogueEntry>(ReferenceEqualityComparer.Instance)];

    /// <summary>
    /// Returns the commit that the entry's own name means: the one that was main last, or else the first commit.
    /// </summary>
    public static ModelCommit GetLatestCommit(this CatalogueEntry entry) => entry.ListCommits()
        .Where(commit => commit.Model == entry.Model)
        .MaxBy(commit => commit.Aliases.FindRef(GitRef.Main)?.SeenMs ?? -1)!;

    /// <summary>Returns the <see cref="GetLatestCommit"/> of each entry.</summary>
    public static ImmutableArray<ModelCommit> ListLatestCommits(this IEnumerable<CatalogueEntry> entries) =>
        [.. entries.Select(GetLatestCommit)];

    /// <summary>Returns an entry's commit with this name and revision, or null.</summary>
    public static ModelCommit? FindCommit(this CatalogueEntry entry, string model, string revision) =>
        entry.ListCommits().FirstOrDefault(commit => commit.Model == model && commit.Revision == revision);

    /// <summary>Lists the commits that were withdrawn from an entry, oldest first.</summary>
    public static IEnumerable<ModelCommit> ListWithdrawnCommits(this CatalogueEntry entry) =>
        entry.Commits.All.Where(one => one.IsWithdrawn).Select(one => new ModelCommit(entry, one));

    /// <summary>
    /// Attaches commits. A commit that is attached already keeps its files, and can only gain branches, tags and a
    /// proof. One that was withdrawn stays so.
    /// </summary>
    public static CatalogueEntry Attach(this CatalogueEntry entry, IEnumerable<CommitAttachment> attachments) =>
        entry.WithCommits(entry.Commits.Merge(attachments));

    /// <summary>Adds the commits and withdrawals of another copy of the entry. The order does not matter.</summary>
    public static CatalogueEntry MergeCommits(this CatalogueEntry entry, CatalogueEntry other) =>
        entry.Attach(other.Commits.All);

    /// <summary>Adds the commits of the entry that this one replaces, except those that this one withdraws.</summary>
    public static CatalogueEntry KeepCommitsOf(this CatalogueEntry entry, CatalogueEntry? replaced) =>
        replaced is null ? entry : entry.WithCommits(entry.Commits.Overrule(replaced.Commits));

    /// <summary>Lists an entry's commits that the catalogue's entry neither lists nor has withdrawn.</summary>
    public static ImmutableArray<CommitAttachment> ListUncatalogued(
        this CatalogueEntry entry, CatalogueEntry catalogued) =>
        entry.Attachments.RemoveAll(one => catalogued.Commits.HasDecided(one) || IsOwnCommit(catalogued, one));

    /// <summary>Returns the safety labels of an entry's torrent together with those of some attached commits.</summary>
    public static ImmutableArray<string> GetHazards(this CatalogueEntry entry, IEnumerable<CommitAttachment> commits)
    {
        var own = entry.WeightMetadata?.Hazards ?? [];
        var added = commits.SelectMany(commit => commit.Hazards).Except(own).ToList();
        return added.Count == 0 ? own : ModelSafetyLabels.SelectHazards(own.Concat(added));
    }

    /// <summary>Replaces an entry's commits.</summary>
    internal static CatalogueEntry WithCommits(this CatalogueEntry entry, CommitList commits)
    {
        if (ReferenceEquals(entry.Commits, commits)) return entry;
        if (commits.All.Any(one => IsOwnCommit(entry, one)))
            commits = CommitList.Create(commits.All.Where(one => !IsOwnCommit(entry, one)));
        return entry with { Commits = commits };
    }

    private static bool IsOwnCommit(CatalogueEntry entry, CommitAttachment commit) =>
        (commit.Model, commit.Revision) == (entry.Model, entry.Revision);
}
