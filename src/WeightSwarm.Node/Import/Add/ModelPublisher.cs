using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Core.Content.Metadata;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Import.Add.Formats;
using WeightSwarm.Node.Import.Add.Hashing;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Import.Add;

/// <summary>
/// Makes a hashed model available to the network: starts seeding it, and creates or updates its catalogue entry.
/// </summary>
internal sealed class ModelPublisher(
    NetworkMembershipService network, ModelSeeder seeder, CatalogueService catalogue,
    OfferQueue submissions, ModelAliasRecorder aliasRecorder, GitCommitProofBuilder proofs)
{
    /// <exception cref="CommandException">This node can neither catalogue nor propose the model.</exception>
    public Task CheckNewAsync(PendingModelAdd add, CancellationToken cancellation) =>
        catalogue.CheckNewAsync(add.Name, add.Scan.Bytes, add.Plan.Licence, add.Plan.CardProblem, cancellation);

    /// <summary>
    /// Seeds the files as a replica of the catalogue entry that they match. Returns the entry with any new aliases,
    /// and tells <paramref name="notes"/> of those that this node may not record.
    /// </summary>
    public async Task<CatalogueEntry> JoinAsync(
        PendingModelAdd add, CatalogueEntry entry, HashedModel model, CancellationToken cancellation,
        List<string>? notes = null)
    {
        await seeder.SeedCopyAsync(add, entry, model, cancellation);
        (entry, var note) = await RecordSourceAsync(add, entry, cancellation);
        if (note.Length > 0) notes?.Add(note);
        return await RecordAliasesAsync(add, entry, cancellation);
    }

    /// <summary>
    /// Makes an existing entry findable by the commit or torrent from which its files were added again. Returns the
    /// entry, and a note if this node may not change it.
    /// </summary>
    public Task<(CatalogueEntry Entry, string Note)> RecordSourceAsync(
        PendingModelAdd add, CatalogueEntry entry, CancellationToken cancellation)
    {
        var (request, plan) = (add.Request, add.Plan);
        var commit = new CommitAlias(plan.Name?.ToString() ?? "", plan.Revision.Split('+')[0], plan.Aliases.IsOffMain);
        // Only a hub shows that another repository's name is public.
        var isAlias = (commit.Model, commit.Commit) != CommitEntryRanking.GetKey(entry)
            && (commit.Model == entry.Model || request.HubModel is not null);
        var torrents = request.SourceTorrents.Contains(entry.ModelId.ToString()) ? [] : request.SourceTorrents;
        var seen = ModelAliases.Create([], [], commits: isAlias ? [commit] : [], torrents: torrents);
        return aliasRecorder.RecordAsync(entry, seen, isRequested: request.Donation is not null, cancellation);
    }

    /// <summary>
    /// Seeds a new model, and signs its catalogue entry with <paramref name="key"/>. Without a key, submits the model
    /// for approval instead. Returns the entry, and appends messages for the user to <paramref name="notes"/>.
    /// </summary>
    public async Task<CatalogueEntry> PublishAsync(
        PendingModelAdd add, CatalogueSigningKey? key, ModelInspectionResult inspection, HashedModel model,
        List<string> notes, CancellationToken cancellation)
    {
        var request = add.Request;
        var entry = model.CreateEntry(add.Name.ToString(), add.Plan.Revision, add.Plan.Licence, add.Policy);
        var paths = model.Files.ToDictionary(file => file.Path, file => file.FullPath, StringComparer.Ordinal);
        var proof = await proofs.BuildAsync(
            entry.Revision, model.Manifest, request.FetchProof ?? ReadFromClone(add.Scan.Root),
            file => paths[file.Path], isHashed: true, cancellation);
        if (proof.Note.Length > 0) notes.Add(proof.Note);
        var completeness = request.Extent != ModelFileSetCompleteness.Unknown ? request.Extent : add.Plan.Extent;
        entry = entry with
        {
            WeightMetadata = inspection.WeightMetadata,
            KeepsHiddenFiles = true,
            Source = DatasetName.ToSource(request.HubModel?.Name ?? "") ?? request.Source,
            OllamaLayers = request.OllamaLayers,
            Copies = add.Options.Copies,
            Origin = request.Origin,
            Tags = ReadTags(model, inspection.WeightMetadata.Architecture),
            ProofHash = proof.Hash,
            Completeness = completeness,
            Aliases = add.Plan.Aliases with { Torrents = request.SourceTorrents },
            IsOldCommit = request.HubModel?.IsOldCommit == true,
        };
        if (entry.IsDataset) notes.Remove(ModelFileProblemFormatter.NoWeightsWarning);
        if (key?.Curator is { } curator)
            notes.AddRange(entry.Aliases.Names.Except(entry.Aliases.LimitToScope(curator.Scope).Names)
                .Select(other => $"the model's former name {other} is ignored: it is outside this curator's scope"));
        if (completeness == ModelFileSetCompleteness.Unconfirmed)
            notes.Add("Hugging Face may have more files for this revision; to check and add the " +
                $"rest, run `weightswarm add {ShellQuoting.Quote($"{entry.Model}@{entry.Revision}")}`");
        using var membership = await network.LockAsync(cancellation);
        if (network.Network != add.StartedIn) throw NetworkMembershipService.NetworkChanged(entry.Model);
        if (add.Options.Trigger != AddTrigger.Command) await catalogue.CheckUnattendedAsync(entry, cancellation);
        await catalogue.CheckBudgetAsync(entry.Model, entry.Bytes, cancellation);
        await seeder.SeedNewAsync(add, entry, model, () => key is null
            ? submissions.ProposeAsync(entry, cancellation) : catalogue.WriteAsync(key, entry, cancellation),
            cancellation);
        return entry;
    }

    private static CommitProofSource ReadFromClone(string root) => (commit, paths, cancellation) =>
        GitCloneReader.FindObjectsFolder(root) is { } objects
            ? Task.Run(() => GitCommitFetcher.Read(objects, commit, paths), cancellation)
            : throw new GitException("the folder is not a git clone, so there is no commit to verify against");

    private async Task<CatalogueEntry> RecordAliasesAsync(
        PendingModelAdd add, CatalogueEntry entry, CancellationToken cancellation)
    {
        var (name, aliases) = (add.Name.ToString(), add.Plan.Aliases);
        // The same files may be catalogued in another repository, whose branches differ.
        if (entry.Model != name && !aliases.HasName(entry.Model)) return entry;
        var names = aliases.Names.Add(name).Except([entry.Model], StringComparer.OrdinalIgnoreCase);
        var seen = ModelAliases.Create(aliases.Refs, names, aliases.IsOffMain);
        if (entry.Revision == add.Plan.Revision)
            return (await aliasRecorder.RecordAsync(entry, seen, isRequested: false, cancellation)).Entry;
        return add.Request.HubModel is { } hub && entry.Model == name
            ? await aliasRecorder.RecordSameFilesAsync(entry, hub.Commit, seen, cancellation) : entry;
    }

    // Recorded so that every node can filter the catalogue without fetching each model's files.
    private static ImmutableArray<string> ReadTags(HashedModel model, string architecture)
    {
        var formats = model.Files.Select(file => Path.GetExtension(file.Path).TrimStart('.'))
            .Intersect(["safetensors", "gguf", "onnx"]);
        var card = model.Files.FirstOrDefault(file => ModelCardReader.IsCard(file.Path)) is { } readme
            ? ModelCard.Read(BoundedFileReader.ReadStart(readme.FullPath, ModelCard.MaxBytes)) : null;
        var task = InferenceTaskMetadata.Create(card, architecture, model.Files.Any(one => one.Path == "config.json"));
        return [.. formats, task.PipelineTag, task.Library, .. card?.Tags ?? []];
    }
}
