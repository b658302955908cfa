using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads.Hub;

/// <summary>Records an owner's statement, made with <c>add --origin</c>, that a commit was public.</summary>
public sealed class PublicOriginAdder(
    ModelAdder adder, PublicCommitRecorder hubs, CatalogueService catalogue, SwarmHandle swarm, NodeStore store,
    ModelContentProvider contents, IStoredModelSource storedModels)
{
    /// <summary>Adds a folder. It is shared even if the statement is rejected, so that is only a warning.</summary>
    /// <exception cref="CommandException">The folder cannot be added.</exception>
    public async Task<AddModelResult> AddAsync(
        AddModelRequest request, AddModelProgress progress, CancellationToken cancellation)
    {
        if (PublicOrigin.Parse(request.Origin) is not { } origin)
            return await adder.AddAsync(request, progress, cancellation);
        var isConfirmed = await hubs.TryConfirmAsync(origin, cancellation);
        // The hub has just served the commit without a login, whatever its card says.
        if (isConfirmed) request = request with { Provenance = request.Provenance with { IsGateKnown = true } };
        var result = await adder.AddAsync(request, progress, cancellation);
        try
        {
            foreach (var commit in result.Commit.Entry.ListCommits().Where(origin.Matches))
                await MarkAsync(commit, isConfirmed, cancellation);
            return result;
        }
        catch (CommandException e)
        {
            return result with { Notes = [.. result.Notes, $"warning: {e.Message}"] };
        }
    }

    /// <summary>
    /// Marks a catalogued commit as public without its folder. The name is that of the origin's commit, or of another
    /// commit with the same weights.
    /// </summary>
    /// <exception cref="CommandException">The commit is unknown, gated, or not this node's to change.</exception>
    public async Task<AddModelResult> MarkByNameAsync(string name, string url, CancellationToken cancellation)
    {
        var origin = PublicOrigin.Parse(url) ?? throw new CommandException(
            ErrorCode.BadOrigin, "with a name, --origin needs https://huggingface.co/ORG/MODEL/resolve/COMMIT/");
        var commits = await FindAsync(name, origin, cancellation);
        var isConfirmed = !commits.TrueForAll(commit => commit.IsKnownPublic()) && await hubs.TryConfirmAsync(
            origin with { Repository = commits[0].Repository, Commit = commits[0].Id }, cancellation);
        // Other nodes may have catalogued other selections of the commit.
        List<ModelCommit> own = [];
        foreach (var commit in commits)
            if (await catalogue.IsAuthorAsync(commit, cancellation)) own.Add(commit);
        if (own.Count > 0) commits = own;
        foreach (var commit in commits) await MarkAsync(commit, isConfirmed, cancellation);
        return new AddModelResult(commits[0], Existing: true, Notes: [], Paths: []) { IsPreserved = true };
    }

    private async Task<List<ModelCommit>> FindAsync(string name, PublicOrigin origin, CancellationToken cancellation)
    {
        var reference = $"{origin.Repository}@{origin.Commit}";
        var related = (await swarm.ListEntriesAsync(cancellation))
            .Where(entry => entry.ListCommits().Any(origin.Matches)).ListCommits();
        if (related.IsEmpty)
            throw new CommandException(
                ErrorCode.NoSuchModel,
                $"--origin names {reference}, which is not in the catalogue: add its folder with that option, or " +
                "download it without. A proposal must be accepted first");
        var (repository, revision) = ModelReference.Parse(name);
        var id = origin.Commit.StartsWith(revision, StringComparison.Ordinal) ? origin.Commit : revision.Split('+')[0];
        var model = DatasetName.ToCatalogueName(repository);
        var named = related.Where(one => one.Id == id && one.Model.Equals(model, StringComparison.OrdinalIgnoreCase))
            .OrderBy(one => one.ProofHash is null).ToList();
        return named.Count > 0 ? named : throw new CommandException(
            ErrorCode.BadOrigin,
            $"'{name}' is neither a path nor the commit that --origin names; write {reference} instead");
    }

    private async Task MarkAsync(ModelCommit commit, bool isConfirmed, CancellationToken cancellation)
    {
        if (commit.IsKnownPublic()) return;
        var view = await swarm.GetViewAsync(cancellation);
        if (await HasGatedCardAsync(commit, cancellation)) store.Values.GatedCommit(commit.Id).SaveIfChanged(true);
        if (!isConfirmed && GatedCommits.IsGated(store, view, commit))
            throw new CommandException(
                ErrorCode.Gated,
                $"--origin was not recorded: {commit.ShortName} is gated according to its hub or its model card, so " +
                "it is not offered to strangers");
        // Amending a commit that is only proposed would list it.
        var isListed = view?.Find(commit.ModelId)?.Entry.FindCommit(commit.Model, commit.Revision) is not null;
        var isAmended = isListed
            && await catalogue.TryAmendAsync(commit.Entry, entry => commit.Amend(entry, wasPublic: true), cancellation);
        if (!isAmended)
            throw new CommandException(
                ErrorCode.NotYours,
                $"this node may not record that {commit.ShortName} was public: on the node that " +
                $"{(isListed ? "catalogued" : "accepts")} it, add {commit.Repository}@{commit.Id} with this --origin");
    }

    // Another node or an older version may have read the folder.
    private async Task<bool> HasGatedCardAsync(ModelCommit commit, CancellationToken cancellation)
    {
        var (content, _) = await contents.GetAsync(commit, cancellation);
        if (content is null) return false;
        return content.CommitManifest.Files.Where(file => ModelCardReader.IsCard(file.Path))
            .Select(LocalModelFileLocator.CreatePathResolver(storedModels, content, store.Content)).OfType<string>()
            .Select(path => DiskFiles.Read(path, () => BoundedFileReader.ReadStart(path, ModelCard.MaxBytes)))
            .Any(start => ModelCard.Read(start) is { IsGated: true });
    }
}
