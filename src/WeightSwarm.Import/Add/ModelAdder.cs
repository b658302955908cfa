using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Formats.Files;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add.Formats;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Add;

/// <summary>
/// Adds a model folder to the network: hashes it, compares it with the catalogue, seeds it and publishes its entry.
/// Files that match a catalogued model become a replica of it; others become a new model. The torrent engine does not
/// hash them again.
/// </summary>
public sealed class ModelAdder(
    AddModelPlanner planner, CatalogueMatcher matcher, SigningKeySelector keys, NetworkMembershipService network,
    ModelSeeder seeder, CatalogueService catalogue, OfferQueue submissions, ModelAliasRecorder aliasRecorder,
    GitCommitProofBuilder proofs, PublishingTurns turns, FolderCommitAttacher attacher, NodeStore store, Clock clock)
{
    /// <summary>What becomes of files that turn out to match no catalogued model.</summary>
    private enum IfUnmatched
    {
        Reject,

        /// <summary>They are added if they contain an older entry's files unchanged, and otherwise rejected.</summary>
        CompleteOlderEntry,

        AddAsNew,
    }

    /// <summary>Adds a model. All changes are on disk on return.</summary>
    /// <exception cref="CommandException">The input is invalid, or this node is not allowed to catalogue the model;
    /// nothing was changed.</exception>
    public async Task<AddModelResult> AddAsync(
        AddModelRequest request, AddModelProgress progress, CancellationToken cancellation)
    {
        var add = await planner.StartAsync(request, progress, cancellation);
        add = await ApplyGateAsync(add, cancellation);
        var plan = add.Plan;
        if (plan.Served is { } served)
        {
            var (commit, _) = await RecordSourceAsync(add, served.Entry.FirstCommit, cancellation);
            return CreateExistingResult(add, commit.Entry, served.Scan) with { AlreadyHeld = true };
        }
        if (await TryJoinWithSpareFilesAsync(add, progress, cancellation) is { } joined) return joined;

        var named = await matcher.FindPossibleOriginalsAsync(add, cancellation);
        var decision = Decide(add, named);
        var mayAttach = await attacher.MayAddAsync(add, cancellation);
        if (!mayAttach) await CheckBeforeHashingAsync(add, decision, named, cancellation);
        using var key = decision == IfUnmatched.Reject ? null : keys.FindForModel(add.Name.ToString());

        var (inspection, model) = await InspectAndHashAsync(add, progress, cancellation);
        if (await matcher.FindExactAsync(add, model, cancellation) is { } existing)
            return await JoinExistingAsync(add, existing, inspection, model, cancellation);
        if (mayAttach)
        {
            RecordedChecksums.Check(inspection, model, add.Options.Force);
            var proof = request.FetchProof ?? ReadFromClone(add.Scan.Root);
            if (await attacher.TryAddAsync(add, model, proof, cancellation) is { } attached) return attached;
            await CheckBeforeHashingAsync(add, decision, named, cancellation);
        }
        switch (decision)
        {
            case IfUnmatched.AddAsNew:
            case IfUnmatched.CompleteOlderEntry when ContainsUnchanged(model.Manifest, plan.Completes!):
                return await AddNewAsync(add, key, named, inspection, model, cancellation);
            default:
                if (plan.Name is null) throw plan.CreateNoNameError();
                throw await matcher.CreateMismatchErrorAsync(add, named, model, cancellation);
        }
    }

    /// <summary>Runs the checks of <see cref="AddAsync"/> that need no hashing. Changes nothing.</summary>
    /// <exception cref="CommandException">The model would be rejected.</exception>
    public async Task CheckAsync(PendingModelAdd add, CancellationToken cancellation)
    {
        if (await MayUseExistingEntryAsync(add, cancellation)) return;
        var named = await matcher.FindPossibleOriginalsAsync(add, cancellation);
        await CheckBeforeHashingAsync(add, Decide(add, named), named, cancellation);
        WriteInProgressCheck.CheckWriters(add.Scan);
    }

    /// <summary>
    /// Runs the checks of <see cref="AddAsync"/> that read no files, on a folder that the client has scanned. Returns
    /// whether the model is certainly new.
    /// </summary>
    /// <exception cref="CommandException">The model would be rejected.</exception>
    public async Task<bool> CheckScannedAsync(
        AddModelRequest request, V1.ClientScan model, CancellationToken cancellation)
    {
        // Force skips the checks that read the folder. The client runs those.
        request = request with { Options = request.Options with { Force = true } };
        var add = await planner.PlanScannedAsync(request, model, cancellation);
        if (await MayUseExistingEntryAsync(add, cancellation)) return false;
        var named = await matcher.FindPossibleOriginalsAsync(add, cancellation);
        await CheckBeforeHashingAsync(add, Decide(add, named), named, cancellation);
        return add.Plan.Match is null;
    }

    /// <summary>Remembers a gated model card, and drops an origin that would make a gated commit findable.</summary>
    private async Task<PendingModelAdd> ApplyGateAsync(PendingModelAdd add, CancellationToken cancellation)
    {
        var request = add.Request;
        var isDecidedElsewhere = request.HubModel is not null || request.IsFoundByName || request.IsOriginConfirmed;
        if (isDecidedElsewhere || GitCommitProofVerifier.GetCommitId(add.Plan.Revision) is not { } id) return add;
        if (await request.ReadAsync(() => ModelCardReader.Read(add.Scan.Root), cancellation) is { IsGated: true })
            store.Values.GatedCommit(id).SaveIfChanged(true);
        var isContradicted = PublicOrigin.Parse(request.Origin) is { } origin
            && GatedCommits.IsGated(store, origin.Repository, origin.Commit);
        return isContradicted ? add with { Request = request with { Origin = "" } } : add;
    }

    /// <summary>Whether the folder is shared, may be another commit, or may match with its skipped files.</summary>
    private async Task<bool> MayUseExistingEntryAsync(PendingModelAdd add, CancellationToken cancellation)
    {
        if (add.Plan.Served is not null || await attacher.MayAddAsync(add, cancellation)) return true;
        return add.Plan.Match is null
            && await matcher.IncludeSpareFilesAsync(add.Name, add.Scan, cancellation) is not null;
    }

    /// <param name="add">The scanned folder.</param>
    /// <param name="named">The entries of the same name, of which the folder may be a damaged copy.</param>
    private IfUnmatched Decide(PendingModelAdd add, ImmutableArray<CatalogueEntry> named)
    {
        var plan = add.Plan;
        if (plan.Name is null || plan.Licence.Length == 0) return IfUnmatched.Reject;
        if (named.IsEmpty) return IfUnmatched.AddAsNew;

        // A differing folder is more likely damaged than new, unless the user signals a revision by giving a licence.
        var isNewRevision = add.Options.Licence.Length > 0;
        if (!isNewRevision && plan.Completes is null) return IfUnmatched.Reject;

        // Only a node that may catalogue this name can add a revision to it.
        using var key = keys.FindForModel(plan.Name.ToString());
        if (key is null) return IfUnmatched.Reject;
        return isNewRevision ? IfUnmatched.AddAsNew : IfUnmatched.CompleteOlderEntry;
    }

    /// <summary>Rejects a folder that can be neither a copy nor a new model, before hours of hashing.</summary>
    private async Task CheckBeforeHashingAsync(
        PendingModelAdd add, IfUnmatched decision, ImmutableArray<CatalogueEntry> named, CancellationToken cancellation)
    {
        if (add.Plan.Match is not null) return;
        if (decision == IfUnmatched.Reject)
            throw await matcher.CreateMismatchErrorAsync(add, named, hashed: null, cancellation);
        await add.Request.ReadAsync(() => add.Plan.CheckFinished(add.Options.Force), cancellation);
        await catalogue.CheckNewAsync(add.Name, add.Scan.Bytes, add.Plan.Licence, add.Plan.CardProblem, cancellation);
    }

    private static bool ContainsUnchanged(Manifest whole, Manifest part)
    {
        var files = whole.Files.Select(file => (file.Path, file.Sha256)).ToHashSet();
        return part.Files.All(file => files.Contains((file.Path, file.Sha256)));
    }

    /// <summary>
    /// Checks whether the folder matches a catalogued model when files that the scan skipped are counted too. If so,
    /// seeds it as a replica of that model; otherwise returns null.
    /// </summary>
    private async Task<AddModelResult?> TryJoinWithSpareFilesAsync(
        PendingModelAdd add, AddModelProgress progress, CancellationToken cancellation)
    {
        if (add.Plan.Match is not null
            || await matcher.IncludeSpareFilesAsync(add.Name, add.Scan, cancellation) is not { } scan) return null;
        var model = await HashAsync(add, scan, progress, cancellation);
        if (await matcher.FindExactAsync(add, model, cancellation) is not { } entry) return null;
        return CreateExistingResult(add, await JoinAsync(add, entry, model, cancellation), scan);
    }

    private async Task<(ModelInspectionResult Inspection, HashedModel Model)> InspectAndHashAsync(
        PendingModelAdd add, AddModelProgress progress, CancellationToken cancellation)
    {
        // Nobody else writes to a donated folder, and the torrent engine may have a hard-linked file open.
        var mayChange = add.Request.Donation is null;
        if (mayChange) WriteInProgressCheck.CheckWriters(add.Scan);
        progress.Start(AddPhase.Inspecting);
        var inspection = await add.Request.ReadAsync(
            () => add.Plan.Inspect(add.AcceptsBrokenFiles, cancellation), cancellation);
        var related = await add.Request.ReadAsync(add.Plan.ReadRelated, cancellation);
        var metadata = inspection.WeightMetadata with { Related = related };
        var model = await HashAsync(add, add.Scan, progress, cancellation);
        progress.Start(AddPhase.Cataloguing);
        if (mayChange)
            await new WriteInProgressCheck(clock)
                .CheckAsync(add.Scan, () => add.Plan.Rescan(cancellation), cancellation);
        return (inspection with { WeightMetadata = metadata }, model);
    }

    private async Task<AddModelResult> JoinExistingAsync(
        PendingModelAdd add, CatalogueEntry entry, ModelInspectionResult inspection, HashedModel model,
        CancellationToken cancellation)
    {
        var notes = BuildNotes(add, RecordedChecksums.Check(inspection, model, force: true), model);
        entry = await JoinAsync(add, entry, model, cancellation, notes);
        notes.AddRange(add.DescribeIgnoredOptions(entry));
        return new AddModelResult(entry.FirstCommit, true, notes, add.Plan.Paths) { Inspection = inspection };
    }

    private async Task<AddModelResult> AddNewAsync(
        PendingModelAdd add, CatalogueSigningKey? key, ImmutableArray<CatalogueEntry> named,
        ModelInspectionResult inspection, HashedModel model, CancellationToken cancellation)
    {
        var force = add.Options.Force;
        WeightFileValidator.ThrowIfBroken(inspection, add.AcceptsBrokenFiles);
        // Nobody would read a note about missing files, and publishing is permanent.
        if (add.Options.Trigger != AddTrigger.Command) WeightFileValidator.ThrowIfIncomplete(inspection);
        inspection = RecordedChecksums.Check(inspection, model, force);
        var notes = BuildNotes(add, inspection, model);
        if (add.Request.Donation is null && !force) IncompleteModelFileCheck.CheckHashes(add.Scan.Root, model);
        var entry = await PublishAsync(add, key, inspection, model, notes, cancellation);
        if (add.Plan.Completes is null
            && await matcher.DescribeClosestAsync(named, add.Scan, model, cancellation) is { } other)
            notes.Add($"added as a new revision, because it differs from {other}");
        return new(entry.FirstCommit, false, notes, add.Plan.Paths) { Inspection = inspection, Proposed = key is null };
    }

    /// <summary>
    /// Seeds the files as a replica of the catalogue entry that they match. Returns the entry with any new aliases,
    /// and tells <paramref name="notes"/> of those that this node may not record.
    /// </summary>
    private async Task<CatalogueEntry> JoinAsync(
        PendingModelAdd add, CatalogueEntry entry, HashedModel model, CancellationToken cancellation,
        List<string>? notes = null)
    {
        await seeder.SeedCopyAsync(add, entry, model, cancellation);
        var (commit, note) = await RecordSourceAsync(add, entry.FirstCommit, cancellation);
        if (note.Length > 0) notes?.Add(note);
        return (await RecordAliasesAsync(add, commit, cancellation)).Entry;
    }

    /// <summary>
    /// Makes an existing entry findable by the commit or torrent from which its files were added again. Returns the
    /// entry, and a note if this node may not change it.
    /// </summary>
    private Task<(ModelCommit Commit, string Note)> RecordSourceAsync(
        PendingModelAdd add, ModelCommit known, CancellationToken cancellation)
    {
        var (request, plan) = (add.Request, add.Plan);
        var commit = new CommitAlias(plan.Name?.ToString() ?? "", plan.Revision.Split('+')[0], plan.Aliases.IsOffMain);
        // Only a hub shows that another repository's name is public.
        var isAlias = (commit.Model, commit.Commit) != CommitEntryRanking.GetKey(known)
            && (commit.Model == known.Model || request.HubModel is not null);
        var torrents = request.SourceTorrents.Contains(known.ModelId.ToString()) ? [] : request.SourceTorrents;
        var seen = ModelAliases.Create([], [], commits: isAlias ? [commit] : [], torrents: torrents);
        return aliasRecorder.RecordAsync(known, seen, isRequested: request.Donation is not null, cancellation);
    }

    /// <summary>
    /// Seeds a new model, and signs its catalogue entry with <paramref name="key"/>. Without a key, submits the model
    /// for approval instead. Returns the entry, and appends messages for the user to <paramref name="notes"/>.
    /// </summary>
    private async Task<CatalogueEntry> PublishAsync(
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
        var completeness = add.Completeness;
        entry = entry with
        {
            WeightMetadata = inspection.WeightMetadata,
            KeepsHiddenFiles = true,
            LicenceTag = request.HubModel is { } hub
                ? ModelLicence.ParseTag(hub.Licences, hub.LicenceName) : add.Plan.Declared.Tag,
            Source = DatasetName.ToSource(request.HubModel?.Name ?? "") ?? request.Source,
            OllamaLayers = request.OllamaLayers,
            Copies = add.Options.Copies,
            Origin = request.Origin,
            SharedFiles = await matcher.FindSharedFilesAsync(add, model.Manifest, cancellation),
            Tags = await request.ReadAsync(() => ReadTags(model, inspection.WeightMetadata.Architecture), cancellation),
            ProofHash = proof.Hash,
            WasPublic = request.IsFoundByName,
            Completeness = completeness,
            Aliases = add.Plan.Aliases with { Torrents = request.SourceTorrents },
            RepositoryId = request.HubModel?.Id ?? "",
            IsOldCommit = request.HubModel?.IsOldCommit == true,
        };
        if (entry.IsDataset) notes.Remove(ModelFileProblemFormatter.NoWeightsWarning);
        if (key?.Curator is { } curator)
            notes.AddRange(entry.Aliases.Names.Except(entry.Aliases.LimitToScope(curator.Scope).Names)
                .Select(other => $"the model's former name {other} is ignored: it is outside this curator's scope"));
        if (completeness == ModelFileSetCompleteness.Unconfirmed && !request.IsFoundByName)
            notes.Add("Hugging Face may have more files for this revision; to check and add the " +
                $"rest, run `weightswarm add {ShellQuoting.Quote($"{entry.Model}@{entry.Revision}")}`");
        var isUnattended = add.Options.Trigger != AddTrigger.Command;
        if (isUnattended) await turns.WaitAsync(entry.Model, cancellation);
        using var membership = await network.LockAsync(cancellation);
        if (network.Network != add.StartedIn) throw NetworkMembershipService.NetworkChanged(entry.Model);
        if (isUnattended)
        {
            await catalogue.CheckUnattendedAsync(entry, cancellation);
            if (await matcher.FindExactAsync(add, model, cancellation) is { } other)
                return await JoinAsync(add, other, model, cancellation);
        }
        await catalogue.CheckBudgetAsync(entry.Model, entry.Bytes, cancellation);
        await seeder.SeedNewAsync(add, entry, model, PublishAsync, cancellation);
        return entry;

        Task PublishAsync()
        {
            if (key is null) return submissions.ProposeAsync(entry, cancellation);
            return isUnattended ? catalogue.WriteUnattendedAsync(key, entry, cancellation)
                : catalogue.WriteAsync(key, entry, cancellation);
        }
    }

    private static CommitProofSource ReadFromClone(string root) => (commit, paths, cancellation) =>
        GitCloneReader.FindObjectsFolder(root) is { } objects
            ? Task.Run(() => GitCommitFetcher.Read(objects, commit, paths), cancellation)
            : throw new GitException("the folder is not a git clone, so there is no commit to verify against");

    private async Task<ModelCommit> RecordAliasesAsync(
        PendingModelAdd add, ModelCommit commit, CancellationToken cancellation)
    {
        var (name, aliases) = (add.Name.ToString(), add.Plan.Aliases);
        // The same files may be catalogued in another repository, whose branches differ.
        if (commit.Model != name && !aliases.HasName(commit.Model)) return commit;
        var names = aliases.Names.Add(name).Except([commit.Model], StringComparer.OrdinalIgnoreCase);
        var seen = ModelAliases.Create(aliases.Refs, names, aliases.IsOffMain);
        if (commit.Revision == add.Plan.Revision)
            return (await aliasRecorder.RecordAsync(commit, seen, isRequested: false, cancellation)).Commit;
        return add.Request.HubModel is { } hub && commit.Model == name
            ? await aliasRecorder.RecordSameFilesAsync(commit, hub.Commit, seen, cancellation) : commit;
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

    private static AddModelResult CreateExistingResult(
        PendingModelAdd add, CatalogueEntry entry, FolderScanResult scan) => new(
        entry.FirstCommit, true,
        [
            .. ExcludedFileMessages.Format(scan.SkippedPaths), .. add.Plan.Notes,
            .. ExcludedFileMessages.WarnOfPublishedSecrets(entry, scan), .. add.DescribeIgnoredOptions(entry),
        ],
        scan.Files.Select(file => file.Path));

    private Task<HashedModel> HashAsync(
        PendingModelAdd add, FolderScanResult scan, AddModelProgress progress, CancellationToken cancellation)
    {
        progress.Start(AddPhase.Hashing);
        return new ModelHasher { UsesDiskTimeouts = add.Request.Donation is not null }.HashAsync(
            scan, add.TorrentName, progress, hashCache: store.ImportHashes, cancellation: cancellation);
    }

    private static List<string> BuildNotes(PendingModelAdd add, ModelInspectionResult inspection, HashedModel model)
    {
        List<string> notes = [.. ExcludedFileMessages.Format(add.Scan.SkippedPaths), .. add.Plan.Notes];
        notes.AddRange(ModelFileProblemFormatter.Format(inspection));
        // Downloads are always hashed as they arrive, so they need no note.
        if (model.ReusedBytes > 0 && add.Request.Donation is null)
            notes.Add(
                $"{ByteSize.Format(model.ReusedBytes)} had already been hashed and did not need to be read again");
        return notes;
    }
}
