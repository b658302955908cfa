using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Export.Endpoint;
using WeightSwarm.Export.Restore;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Control.Lookup;

/// <summary>
/// Finds the model for a command that reads its files. If the name is ambiguous, prefers the main branch and the
/// catalogue entry that has the requested files. Other commands use <see cref="ModelLookup"/>.
/// </summary>
public sealed class ModelFileLookup(
    SwarmHandle swarm, NodeStore store, ModelContentProvider metadata, ServedModelLibrary library,
    ProposalReviews reviews, AttachmentFetcher attachments)
{
    /// <summary>
    /// Returns the model's catalogue entry and the globs of the files to read (empty for all). Without
    /// <paramref name="patterns"/>, a quantisation suffix on the name, such as <c>:Q4_K_M</c>, selects the files.
    /// A command that reads no files passes no <paramref name="warn"/>, and gets the newest commit in any case.
    /// </summary>
    /// <exception cref="CommandException">No model or several match, or a file list is unavailable.</exception>
    internal async Task<(ModelCommit Commit, ImmutableArray<FileGlob> Globs)> FindAsync(
        string name, IEnumerable<string> patterns, Action<string>? warn, CancellationToken cancellation)
    {
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        ImmutableArray<FileGlob> globs = [.. patterns.Select(pattern => new FileGlob(pattern))];
        var resolver = warn is null ? new MemberResolver(snapshot, store, metadata, library, attachments: null)
            : new MemberResolver(snapshot, store, metadata, library, attachments) { Warn = warn };
        var found = await resolver.ResolveAsync(name, globs, cancellation)
            ?? (ModelLookup.FindEntry(snapshot, store, name).FirstCommit, globs);
        // A commit that was asked for by its id may have a paused holder too.
        if (warn is not null && found.Globs.IsEmpty)
            await attachments.FetchForOwnerAsync(found.Commit, dials: true, cancellation);
        return found;
    }

    /// <summary>Like <see cref="FindAsync"/>, but falls back on a proposal if no model matches.</summary>
    internal async Task<(ModelCommit Commit, ImmutableArray<FileGlob> Globs, CatalogueProposal? Proposal)>
        FindOrProposedAsync(
            string name, IReadOnlyList<string> patterns, Action<string>? warn, CancellationToken cancellation)
    {
        try
        {
            var (entry, globs) = await FindAsync(name, patterns, warn, cancellation);
            return (entry, globs, null);
        }
        catch (CommandException e) when (e.Code == ErrorCode.NoSuchModel)
        {
            if (!await reviews.MayResolveAsync(name, cancellation)) throw;
        }

        var proposal = (await reviews.FindAsync(name, cancellation))[0];
        // A proposal must not supply a branch or commit that a catalogued name lacks.
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        var commit = proposal.FindCommit(name);
        var id = commit.ExactName;
        if (name != id && !ModelLookup.FindAll(snapshot, store, ModelReference.Parse(name).Name).IsEmpty)
            throw new CommandException(
                CommandExitCode.NotFound, ErrorCode.NoSuchModel,
                $"'{name}' is only proposed; to review it, use its ID instead: {id}");
        // Only `show` displays a change, so only it replaces an earlier review.
        if (!reviews.HasChanged(proposal.Entry)) reviews.SetReviewed(proposal.Entry, isReviewed: true);
        return (commit, [.. patterns.Select(pattern => new FileGlob(pattern))], proposal);
    }

    /// <summary>Returns a model's manifest and torrent, from its holders if need be, or else why it cannot.</summary>
    internal Task<(ModelContent? Content, string Problem)> GetMetadataAsync(
        ModelCommit commit, CancellationToken cancellation) => metadata.GetAsync(commit, cancellation);

    /// <summary>Fetches an attached commit's own files, and returns its metadata.</summary>
    /// <exception cref="CommandException">No reachable node has them.</exception>
    internal async Task<ModelContent> FetchAttachedAsync(ModelCommit commit, CancellationToken cancellation) =>
        await attachments.FetchForOwnerAsync(commit, dials: true, cancellation)
        && (await metadata.GetAsync(commit, cancellation)).Content is { } content
            ? content : throw ModelRestoreSource.CreateUnavailableError(commit.Entry, "a small file");

    internal async Task<IEnumerable<ServedModelFile>> GetFilesAsync(
        ModelContent content, CancellationToken cancellation) => await library.GetFilesAsync(
            content, await swarm.GetHoldersAsync(content.Entry.ModelId, cancellation), cancellation);

    private sealed class MemberResolver(
        SwarmSnapshot? snapshot, NodeStore store, ModelContentProvider metadata, ServedModelLibrary library,
        AttachmentFetcher? attachments) : ModelFileResolver
    {
        protected override ImmutableArray<ModelCommit> Find(string name) =>
            ModelLookup.FindCommits(snapshot, store, name);

        protected override async Task<bool> HasAttachedAsync(
            ModelCommit commit, bool isRetry, CancellationToken cancellation) =>
            attachments is null || await attachments.FetchForOwnerAsync(commit, dials: !isRetry, cancellation);

        protected override async Task<(IEnumerable<string>? Paths, string Problem)> ListFilesAsync(
            ModelCommit entry, CancellationToken cancellation)
        {
            var (content, problem) = await metadata.GetAsync(entry, cancellation);
            return (content?.CommitManifest.Files.Select(file => file.Path), problem);
        }

        protected override string SuggestFileList(ModelCommit entry) =>
            $"`weightswarm show {ShellQuoting.Quote(entry.ShortName)}` lists its files";

        protected override long? GetAddedMs(ModelCommit entry) => snapshot?.View?.Find(entry.ModelId)?.AddedMs ?? 0;

        protected override bool IsStored(ModelCommit entry) => store.Entries.Get(entry.ModelId) is not null;

        protected override async Task<ImmutableArray<ModelCommit>> RemoveFalseClaimsAsync(
            ImmutableArray<ModelCommit> entries, CancellationToken cancellation) =>
            await library.RemoveFalseClaimsAsync(entries, cancellation);
    }
}
