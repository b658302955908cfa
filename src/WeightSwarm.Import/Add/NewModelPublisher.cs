using WeightSwarm.Core.Content.Models;
using WeightSwarm.Formats.Files;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add.Formats;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Add;

/// <summary>Seeds files that match no catalogued model, and publishes or proposes their entry.</summary>
public sealed class NewModelPublisher(
    CatalogueMatcher matcher, ModelCopyAdder copies, ModelSeeder seeder, CatalogueService catalogue, OfferQueue offers,
    NetworkMembershipService network, GitCommitProofBuilder proofs, KnownProofFinder known, PublishingTurns turns)
{
    /// <summary>Adds a new model. Without a <paramref name="key"/>, it is proposed to the curators.</summary>
    /// <exception cref="CommandException">The files are broken, or this node may not catalogue them.</exception>
    internal async Task<AddModelResult> AddAsync(
        PendingModelAdd add, CatalogueSigningKey? key, ModelInspectionResult inspection, HashedModel model,
        CancellationToken cancellation)
    {
        var force = add.Options.Force;
        if (add.Provenance.IsArriving && key is null)
            throw new CommandException(
                ErrorCode.NoCurator, $"this node may now only propose {add.Name}, and must hold all of it for that");
        WeightFileValidator.ThrowIfBroken(inspection, add.AcceptsBrokenFiles);
        // Nobody would read a note about missing files, and publishing is permanent.
        if (add.IsUnattended) WeightFileValidator.ThrowIfIncomplete(inspection);
        inspection = RecordedChecksums.Check(inspection, model, force);
        if (add.Provenance.IsWrittenByOthers && !force) IncompleteModelFileCheck.CheckHashes(add.Scan.Root, model);

        var notes = add.ListNotes(inspection, model);
        var entry = await CreateEntryAsync(add, inspection, model, notes, cancellation);
        AddEntryNotes(add, entry, key, notes);
        entry = await PublishAsync(add, key, entry, model, cancellation);
        return new(entry.FirstCommit, Existing: false, notes, add.Plan.Paths)
        {
            Inspection = inspection,
            Proposed = key is null,
        };
    }

    private async Task<CatalogueEntry> CreateEntryAsync(
        PendingModelAdd add, ModelInspectionResult inspection, HashedModel model, List<string> notes,
        CancellationToken cancellation)
    {
        var (request, provenance) = (add.Request, add.Provenance);
        var entry = model.CreateEntry(add.Name.ToString(), add.Plan.Revision, add.Plan.Licence, add.Policy);
        var paths = model.Files.ToDictionary(file => file.Path, file => file.FullPath, StringComparer.Ordinal);
        var proof = await proofs.BuildAsync(
            entry.Revision, model.Manifest, add.ProofSource, file => paths[file.Path], isHashed: true, cancellation);
        var wasPublic = provenance.WasPublic;
        var named = (entry with { Source = provenance.RegistryName }).FirstCommit;
        if (proof.Hash is null && await known.FindAsync(named, model.Manifest, cancellation) is { } other)
        {
            proof = await proofs.BuildAsync(
                entry.Revision, model.Manifest, other.Source, file => paths[file.Path], isHashed: true, cancellation);
            wasPublic |= proof.Hash is not null && other.IsPublic;
        }
        if (proof.Note.Length > 0) notes.Add(proof.Note);
        return entry with
        {
            WeightMetadata = inspection.WeightMetadata,
            KeepsHiddenFiles = true,
            LicenceTag = provenance.LicenceTag ?? add.Plan.Declared.Tag,
            Source = provenance.RegistryName,
            OllamaLayers = provenance.OllamaLayers,
            Copies = add.Options.Copies,
            Origin = request.Origin,
            IsArriving = provenance.IsArriving,
            SharedFiles = await matcher.FindSharedFilesAsync(add, model.Manifest, cancellation),
            Tags = await request.ReadAsync(() => ReadTags(model, inspection.WeightMetadata.Architecture), cancellation),
            ProofHash = proof.Hash,
            WasPublic = wasPublic,
            Completeness = add.Completeness,
            Selection = ModelLabels.DescribeWeights(model.Manifest, add.Completeness),
            Aliases = add.Plan.Aliases with { Torrents = provenance.Torrents },
            RepositoryId = provenance.RepositoryId ?? "",
            IsOldCommit = provenance.IsOldCommit,
        };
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

    private static void AddEntryNotes(
        PendingModelAdd add, CatalogueEntry entry, CatalogueSigningKey? key, List<string> notes)
    {
        if (entry.IsDataset) notes.Remove(ModelFileProblemFormatter.NoWeightsWarning);
        if (key?.Curator is { } curator)
            notes.AddRange(entry.Aliases.Names.Except(entry.Aliases.LimitToScope(curator.Scope).Names)
                .Select(other => $"the model's former name {other} is ignored: it is outside this curator's scope"));
        if (entry.Completeness == ModelFileSetCompleteness.Unconfirmed && add.Provenance.MayBeCompletedFromHub)
            notes.Add("Hugging Face may have more files for this revision; to check and add the " +
                $"rest, run `weightswarm add {ShellQuoting.Quote($"{entry.Model}@{entry.Revision}")}`");
    }

    /// <summary>Returns the published entry, or that of another curator who has just added the same files.</summary>
    private async Task<CatalogueEntry> PublishAsync(
        PendingModelAdd add, CatalogueSigningKey? key, CatalogueEntry entry, HashedModel model,
        CancellationToken cancellation)
    {
        if (add.IsUnattended) await turns.WaitAsync(entry.Model, cancellation);
        using var membership = await network.LockAsync(cancellation);
        if (network.Network != add.StartedIn) throw NetworkMembershipService.NetworkChanged(entry.Model);
        if (add.IsUnattended)
        {
            await catalogue.CheckUnattendedAsync(entry, cancellation);
            if (await matcher.FindExactAsync(add, model, cancellation) is { } other)
                return (await copies.SeedAsync(add, other, model, cancellation)).Entry;
        }
        await catalogue.CheckBudgetAsync(entry.Model, entry.Bytes, cancellation);
        await seeder.SeedNewAsync(add, entry, model, AnnounceAsync, cancellation);
        return entry;

        Task AnnounceAsync()
        {
            if (key is null) return offers.ProposeAsync(entry, cancellation);
            return add.IsUnattended ? catalogue.WriteUnattendedAsync(key, entry, cancellation)
                : catalogue.WriteAsync(key, entry, cancellation);
        }
    }
}
