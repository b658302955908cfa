using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Restore;

/// <summary>
/// Decides which catalogue entry and files a name such as <c>ORG/MODEL:Q4_K_M</c> means, so that it means the same for
/// a member, on a site and on a disk. Prefers the main branch, and the entry that has the requested files.
/// </summary>
public abstract class ModelFileResolver
{
    private const int RemnantRatio = 5;

    /// <summary>Receives what the user must know about the choice, such as that it is not the latest commit.</summary>
    public Action<string> Warn { get; init; } = _ => { };

    /// <summary>
    /// Returns the commit and the globs of the files to read (empty for all), or null if no model has the name. Without
    /// <paramref name="globs"/>, a quantisation suffix on the name selects the files.
    /// </summary>
    /// <exception cref="CommandException">Several models match, no file does, or a file list is unavailable.
    /// </exception>
    public async Task<(ModelCommit Commit, ImmutableArray<FileGlob> Globs)?> ResolveAsync(
        string name, ImmutableArray<FileGlob> globs, CancellationToken cancellation)
    {
        var reference = ModelReference.Parse(name).SplitTag().Reference;
        var newest = await FindNewestAsync(name, globs, cancellation);
        var isMain = reference.Revision.Length == 0 || GitRef.Shorten(reference.Revision) == GitRef.Main;
        if (newest is not { Commit: var wanted } || !isMain) return newest;

        // Missing small files must not keep anyone from the weights.
        var chosen = await FindAvailableAsync(wanted, cancellation);
        if (chosen != wanted)
            Warn($"the small files of the newest commit, {wanted.Revision[..12]}, are unavailable; this is " +
                $"{chosen.ShortName}, which has the same weights");
        // A lab may replace its weights with a placeholder, and older versions moved the name to any commit.
        if (newest.Value.Globs.IsEmpty && chosen.Completeness == ModelFileSetCompleteness.Commit
            && MainHistory.ListEarlier(chosen, Find(reference.Name))
                .FirstOrDefault(one => one.Bytes / RemnantRatio > chosen.Bytes) is { } larger)
            Warn($"this revision has only {ByteSize.Format(chosen.Bytes)}; the earlier " +
                $"{larger.ShortName} has {ByteSize.Format(larger.Bytes)}");
        return (chosen, newest.Value.Globs);
    }

    /// <summary>Returns the first of <see cref="MainHistory.ListFallbacks"/> whose attached files can be had.</summary>
    private async Task<ModelCommit> FindAvailableAsync(ModelCommit wanted, CancellationToken cancellation)
    {
        foreach (var commit in MainHistory.ListFallbacks(wanted).SkipLast(1))
            if (await HasAttachedAsync(commit, isRetry: commit != wanted, cancellation))
                return commit;
        return wanted.Entry.FirstCommit;
    }

    private async Task<(ModelCommit Commit, ImmutableArray<FileGlob> Globs)?> FindNewestAsync(
        string name, ImmutableArray<FileGlob> globs, CancellationToken cancellation)
    {
        var (reference, tag) = ModelReference.Parse(name).SplitTag();
        if (MagnetLink.IsMagnetLink(name)) tag = "";
        var found = Find(name);
        var isOllamaTag = tag.Length > 0 && !found.IsEmpty;
        if (found.IsEmpty && tag.Length > 0) found = Find(reference.Format());
        if (found.IsEmpty) return null;
        // Ollama stores several tags with the same content as one model.
        var isDefaultTag = tag == GgufQuantisationSelector.DefaultTag;
        if (isOllamaTag || (isDefaultTag && found.All(one => one.Entry.Source.Length > 0))) tag = "";

        var (isBare, isMain) = (reference.Revision.Length == 0, GitRef.Shorten(reference.Revision) == GitRef.Main);
        var preferred = isBare || isMain ? PreferMain(found, orLatest: isMain || isOllamaTag) : found;
        var trusted = await RemoveFalseClaimsAsync(preferred, cancellation);
        if (tag.Length == 0 && globs.IsEmpty) return (SelectBest(name, trusted), globs);

        // Quantisations that were added one by one may belong to different commits of the main branch.
        ImmutableArray<ModelCommit> others = [];
        if (isBare) others = found;
        if (isMain) others = Find(reference.Name).RemoveAll(entry => entry.Aliases.FindRef(GitRef.Main) is null);
        var earlier = MainHistory.List(others.RemoveAll(preferred.Contains));
        if (tag.Length == 0 && preferred is [var only] && earlier.Count == 0) return (only, globs);

        var sources = earlier.Prepend(trusted).Select(one => CommitEntryRanking.OrderAsSources(one).ToImmutableArray());
        var (entries, paths) = await FindRevisionAsync(name, [.. sources], tag, globs, cancellation);
        return Choose(name, entries, paths, tag, globs);
    }

