using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Core.Content.Models;

/// <summary>Finds the commit that has a quantisation, the files that globs match, or the file of a URL.</summary>
internal sealed class FileRequest(RevisionMatch match, NameScope scope, ImmutableArray<FileGlob> globs)
{
    private bool UsesGlobs => match.Tag.Length == 0 && !globs.IsEmpty;

    /// <summary>
    /// Chooses among the candidates, or else in the latest earlier revision that has the files. Globs that match
    /// nothing anywhere are ignored. Returns null if nothing matches, or a file list on the way is unknown.
    /// </summary>
    public ResolvedName? Choose(ResolvedName name, ImmutableArray<ModelCommit> candidates)
    {
        if (UsesGlobs && candidates is [var only] && !match.Earlier.Any())
            return name with { Commit = only, Revision = match.GetRevision(only) };
        // Revisions that were never recorded as main have no order, so they compete.
        var earlier = match.Earlier.GroupBy(one => one.WasMain ? one.Commit : "")
            .Select(same => same.SelectMany(one => one.Entries).ToImmutableArray());
        List<(ImmutableArray<ModelCommit> Commits, FileGlob[] Matched)> partial = [];
        foreach (var revision in earlier.Prepend(candidates))
        {
            ImmutableArray<ModelCommit> commits = [.. CommitEntryRanking.OrderAsSources(revision)];
            var wanted = Select(commits);
            var matched = globs.Where(glob => wanted.Any(glob.Matches)).ToArray();
            if (UsesGlobs ? matched.Length == globs.Length : !wanted.IsEmpty) return ChooseEntry(name, commits);
            if (commits.Any(commit => scope.FindFiles(commit) is null)) return null;
            if (!wanted.IsEmpty) partial.Add((commits, matched));
        }
        if (partial.Count == 0) return null;
        var required = partial.SelectMany(one => one.Matched).Distinct().Count();
        return partial.FindIndex(one => one.Matched.Length == required) is >= 0 and var at
            ? ChooseEntry(name, partial[at].Commits)
            : ChooseEntry(name, partial[0].Commits) with { Rivals = [.. partial.SelectMany(one => one.Commits)] };
    }

    /// <summary>Chooses an entry with all requested files: by rank, then one stored here, then the smallest.</summary>
    private ResolvedName ChooseEntry(ResolvedName name, ImmutableArray<ModelCommit> commits)
    {
        var wanted = Select(commits);
        var some = commits.RemoveAll(commit => !ListPaths(commit).Intersect(wanted).Any());
        var complete = some.RemoveAll(commit => wanted.Except(ListPaths(commit)).Any());
        var isDecided = !complete.IsEmpty && some.All(match.GetRevision(some[0]).Entries.Contains);
        // A selection may lack the projector and licence that accompany a quantisation.
        var best = !isDecided ? CommitEntryRanking.SelectBest(some) : [CommitEntryRanking.OrderAsSources(complete)
            .ThenBy(one => (one.Completeness != ModelFileSetCompleteness.Commit, !scope.IsStored(one.Entry), one.Bytes))
            .First()];
        name = name with { Commit = best[0], Revision = match.GetRevision(best[0]), Rivals = best is [_] ? [] : best };
        if (!globs.IsEmpty) return UsesGlobs && best.Length > 1 ? Combine(name, best, wanted) : name;

        var files = match.Tag.Length > 0 ? CompanionFileFinder.SelectQuantisation([.. ListPaths(best[0])], match.Tag)
            : CompanionFileFinder.SelectPath([.. ListPaths(best[0])], match.Reference.Path);
        bool MayHaveFiles(ModelCommit torrent) => scope.FindFiles(torrent) is null || !Select([torrent]).IsEmpty;
        return name with
        {
            Files = match.Tag.Length > 0 ? [.. files.Select(path => new FileGlob(path))] : [],
            Matches = [.. name.Matches.Where(commit => MayHaveFiles(commit.Entry.FirstCommit)).Union(some)],
            IsPart = scope.FindFiles(best[0].Entry.FirstCommit)?.Files.ExceptBy(files, file => file.Path)
                .Any(file => WeightFiles.IsWeights(file.Path, file.Bytes)) ?? true,
        };
    }

    /// <summary>Takes the files from all rivals, if those are different selections of one commit.</summary>
    private ResolvedName Combine(ResolvedName name, ImmutableArray<ModelCommit> rivals, ImmutableArray<string> wanted)
    {
        if (!name.Revision!.AreSelections(rivals) || FileGlob.ListUnmatched(globs, wanted).Count > 0) return name;
        var paths = wanted.ToImmutableSortedSet(StringComparer.Ordinal);
        var others = CombinedFiles.AddTo(name, rivals, scope).Others
            .Select(other => other with { Files = other.Files.RemoveAll(file => !paths.Contains(file.Path)) });
        return name with
        {
            Rivals = [],
            // A pattern that only another selection matches is no longer required of the first.
            Files = [.. globs.Select(glob => new FileGlob(glob.Pattern))],
            Others = [.. others.Where(other => !other.Files.IsEmpty)],
        };
    }

    private ImmutableArray<string> Select(ImmutableArray<ModelCommit> commits)
    {
        var paths = commits.SelectMany(ListPaths).Distinct();
        if (match.Tag.Length > 0) return GgufQuantisationSelector.Select(paths, match.Tag);
        return UsesGlobs ? [.. paths.Where(path => globs.Any(glob => glob.Matches(path)))]
            : [.. paths.Where(path => ModelReference.Selects(match.Reference.Path, path))];
    }

    private IEnumerable<string> ListPaths(ModelCommit commit) =>
        scope.FindFiles(commit)?.Files.Select(file => file.Path) ?? [];
}
