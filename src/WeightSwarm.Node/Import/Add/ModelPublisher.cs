using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Core.Content.Metadata;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Import.Add.Hashing;
using WeightSwarm.Node.Import.Add.Scanning;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Import.Add;

/// <summary>
/// Makes a hashed model available to the network: starts seeding it, and creates or updates its catalogue entry.
/// </summary>
internal sealed class ModelPublisher(
    NetworkMembershipService network, SwarmHandle swarm, NodeStore store, ReplicaWorkQueue replica,
    ModelMetadataProvider contents, SigningKeySelector keys, CatalogueService catalogue,
    ModelProposalService proposals, Clock clock)
{
    private readonly GitCommitProofBuilder _proofs = new(store.Content);
    private readonly ModelAliasRecorder _aliases = new(keys, catalogue, swarm);

    /// <summary>
    /// Seeds the files as a replica of the catalogue entry that they match. Returns the entry with any new aliases,
    /// and tells <paramref name="notes"/> of those that this node may not record.
    /// </summary>
    public async Task<CatalogueEntry> JoinAsync(
        PendingModelAdd add, CatalogueEntry entry, HashedModel model, CancellationToken cancellation,
        List<string>? notes = null)
    {
        // Files hashed under another name or revision give the same .torrent apart from its name.
        if (model.Metainfo.InfoHashV2 != entry.ModelId && ModelName.Parse(entry.Model, out _) is { } name)
            model = model.WithTorrentName(name.GetTorrentName(entry.Revision));
        StoreMetadata(model);
        var holders = await swarm.GetHoldersAsync(entry.ModelId, cancellation);
        var (content, problem) = await contents.GetAsync(entry, holders, cancellation);
        if (content is null) throw new CommandException(CommandExitCode.Incomplete, "no-metainfo", problem);
        await HoldAsync(content, add.Request, add.Scan.Root, model);
        store.ImportHashes.Delete(add.TorrentName);
        (entry, var note) = await RecordSourceAsync(add.Request, add.Plan, entry, cancellation);
        if (note.Length > 0) notes?.Add(note);
        return await RecordAliasesAsync(add, entry, cancellation);
    }

    /// <summary>
    /// Makes an existing entry findable by the commit or torrent from which its files were added again. Returns the
    /// entry, and a note if this node may not change it.
    /// </summary>
    public Task<(CatalogueEntry Entry, string Note)> RecordSourceAsync(
        AddModelRequest request, AddModelPlan plan, CatalogueEntry entry, CancellationToken cancellation)
    {
        var commit = new CommitAlias(plan.Name?.ToString() ?? "", plan.Revision.Split('+')[0], plan.Aliases.IsOffMain);
        // Only a hub shows that another repository's name is public.
        var isAlias = (commit.Model, commit.Commit) != CommitEntryRanking.GetKey(entry)
            && (commit.Model == entry.Model || request.HubModel is not null);
        var torrents = request.SourceTorrents.Contains(entry.ModelId.ToString()) ? [] : request.SourceTorrents;
        var seen = ModelAliases.Create([], [], commits: isAlias ? [commit] : [], torrents: torrents);
        return _aliases.RecordAsync(entry, seen, isRequested: request.Donation is not null, cancellation);
    }

    /// <summary>
    /// Seeds a new model, and signs its catalogue entry with <paramref name="key"/>. Without a key, submits the model
    /// for approval instead. Returns the entry and messages for the user.
    /// </summary>
    public async Task<(CatalogueEntry Entry, IReadOnlyList<string> Notes)> PublishAsync(
        PendingModelAdd add, CatalogueSigningKey? key, string licence, ModelInspectionResult inspection,
        HashedModel model, CancellationToken cancellation)
    {
        var (request, root) = (add.Request, add.Scan.Root);
        List<string> notes = [];
        var entry = CreateEntry(model, add.Name, request, licence, add.Charter.Policy);
        var proof = await _proofs.BuildAsync(request, root, entry.Revision, model, cancellation);
        if (proof.Note.Length > 0) notes.Add(proof.Note);
        var completeness = request.Extent != ModelFileSetCompleteness.Unknown ? request.Extent : add.Plan.Extent;
        entry = entry with
        {
            WeightMetadata = inspection.WeightMetadata,
            Origin = add.Origin,
            Tags = ReadTags(model, inspection.WeightMetadata.Architecture),
            ProofHash = proof.Hash,
            Completeness = completeness,
            Aliases = GetAliases(add) with { Torrents = request.SourceTorrents },
            IsOldCommit = request.HubModel?.IsOldCommit == true,
        };
        if (key?.Curator is { } curator)
            notes.AddRange(entry.Aliases.Names.Except(entry.Aliases.LimitToScope(curator.Scope).Names)
                .Select(other => $"the model's former name {other} is ignored: it is outside this curator's scope"));
        if (completeness == ModelFileSetCompleteness.Unconfirmed)
            notes.Add("Hugging Face may have more files for this revision; to check and add the " +
                $"rest, run `weightswarm add {ShellQuoting.Quote($"{entry.Model}@{entry.Revision}")}`");
        using (await network.LockAsync(cancellation))
        {
            if (network.Network != add.StartedIn) throw NetworkMembershipService.NetworkChanged(entry.Model);
            await CatalogueAsync(key, entry, request, root, model, cancellation);
        }
        store.ImportHashes.Delete(add.TorrentName);
        return (entry, notes);
    }

    private async Task<CatalogueEntry> RecordAliasesAsync(
        PendingModelAdd add, CatalogueEntry entry, CancellationToken cancellation)
    {
        var (request, aliases) = (add.Request, GetAliases(add));
        // The same files may be catalogued in another repository, whose branches differ.
        if (entry.Model != request.Name && !aliases.HasName(entry.Model)) return entry;
        var names = aliases.Names.Add(request.Name).Except([entry.Model], StringComparer.OrdinalIgnoreCase);
        var seen = ModelAliases.Create(aliases.Refs, names, aliases.IsOffMain);
        if (entry.Revision == request.Revision)
            return (await _aliases.RecordAsync(entry, seen, isRequested: false, cancellation)).Entry;
        return request.HubModel is { } hub && entry.Model == request.Name
            ? await _aliases.RecordSameFilesAsync(entry, hub.Commit, seen, cancellation) : entry;
    }

    // The date of a file in a cache may be in the future.
    private ModelAliases GetAliases(PendingModelAdd add) => add.Request.HubModel is not null
        ? add.Plan.Aliases : add.Plan.Aliases.WithTimes(one => Math.Min(one.SeenMs, clock.Now.UnixMs));

    private Task HoldAsync(ValidatedModelMetadata content, AddModelRequest request, string root, HashedModel model) =>
        request.Donation is { } donation
            ? replica.IngestAsync(content, donation, root)
            : replica.AdoptAsync(content, root, [.. model.Files.Select(file => file.Fingerprint)]);

    /// <summary>
    /// Starts seeding before it catalogues or proposes the model, so that no node looks for data that is not there yet.
    /// </summary>
    private async Task CatalogueAsync(
        CatalogueSigningKey? key, CatalogueEntry entry, AddModelRequest request, string root, HashedModel model,
        CancellationToken cancellation)
    {
        if (key is not null) await catalogue.CheckBudgetAsync(key, entry, cancellation);
        StoreMetadata(model);
        await HoldAsync(new ValidatedModelMetadata(entry, model.Manifest, model.Metainfo), request, root, model);
        if (key is null) await proposals.ProposeAsync(entry, cancellation);
        else await catalogue.WriteAsync(key, entry, cancellation);
        await replica.ReconcileAsync();
    }

    // Recorded so that every node can filter the catalogue without fetching each model's files.
    private static ImmutableArray<string> ReadTags(HashedModel model, string architecture)
    {
        var formats = model.Files.Select(file => Path.GetExtension(file.Path).TrimStart('.'))
            .Intersect(["safetensors", "gguf", "onnx"]);
        var card = model.Files.FirstOrDefault(file => ModelCardReader.IsCard(file.Path)) is { } readme
            ? ModelCard.Read(SmallFileReader.ReadBytes(readme.FullPath, ModelCard.MaxBytes)) : null;
        var task = InferenceTaskMetadata.Create(card, architecture, model.Files.Any(one => one.Path == "config.json"));
        return [.. formats, task.PipelineTag, task.Library, .. card?.Tags ?? []];
    }

    private void StoreMetadata(HashedModel model)
    {
        store.Content.Put(model.Manifest.ToBytes().Span);
        store.Content.Put(model.MetainfoBytes.Span);
    }

    private static CatalogueEntry CreateEntry(
        HashedModel model, ModelName name, AddModelRequest request, string licence, ReplicationPolicy policy)
    {
        var layout = SliceLayout.Compute(model.Metainfo, policy.SliceBytes);
        return new CatalogueEntry
        {
            ModelId = model.Metainfo.InfoHashV2,
            Model = name.ToString(),
            Revision = request.Revision.Length > 0 ? request.Revision : model.Manifest.Hash.ToString()[..16],
            InfoHashV1 = model.Metainfo.InfoHashV1,
            ManifestHash = model.Manifest.Hash,
            MetainfoHash = Hash256.Compute(model.MetainfoBytes.Span),
            MetainfoBytes = model.MetainfoBytes.Length,
            PieceLength = model.Metainfo.PieceLength,
            Pieces = model.Metainfo.Pieces,
            PiecesPerSlice = layout.PiecesPerSlice,
            Bytes = model.Bytes,
            Files = model.Files.Length,
            KeepsHiddenFiles = true,
            Licence = licence,
            Source = request.Source,
            OllamaLayers = request.OllamaLayers,
            Copies = request.Copies,
            SliceLeaves = layout.SliceLeaves,
        };
    }
}
