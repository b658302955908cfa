using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Formats.Metadata;

namespace WeightSwarm.Export.Endpoint;

/// <summary>A revision of a model, identified by commit as client tools expect.</summary>
/// <param name="Model">ORG/MODEL or datasets/ORG/NAME.</param>
/// <param name="Commit">The Git commit or, if there is none, the first 40 hex digits of the info-hash.</param>
/// <param name="AddedMs">When it was catalogued, in Unix milliseconds; 0 counts as the oldest.</param>
/// <param name="Entries">More than one if different files of the commit were added separately.</param>
public sealed record CataloguedModelRevision(
    string Model, string Commit, long AddedMs, ImmutableArray<ModelCommit> Entries)
{
    private const int CommitLength = 40, MinPrefix = 7, BranchLength = 8, MaxEarlier = 64;

    /// <summary>The ORG/NAME that clients use for the repository.</summary>
    internal string Id => Entries[0].IsDataset ? DatasetName.GetId(Model) : Model;

    /// <summary>The generated branch name by which clients can select a revision other than main.</summary>
    internal string Branch => $"ws/{Commit[..BranchLength]}";

    /// <summary>The entry that describes the revision, such as its licence and size.</summary>
    public ModelCommit Best => CommitEntryRanking.SelectBest(Entries)[0];

    internal IEnumerable<string> Tags =>
        CommitEntryRanking.SelectBest(Entries).SelectMany(one => InferenceTaskMetadata.ListTags(one.Entry)).Distinct();

    /// <summary>The recorded branches, tags and other references that point at this revision, except main.</summary>
    public ImmutableArray<GitRef> Refs { get; init; } = [];

    /// <summary>
    /// The earlier commits of main whose weights are served beside this one's, most recent first; usually none.
    /// <see cref="Commit"/> is then made up, because no commit has exactly these files.
    /// </summary>
    internal ImmutableArray<ModelCommit> Earlier { get; private init; } = [];

    /// <summary>The id of this commit when it is served with <see cref="Earlier"/> weights.</summary>
    internal string CombinedCommit => $"{Hash256.Compute(Encoding.UTF8.GetBytes($"main {Commit}"))}"[..CommitLength];

    /// <summary>Returns this revision with the weights of earlier ones; null if there are none to consider.</summary>
    internal CataloguedModelRevision? Combine(IEnumerable<CataloguedModelRevision> revisions)
    {
        var (best, all) = (Best, revisions.SelectMany(revision => revision.Entries));
        if (IsOffMain || GitCommitProofVerifier.GetCommitId(best.Revision) != Commit) return null;
        var isSelection = best.Completeness == ModelFileSetCompleteness.Selection;
        var earlier = MainHistory.ListEarlier(best, all)
            .Where(one => isSelection || one.Entry.Tags.IsEmpty || one.Entry.Tags.Contains("gguf")).Take(MaxEarlier)
            .ToImmutableArray();
        return earlier.IsEmpty ? null : this with { Commit = CombinedCommit, Earlier = earlier, Refs = [] };
    }

    /// <summary>Whether the revision must not answer a request for main, or one that names no revision.</summary>
    internal bool IsOffMain { get; init; }

    /// <summary>
    /// Returns a model's revisions: that of <c>main</c>, if any, then the others, newest first. Empty if
    /// <paramref name="name"/> is unknown or ambiguous. The name may differ in case, be a former name, or omit the
    /// organisation. A dataset is found only by its repository, datasets/ORG/NAME.
    /// </summary>
    public static IReadOnlyList<CataloguedModelRevision> FindAll(
        string name, ImmutableArray<ModelView> catalogue)
    {
        // A folder may have been added under the organisation "datasets".
        var isDataset = DatasetName.IsDataset(name) && !catalogue.Any(model => model.Entry.Model == name);
        if (isDataset) name = DatasetName.ToCatalogueName(name);
        var ofAnyKind = catalogue;
        catalogue = catalogue.RemoveAll(model => model.Entry.IsDataset != isDataset);
        var named = ListCommits(catalogue, name);
        if (named.Count == 0)
        {
            var names = ModelReferenceResolver.FindByName(name, catalogue.Select(model => model.Entry).ListCommits())
                .Select(entry => entry.Model).Distinct().ToList();
            if (names.Count > 1) return [];
            name = names.FirstOrDefault(name);
            named = ListCommits(catalogue, name);
        }

        var refs = named.SelectMany(model => model.Entry.Aliases.Refs.Select(one => (Ref: one, model.Entry)))
            .GroupBy(seen => seen.Ref.Name).Select(same => same.MaxBy(seen => (seen.Ref.SeenMs, seen.Entry.ModelId)))
            .ToLookup(seen => seen.Entry.Id, seen => seen.Ref);
        var own = named.ToLookup(model => model.Entry.Id, model => model.Entry);
        var aliases = ofAnyKind
            .SelectMany(model => model.Entry.Aliases.Commits,
                (one, alias) => (model: (Entry: one.Entry.FirstCommit, one.AddedMs), alias))
            .Where(one => one.alias.Model.Equals(name, StringComparison.OrdinalIgnoreCase)
                && (one.model.Entry.IsDataset == isDataset || one.model.Entry.Model != name)
                && own[one.alias.Commit].All(entry => entry.Completeness == ModelFileSetCompleteness.Selection));
        return
        [
            .. named.Select(model => (model, alias: new CommitAlias(name, model.Entry.Id, false)))
                .Concat(aliases).GroupBy(one => one.alias.Commit)
                .Select(same => new CataloguedModelRevision(
                    isDataset ? DatasetName.ToRepository(same.First().alias.Model) : same.First().alias.Model, same.Key,
                    same.Max(one => one.model.AddedMs), [.. same.Select(one => one.model.Entry)])
                {
                    Refs = [.. refs[same.Key].Where(one => one.Name != GitRef.Main)],
                    IsOffMain = own.Contains(same.Key) ? CommitEntryRanking.IsOffMain([.. own[same.Key]])
                        : named.Count > 0 || same.All(one => one.alias.IsOffMain),
                })
                .OrderByDescending(revision => refs[revision.Commit].Any(one => one.Name == GitRef.Main))
                .ThenBy(revision => revision.IsOffMain)
                .ThenByDescending(revision => revision.Entries.Max(one => one.Aliases.FindRef(GitRef.Main)?.SeenMs))
                .ThenByDescending(revision => revision.AddedMs)
                .ThenBy(revision => revision.Commit, StringComparer.Ordinal),
        ];
    }

    private static List<(ModelCommit Entry, long AddedMs)> ListCommits(ImmutableArray<ModelView> models, string name)
    {
        var named = models.Where(one => one.Entry.Model == name || one.Entry.Attachments.Any(a => a.Model == name));
        return [.. named.SelectMany(model => model.Entry.ListCommits().Where(commit => commit.Model == name)
            .Select(commit => (commit, commit.Attachment?.AddedMs ?? model.AddedMs)))];
    }

    /// <summary>
    /// Finds a revision by commit, catalogue revision name, branch, tag or commit prefix; null if none matches. The
    /// revisions must be ordered as by <see cref="FindAll"/>, so that <c>main</c> is the first.
    /// </summary>
    public static CataloguedModelRevision? Find(IReadOnlyList<CataloguedModelRevision> revisions, string name)
    {
        var shortName = GitRef.Shorten(name);
        if (shortName == GitRef.Main) return revisions is [{ IsOffMain: false } main, ..] ? main : null;
        var exact = revisions.FirstOrDefault(revision => revision.Commit == name || revision.Branch == shortName
                || revision.Entries.Any(entry => entry.Revision == name && entry.Id == revision.Commit))
            ?? revisions.FirstOrDefault(revision => revision.Refs.Any(one => one.Name == shortName));
        if (exact is not null || name.Length < MinPrefix) return exact;
        var prefixMatches = revisions.Where(r => r.Commit.StartsWith(name, StringComparison.OrdinalIgnoreCase))
            .ToList();
        return prefixMatches.Count == 1 ? prefixMatches[0] : null;
    }
}
