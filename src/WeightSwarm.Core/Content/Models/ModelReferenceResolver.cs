using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Core.Content.Models;

/// <summary>
/// Decides what a name means, for every command, route, site and disk. docs/reference/commands.md has the rule.
/// </summary>
public static class ModelReferenceResolver
{
    /// <summary>Minimum length of an info-hash prefix.</summary>
    public const int MinPrefixLength = 8;

    private const int MaxEarlier = 64;

    /// <summary>Resolves a name. Any <paramref name="globs"/> select files, as a quantisation does.</summary>
    public static ResolvedName Resolve(string text, NameScope scope, params ImmutableArray<FileGlob> globs)
    {
        var match = RevisionMatch.Find(text, scope);
        var name = new ResolvedName(text) { Revisions = match.All, Files = globs, Tag = match.Tag };
        if (match.Preferred.IsEmpty) return name;
        name = name with { Matches = match.Commits, FollowsMain = match.FollowsMain };
        var candidates = match.Preferred.SelectMany(revision => revision.Entries).Except(scope.FalseClaims)
            .DistinctBy(commit => commit.ExactName).ToImmutableArray();
        var requiresFiles = match.Tag.Length > 0 || !globs.IsEmpty;
        if (requiresFiles || match.Reference.Path.Length > 0)
        {
            if (new FileRequest(match, scope, globs).Choose(name, candidates) is { } found) return found;
            // The URL of another file, such as the card, still names the model, but not enough to delete it.
            var lacksWeights = ModelFileNames.IsWeightsName(match.Reference.Path)
                && candidates.All(commit => scope.FindFiles(commit) is not null);
            if (requiresFiles || lacksWeights) return name with { Matches = [], Revision = match.Preferred[0] };
            name = name with { IsPart = true };
        }
        name = name with { Earlier = [.. MainHistory.ListWeights(match.Earlier).Take(MaxEarlier)] };
        return match.IsSubstitute ? ChooseSubstitute(name, match, candidates, scope)
            : ChooseWhole(name, match, candidates, scope);
    }

    /// <summary>Returns the entries that fit a name. It reads no file lists, so no quantisation matches.</summary>
    public static ImmutableArray<CatalogueEntry> Find(string text, IEnumerable<CatalogueEntry> entries) =>
        Resolve(text, new(entries.ListCommits())).Matches.ListEntries();

    /// <summary>
    /// Returns the scope for an HTTP request, with only the entries that have its name. The cost does not depend on how
    /// many commits the other entries have.
    /// </summary>
    public static NameScope CreateRequestScope(string text, IEnumerable<CatalogueEntry> entries)
    {
        var names = ImmutableArray.CreateBuilder<ModelCommit>();
        foreach (var entry in entries)
        {
            names.Add(entry.FirstCommit);
            foreach (var commit in entry.Commits.OnePerName)
                if (commit.Model != entry.Model)
                    names.Add(new(entry, commit));
        }
        var named = RevisionMatch.Find(text, new(names.ToImmutable()) { IsRequest = true }).All
            .SelectMany(revision => revision.Entries, (_, commit) => commit.ModelId).ToImmutableSortedSet();
        return new(names.Where(one => named.Contains(one.ModelId)).ListEntries().ListCommits()) { IsRequest = true };
    }

    private static ResolvedName ChooseWhole(
        ResolvedName name, RevisionMatch match, ImmutableArray<ModelCommit> candidates, NameScope scope)
    {
        var best = CommitEntryRanking.SelectBest(candidates);
        var revision = match.GetRevision(best[0]);
        var own = candidates.RemoveAll(one => !revision.Entries.Contains(one));
        var commit = best.Intersect(own).MaxBy(one => one.Bytes)!;
        name = name with { Commit = commit, Revision = revision, Rivals = revision.AreSelections(best) ? [] : best };
        return CombinedFiles.AddTo(name, [.. CommitEntryRanking.OrderAsSources(own).Prepend(commit).Distinct()], scope);
    }

    // Selections that were added since the ID was given out must not change its files.
    private static ResolvedName ChooseSubstitute(
        ResolvedName name, RevisionMatch match, ImmutableArray<ModelCommit> candidates, NameScope scope)
    {
        var (id, byAge) = (match.Reference.Revision, candidates.OrderBy(scope.GetCommitAddedMs).ToImmutableArray());
        var entries = Enumerable.Range(1, byAge.Length - 1).Select(count => candidates.RemoveRange(byAge[count..]))
            .FirstOrDefault(older => ChooseWhole(name, match, older, scope).Revision!.Commit == id, candidates);
        name = ChooseWhole(name, match, entries, scope);
        return name with
        {
            Matches = [.. name.Matches.Union(name.Covered)],
            Revision = !ModelName.IsCommit(id) ? name.Revision : name.Revision! with { Commit = id, Entries = entries },
        };
    }
}