    /// <summary>Creates the error that lists the models that a name could mean.</summary>
    public static CommandException CreateAmbiguousError(string name, ImmutableArray<ModelCommit> found)
    {
        var candidates = string.Join(", ", ModelReferenceResolver.FormatDistinctNames(found));
        return CommandException.Usage(
            ErrorCode.Ambiguous, $"'{name}' is ambiguous and matches {candidates}; specify one of these");
    }

    /// <summary>Returns the commits that match a name, each once, including superseded ones.</summary>
    protected abstract ImmutableArray<ModelCommit> Find(string name);

    /// <summary>Returns the paths of a model's files, or null and the reason why they are unknown.</summary>
    protected abstract Task<(IEnumerable<string>? Paths, string Problem)> ListFilesAsync(
        ModelCommit entry, CancellationToken cancellation);

    /// <summary>
    /// Whether an attached commit's own files can be had. <paramref name="isRetry"/> means that a later commit's could
    /// not, so that slow sources need not be tried again.
    /// </summary>
    protected virtual Task<bool> HasAttachedAsync(
        ModelCommit commit, bool isRetry, CancellationToken cancellation) => Task.FromResult(true);

    /// <summary>Tells the user where a model's files are listed, to end an error message.</summary>
    protected abstract string SuggestFileList(ModelCommit entry);

    /// <summary>Returns when an entry was catalogued, in Unix milliseconds; null if that is unknown.</summary>
    protected virtual long? GetAddedMs(ModelCommit entry) => null;

    /// <summary>Whether an entry's files need no download, which decides between otherwise equal entries.</summary>
    protected virtual bool IsStored(ModelCommit entry) => false;

    /// <summary>Removes the entries whose commit proof is known to be false.</summary>
    protected virtual Task<ImmutableArray<ModelCommit>> RemoveFalseClaimsAsync(
        ImmutableArray<ModelCommit> entries, CancellationToken cancellation) => Task.FromResult(entries);

    /// <summary>Searches entries that a site or disk may have forged: a complete info-hash matches no name.</summary>
    protected static ImmutableArray<ModelCommit> FindUntrusted(string name, ImmutableArray<CatalogueEntry> entries)
    {
        var found = Hash256.TryParseHex(MagnetLink.Parse(name)?.InfoHashes.Last() ?? name, out var id)
            ? entries.RemoveAll(entry => entry.ModelId != id).ListFirstCommits()
            : ModelReferenceResolver.FindCommits(name, entries.ListCommits());
        return [.. found.DistinctBy(one => one.ExactName)];
    }

    /// <summary>Narrows a model's entries to those on main, or else, if asked, to the latest revision.</summary>
    private ImmutableArray<ModelCommit> PreferMain(ImmutableArray<ModelCommit> found, bool orLatest)
    {
        if (ModelReferenceResolver.SelectOnMain(found, Find(found[0].Model)) is [_, ..] main) return main;
        if (!orLatest || found.Any(entry => entry.Model != found[0].Model || GetAddedMs(entry) is null)) return found;
        return ModelReferenceResolver.SelectSameRevision(
            found, found.MaxBy(one => one.Attachment?.AddedMs ?? GetAddedMs(one))!);
    }

    private static ModelCommit SelectBest(string name, ImmutableArray<ModelCommit> entries)
    {
        var best = CommitEntryRanking.SelectBest(entries);
        return best.Length == 1 ? best[0] : throw CreateAmbiguousError(name, best);
    }

