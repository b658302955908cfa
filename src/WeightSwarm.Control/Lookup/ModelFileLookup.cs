using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Export.Endpoint;
using WeightSwarm.Export.Restore;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Control.Lookup;

/// <summary>Finds the commit for a command that reads its files, and fetches its metadata.</summary>
public sealed class ModelFileLookup(
    SwarmHandle swarm, NodeStore store, ModelContentProvider metadata, ServedModelLibrary library,
    ProposalReviews reviews, AttachmentFetcher attachments, ModelLookup lookup)
{
    /// <summary>
    /// Resolves a name to a commit. Without a <paramref name="choice"/>, that is the newest even if it is unavailable.
    /// </summary>
    /// <exception cref="CommandException">No model or several match, or a file list is unavailable.</exception>
    internal async Task<ResolvedName> FindAsync(
        string text, IEnumerable<string> patterns, RestoreChoice? choice, CancellationToken cancellation)
    {
        var name = await lookup.FindAsync(text, cancellation, FilePatterns.Parse(patterns));
        if (choice is not null && await FindSurvivorAsync(name, choice, cancellation) is { } survivor) return survivor;
        var newest = name.RequireCommit();
        if (choice is null) return name;
        name = await choice.ChooseAsync(
            name, commit => attachments.FetchForOwnerAsync(commit, dials: commit == newest, cancellation));
        // A commit that was asked for by its id may have a paused holder too.
        if (name.Files.IsEmpty) await attachments.FetchForOwnerAsync(name.Commit!, dials: true, cancellation);
        return name;
    }

    /// <summary>
    /// If a name leads to a lost entry, returns it with another entry that has the selected files, or all weights of
    /// main; otherwise null.
    /// </summary>
    private async Task<ResolvedName?> FindSurvivorAsync(
        ResolvedName name, RestoreChoice choice, CancellationToken cancellation)
    {
        if (!name.Rivals.IsEmpty || (name.Commit ?? name.Revision?.Best) is not { } lost) return null;
        // Only main falls back on other small files, or on fewer.
        var needsExactCommit = name.Files.IsEmpty || lost.IsAttached;
        var hasUnmatchedTag = name.Tag.Length > 0 && name.Commit is null;
        if (hasUnmatchedTag || (needsExactCommit && !name.FollowsMain)) return null;
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        var candidates = SurvivingFileFinder.ListCandidates(snapshot, snapshot?.View?.Models ?? [], lost);
        if (await SurvivingFileFinder.SelectAsync(metadata, lost, candidates, cancellation) is not [_, ..] survivors)
            return null;

        var originals = (await metadata.GetAsync(lost.Entry, cancellation)).Content?.Manifest.Files ?? [];
        if (survivors.Find(HasRequiredFiles) is not { Commit: var chosen } found) return null;
        var lacking = originals.Where(IsSelected).Except(found.Manifest.Files).ToList();
        var without = lacking.Count == 0 ? ""
            : $", without {SentenceFormatter.JoinFirst(lacking.ConvertAll(file => PlainText.Sanitise(file.Path)))}";
        choice.Warn($"{lost.ShortName} is lost; this is what survives of it as {$"{chosen.ModelId}"[..12]}{without}");
        var others = name.Others.RemoveAll(other => !other.IsSelection || other.Commit == chosen);
        return name with { Commit = chosen, Revision = ModelRevision.List([chosen])[0], Others = others, Unread = "" };

        bool IsSelected(ManifestFile file) => name.Files.IsEmpty || name.Files.Any(glob => glob.Matches(file.Path));

        bool HasRequiredFiles(ModelContent survivor)
        {
            var hasOwnPatterns = !name.Files.IsEmpty && name.Tag.Length == 0;
            var required = originals.Where(IsSelected)
                .Where(file => hasOwnPatterns || WeightFiles.IsWeights(file.Path, file.Bytes)).ToList();
            var isDecidable = required.Count > 0 || originals.IsEmpty;
            return isDecidable && survivor.Manifest.Files.Any(IsSelected)
                && !required.Except(survivor.Manifest.Files).Any();
        }
    }

    /// <summary>Like <see cref="FindAsync"/>, but falls back on a proposal if no model matches.</summary>
    internal async Task<(ResolvedName Name, CatalogueProposal? Proposal)> FindOrProposedAsync(
        string name, IReadOnlyList<string> patterns, RestoreChoice? choice, CancellationToken cancellation)
    {
        try
        {
            return (await FindAsync(name, patterns, choice, cancellation), null);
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
        var model = ModelReference.Parse(name).SplitTag().Reference.Name;
        if (name != id && !ModelReferenceResolver.Find(model, ModelLookup.ListAll(snapshot, store)).IsEmpty)
            throw new CommandException(
                ErrorCode.NoSuchModel, $"'{name}' is only proposed; to review it, use its ID instead: {id}");
        // Only `show` displays a change, so only it replaces an earlier review.
        if (!reviews.HasChanged(proposal.Entry)) reviews.SetReviewed(proposal.Entry, isReviewed: true);
        return (new(name) { Commit = commit, Files = FilePatterns.Parse(patterns) }, proposal);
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
}
