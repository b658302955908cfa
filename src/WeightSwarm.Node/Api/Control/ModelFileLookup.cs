using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Core.Content.Metadata;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Export.Endpoint;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Api.Control;

/// <summary>
/// Finds the model for a command that reads its files. If the name is ambiguous, prefers the main branch and the
/// catalogue entry that has the requested files. Other commands use <see cref="ModelLookup"/>.
/// </summary>
internal sealed class ModelFileLookup(
    SwarmHandle swarm, NodeStore store, ModelContentProvider metadata, ServedModelLibrary library,
    ProposalReviews reviews)
{
    /// <summary>
    /// Returns the model's catalogue entry and the globs of the files to read (empty for all). Without
    /// <paramref name="patterns"/>, a quantisation suffix on the name, such as <c>:Q4_K_M</c>, selects the files.
    /// </summary>
    /// <exception cref="CommandException">No model or several match, or a file list is unavailable.</exception>
    public async Task<(CatalogueEntry Entry, ImmutableArray<FileGlob> Globs)> FindAsync(
        string name, IEnumerable<string> patterns, CancellationToken cancellation)
    {
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        ImmutableArray<FileGlob> globs = [.. patterns.Select(pattern => new FileGlob(pattern))];
        var (reference, tag) = ModelReference.Parse(name).SplitTag();
        var found = ModelLookup.FindAll(snapshot, store, name);
        var isOllamaTag = tag.Length > 0 && !found.IsEmpty;
        if (found.IsEmpty && tag.Length > 0) found = ModelLookup.FindAll(snapshot, store, reference.Format());
        if (found.IsEmpty) return (ModelLookup.FindEntry(snapshot, store, name), globs);

        var isMain = GitRef.Shorten(reference.Revision) == GitRef.Main;
        var preferred = isMain || reference.Revision.Length == 0
            ? ModelLookup.PreferMain(snapshot, found, orLatest: isMain || isOllamaTag) : found;
        // Ollama stores several tags with the same content as one model.
        if (isOllamaTag || tag == GgufQuantisationSelector.DefaultTag && found.All(entry => entry.Source.Length > 0))
            tag = "";
        var trusted = await library.RemoveFalseClaimsAsync(preferred, cancellation);
        if (tag.Length == 0 && globs.IsEmpty)
            return (ModelLookup.GetSingle(name, CommitEntryRanking.SelectBest(trusted), []), globs);

        // Quantisations that were added one by one may belong to different commits of the main branch.
        var earlier = ListFormerMains(reference.Revision.Length == 0 ? found.RemoveRange(preferred)
            : isMain ? ModelLookup.FindAll(snapshot, store, reference.Name)
                .RemoveAll(entry => preferred.Contains(entry) || entry.Aliases.FindRef(GitRef.Main) is null)
            : []);
        if (tag.Length == 0 && preferred is [var only] && earlier.Count == 0) return (only, globs);
        var sources = earlier.Prepend(trusted).Select(one => CommitEntryRanking.OrderAsSources(one).ToImmutableArray());
        var (entries, paths) = await FindRevisionAsync(
            name, [.. sources], tag, globs, revision => ReadPathsAsync(revision, cancellation));
        return Choose(name, entries, paths, tag, globs);
    }

    /// <summary>Like <see cref="FindAsync"/>, but falls back on a proposal if no model matches.</summary>
    public async Task<(CatalogueEntry Entry, ImmutableArray<FileGlob> Globs, CatalogueProposal? Proposal)>
        FindOrProposedAsync(string name, IReadOnlyList<string> patterns, CancellationToken cancellation)
    {
        try
        {
            var (entry, globs) = await FindAsync(name, patterns, cancellation);
            return (entry, globs, null);
        }
        catch (CommandException e) when (e.Code == "no-such-model")
        {
            if (!await reviews.MayResolveAsync(name, cancellation)) throw;
        }

        var proposal = (await reviews.FindAsync(name, cancellation))[0];
        // A proposal must not supply a branch or commit that a catalogued name lacks.
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        if (!ModelLookup.FindAll(snapshot, store, ModelReference.Parse(name).Name).IsEmpty)
            throw new CommandException(
                CommandExitCode.NotFound, "no-such-model",
                $"'{name}' is only proposed; to review it, use its ID instead: {proposal.Entry.ModelId}");
        // Only `show` displays a change, so only it replaces an earlier review.
        if (!reviews.HasChanged(proposal.Entry)) reviews.SetReviewed(proposal.Entry, isReviewed: true);
        return (proposal.Entry, [.. patterns.Select(pattern => new FileGlob(pattern))], proposal);
    }

    /// <summary>Returns a model's manifest and torrent, from its holders if need be, or else why it cannot.</summary>
    public Task<(ModelContent? Content, string Problem)> GetMetadataAsync(
        CatalogueEntry entry, CancellationToken cancellation) => metadata.GetAsync(entry, cancellation);

    public async Task<IEnumerable<ServedModelFile>> GetFilesAsync(
        ModelContent content, CancellationToken cancellation) => await library.GetFilesAsync(
            content, await swarm.GetHoldersAsync(content.Entry.ModelId, cancellation), cancellation);

    /// <summary>
    /// Groups catalogue entries by Git commit, keeping the commits that were once the head of main, most recent first.
    /// Commits known only from other branches, tags or pull requests are dropped. Entries without a Git ref cannot be
    /// ordered, and form one last group.
    /// </summary>
    internal static List<ImmutableArray<CatalogueEntry>> ListFormerMains(ImmutableArray<CatalogueEntry> entries)
    {
        var groups = new List<ImmutableArray<CatalogueEntry>>();
        while (ModelReferenceResolver.FindByRef(entries, GitRef.Main) is { IsEmpty: false } latest)
        {
            groups.Add(latest);
            entries = entries.RemoveRange(latest);
        }

        var unnamed = entries.RemoveAll(
            entry => ModelReferenceResolver.SelectSameRevision(entries, entry).Any(
                same => !same.Aliases.Refs.IsEmpty || same.Aliases.IsOffMain));
        return unnamed.IsEmpty ? groups : [.. groups, unnamed];
    }

    /// <summary>
    /// Returns the first model revision that has the requested quantisation, or a matching file for every glob. Globs
    /// that match nothing in any revision are ignored.
    /// </summary>
    /// <exception cref="CommandException">Nothing matches, no single revision has all the matches, or a file list is
    /// unavailable.</exception>
    internal static async Task<(ImmutableArray<CatalogueEntry> Entries, ILookup<Hash256, string> Paths)>
        FindRevisionAsync(
        string name, List<ImmutableArray<CatalogueEntry>> revisions, string tag, ImmutableArray<FileGlob> globs,
        Func<ImmutableArray<CatalogueEntry>, Task<(ILookup<Hash256, string> Paths, string Problem)>> readPaths)
    {
        var partial =
            new List<(ImmutableArray<CatalogueEntry> Entries, ILookup<Hash256, string> Paths, FileGlob[] Matched)>();
        foreach (var entries in revisions)
        {
            var (paths, problem) = await readPaths(entries);
            var all = paths.SelectMany(files => files).Distinct().ToList();
            var matched = globs.Where(glob => all.Exists(path => glob.Matches(path))).ToArray();
            if (tag.Length > 0 ? !GgufQuantisationSelector.Select(all, tag).IsEmpty : matched.Length == globs.Length)
                return (entries, paths);
            if (problem.Length > 0) throw new CommandException(CommandExitCode.Incomplete, "no-metainfo", problem);
            if (tag.Length == 0 && matched.Length > 0) partial.Add((entries, paths, matched));
        }

        if (partial.Count == 0) throw CreateNoFileError(revisions[0][0], tag, globs);
        var required = partial.SelectMany(one => one.Matched).Distinct().Count();
        var at = partial.FindIndex(one => one.Matched.Length == required);
        return at >= 0 ? (partial[at].Entries, partial[at].Paths)
            : throw ModelLookup.CreateAmbiguousError(name, [.. partial.SelectMany(one => one.Entries)]);
    }

    /// <summary>Chooses an entry with all requested files: by rank, then one stored here, then the smallest.</summary>
    private (CatalogueEntry, ImmutableArray<FileGlob>) Choose(
        string name, ImmutableArray<CatalogueEntry> entries, ILookup<Hash256, string> paths, string tag,
        ImmutableArray<FileGlob> globs)
    {
        var all = paths.SelectMany(files => files).Distinct().ToList();
        var wanted = tag.Length > 0 ? GgufQuantisationSelector.Select(all, tag)
            : [.. all.Where(path => globs.Any(glob => glob.Matches(path)))];
        var some = entries.RemoveAll(entry => !paths[entry.ModelId].Intersect(wanted).Any());
        var complete = some.RemoveAll(entry => wanted.Except(paths[entry.ModelId]).Any());
        var chosen = complete.IsEmpty || ModelReferenceResolver.SelectSameRevision(some, some[0]).Length < some.Length
            ? ModelLookup.GetSingle(name, CommitEntryRanking.SelectBest(some), [])
            // A selection may lack the projector and licence that accompany a quantisation.
            : CommitEntryRanking.OrderAsSources(complete)
                .ThenBy(entry => entry.Completeness != ModelFileSetCompleteness.Commit)
                .ThenBy(entry => store.Entries.Get(entry.ModelId) is null).ThenBy(entry => entry.Bytes).First();
        return (chosen, !globs.IsEmpty ? globs
            : [.. CompanionFileFinder.SelectQuantisation([.. paths[chosen.ModelId]], tag)
                .Select(p => new FileGlob(p))]);
    }

    /// <summary>Lists the file paths of the given models. If a file list is unavailable, also returns why.</summary>
    private async Task<(ILookup<Hash256, string> Paths, string Problem)> ReadPathsAsync(
        ImmutableArray<CatalogueEntry> entries, CancellationToken cancellation)
    {
        var (files, reason) = (new List<(Hash256 Model, string Path)>(), "");
        foreach (var entry in entries)
        {
            var (content, problem) = await GetMetadataAsync(entry, cancellation);
            if (content is null) reason = problem;
            else files.AddRange(content.Manifest.Files.Select(file => (entry.ModelId, file.Path)));
        }

        return (files.ToLookup(file => file.Model, file => file.Path), reason);
    }

    private static CommandException CreateNoFileError(
        CatalogueEntry entry, string tag, ImmutableArray<FileGlob> globs) => new(
        CommandExitCode.NotFound, "no-such-file",
        (tag.Length > 0 ? $"the catalogue has no tag or quantisation '{tag}' of {entry.Model}"
            : $"no file of {entry.Model} matches {string.Join(" or ", globs.Select(glob => $"'{glob.Pattern}'"))}")
        + $"; `weightswarm show {ShellQuoting.Quote(ModelReferenceResolver.FormatShortName(entry))}` lists its files");
}