    /// <summary>
    /// Returns the first model revision that has the requested quantisation, or a matching file for every glob. Globs
    /// that match nothing in any revision are ignored.
    /// </summary>
    /// <exception cref="CommandException">Nothing matches, no single revision has all the matches, or a file list is
    /// unavailable.</exception>
    private async Task<(ImmutableArray<ModelCommit> Entries, ILookup<Hash256, string> Paths)> FindRevisionAsync(
        string name, List<ImmutableArray<ModelCommit>> revisions, string tag, ImmutableArray<FileGlob> globs,
        CancellationToken cancellation)
    {
        var partial =
            new List<(ImmutableArray<ModelCommit> Entries, ILookup<Hash256, string> Paths, FileGlob[] Matched)>();
        foreach (var entries in revisions)
        {
            var (paths, problem) = await ReadPathsAsync(entries, cancellation);
            var all = paths.SelectMany(files => files).Distinct().ToList();
            var matched = globs.Where(glob => all.Exists(path => glob.Matches(path))).ToArray();
            if (tag.Length > 0 ? !GgufQuantisationSelector.Select(all, tag).IsEmpty : matched.Length == globs.Length)
                return (entries, paths);
            if (problem.Length > 0)
                throw new CommandException(CommandExitCode.Incomplete, ErrorCode.NoMetainfo, problem);
            if (tag.Length == 0 && matched.Length > 0) partial.Add((entries, paths, matched));
        }

        if (partial.Count == 0) throw CreateNoFileError(revisions[0][0], tag, globs);
        var required = partial.SelectMany(one => one.Matched).Distinct().Count();
        var at = partial.FindIndex(one => one.Matched.Length == required);
        return at >= 0 ? (partial[at].Entries, partial[at].Paths)
            : throw CreateAmbiguousError(name, [.. partial.SelectMany(one => one.Entries)]);
    }

    /// <summary>Chooses an entry with all requested files: by rank, then one stored here, then the smallest.</summary>
    private (ModelCommit, ImmutableArray<FileGlob>) Choose(
        string name, ImmutableArray<ModelCommit> entries, ILookup<Hash256, string> paths, string tag,
        ImmutableArray<FileGlob> globs)
    {
        var all = paths.SelectMany(files => files).Distinct().ToList();
        var wanted = tag.Length > 0 ? GgufQuantisationSelector.Select(all, tag)
            : [.. all.Where(path => globs.Any(glob => glob.Matches(path)))];
        var some = entries.RemoveAll(entry => !paths[entry.ModelId].Intersect(wanted).Any());
        var complete = some.RemoveAll(entry => wanted.Except(paths[entry.ModelId]).Any());
        var chosen = complete.IsEmpty || ModelReferenceResolver.SelectSameRevision(some, some[0]).Length < some.Length
            ? SelectBest(name, some)
            // A selection may lack the projector and licence that accompany a quantisation.
            : CommitEntryRanking.OrderAsSources(complete)
                .ThenBy(entry => entry.Completeness != ModelFileSetCompleteness.Commit)
                .ThenBy(entry => !IsStored(entry)).ThenBy(entry => entry.Bytes).First();
        return (chosen, !globs.IsEmpty ? globs
            : [.. CompanionFileFinder.SelectQuantisation([.. paths[chosen.ModelId]], tag)
                .Select(p => new FileGlob(p))]);
    }

    /// <summary>Lists the file paths of the given models. If a file list is unavailable, also returns why.</summary>
    private async Task<(ILookup<Hash256, string> Paths, string Problem)> ReadPathsAsync(
        ImmutableArray<ModelCommit> entries, CancellationToken cancellation)
    {
        var (files, reason) = (new List<(Hash256 Model, string Path)>(), "");
        foreach (var entry in entries)
        {
            var (paths, problem) = await ListFilesAsync(entry, cancellation);
            // The weights of an attached commit are among the torrent's.
            if (paths is null && entry.IsAttached)
                (paths, problem) = await ListFilesAsync(entry.Entry.FirstCommit, cancellation);
            if (paths is null) reason = problem;
            else files.AddRange(paths.Select(path => (entry.ModelId, path)));
        }

        return (files.ToLookup(file => file.Model, file => file.Path), reason);
    }

    private CommandException CreateNoFileError(
        ModelCommit entry, string tag, ImmutableArray<FileGlob> globs) => new(
        CommandExitCode.NotFound, ErrorCode.NoSuchFile,
        (tag.Length > 0 ? $"the catalogue has no tag or quantisation '{tag}' of {entry.Model}"
            : $"no file of {entry.Model} matches {string.Join(" or ", globs.Select(glob => $"'{glob.Pattern}'"))}")
        + $"; {SuggestFileList(entry)}");
}
