using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Import.Add.Formats;
using WeightSwarm.Node.Import.Add.Hashing;
using WeightSwarm.Node.Import.Add.Scanning;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Import.Add;

/// <summary>
/// Adds a model folder to the network: scans and hashes it, compares it with the catalogue, and passes it to
/// <see cref="ModelPublisher"/>. Files that match a catalogued model become a replica of it; others become a new model.
/// The torrent engine does not hash them again.
/// </summary>
internal sealed class ModelAdder(
    NetworkMembershipService network, SwarmHandle swarm, NodeStore store, ReplicaWorkQueue replica,
    ModelMetadataProvider contents, WebSeedRegistry origins, SigningKeySelector keys, CatalogueService catalogue,
    ModelProposalService proposals, FilePublishPermissionCheck guard, Clock clock)
{
    private readonly WriteInProgressCheck _changeCheck = new(clock);
    private readonly CatalogueMatcher _matcher = new(swarm, store, contents);
    private readonly ModelPublisher _publisher =
        new(network, swarm, store, replica, contents, keys, catalogue, proposals, clock);

    /// <summary>Adds a model. All changes are on disk on return.</summary>
    /// <exception cref="CommandException">The input is invalid, or this node is not allowed to catalogue the model;
    /// nothing was changed.</exception>
    public async Task<AddModelResult> AddAsync(
        AddModelRequest request, IProgress<FileHashProgress> progress, Action<string> phase,
        CancellationToken cancellation)
    {
        AddModelPlan.Validate(request);
        var startedIn = network.Network;
        var charter = await GetCharterAsync(cancellation);
        // The replica manager also sets this, but only in its next round.
        origins.Timings = charter.Policy.Timings;
        var origin = ParseOrigin(request);
        phase("scanning");
        var plan = await PlanAsync(request, cancellation);
        if (await _matcher.FindServedAsync(plan.Scan, cancellation) is { } served)
        {
            var (entry, _) = await _publisher.RecordSourceAsync(request, plan, served.Entry, cancellation);
            return CreateExistingResult(entry, served.Scan, charter, request, origin, plan) with { AlreadyHeld = true };
        }

        var candidates = await FindCandidatesAsync(request, plan, cancellation);
        var name = plan.Name ?? GuessName(candidates) ?? throw plan.CreateNoNameError();
        var add = new PendingModelAdd(
            request with { Name = name.ToString(), Revision = plan.Revision }, plan, name, candidates, charter,
            startedIn, origin, progress, phase);
        if (await TryJoinWithSpareFilesAsync(add, cancellation) is { } joined) return joined;

        // A folder that differs from the catalogued model of that name is more likely a damaged copy than a new
        // revision, unless the user signals a new revision by giving a licence.
        var mayBeNew = plan.Name is not null && (request.Licence.Length > 0 || candidates.Named.IsEmpty);
        var licence = mayBeNew || plan.Completes is not null ? plan.Licence : "";
        using var key = licence.Length > 0 ? await keys.FindForModelAsync(add.Request.Name, cancellation) : null;
        var mayAdd = key is not null || licence.Length > 0 && candidates.Named.IsEmpty;
        if (candidates.SameSize.IsEmpty) await CheckNewModelAsync(add, mayAdd, key, cancellation);

        var (inspection, model) = await InspectAndHashAsync(add, cancellation);
        if (await _matcher.FindExactAsync(model, cancellation) is { } existing)
            return await JoinExistingAsync(add, existing, inspection, model, cancellation);
        // The files that a completed model shares with its older entry must not have changed.
        if (!mayBeNew && plan.Completes is { } older)
            mayAdd &= !older.Files
                .ExceptBy(model.Manifest.Files.Select(f => (f.Path, f.Sha256)), f => (f.Path, f.Sha256)).Any();
        if (mayAdd) return await AddNewAsync(add, key, licence, inspection, model, cancellation);
        throw plan.Name is null ? plan.CreateNoNameError() : await _matcher.CreateMismatchErrorAsync(
            add.Request, plan.CardProblem, candidates.Named,
            manifest => ModelFolderComparer.Compare(manifest, model.Manifest), cancellation);
    }

    private async Task<CandidateCatalogueEntries> FindCandidatesAsync(
        AddModelRequest request, AddModelPlan plan, CancellationToken cancellation)
    {
        var candidates = await _matcher.FindCandidatesAsync(plan.Name, plan.Revision, plan.Scan, cancellation);
        // A download was verified against its server, so it cannot be a damaged copy of a catalogued entry.
        if (request.Extent != ModelFileSetCompleteness.Unknown) return candidates with { Named = [] };
        return plan.Extent == ModelFileSetCompleteness.Unknown
            ? candidates : await _matcher.ExcludeSelectionsAsync(candidates, plan.Scan, cancellation);
    }

    /// <summary>
    /// Checks whether the folder matches a catalogued model when files that the scan skipped are counted too. If so,
    /// seeds it as a replica of that model; otherwise returns null.
    /// </summary>
    private async Task<AddModelResult?> TryJoinWithSpareFilesAsync(PendingModelAdd add, CancellationToken cancellation)
    {
        if (!add.Candidates.SameSize.IsEmpty
            || await _matcher.IncludeSpareFilesAsync(add.Name, add.Scan, cancellation) is not { } scan) return null;
        add.Phase("hashing");
        var model = await HashAsync(scan, add.TorrentName, add.Progress, cancellation);
        if (await _matcher.FindExactAsync(model, cancellation) is not { } entry) return null;
        entry = await _publisher.JoinAsync(add, entry, model, cancellation);
        return CreateExistingResult(entry, scan, add.Charter, add.Request, add.Origin, add.Plan);
    }

    /// <summary>Throws if the folder cannot become a new model. Runs before hashing, which can take hours.</summary>
    private async Task CheckNewModelAsync(
        PendingModelAdd add, bool mayAdd, CatalogueSigningKey? key, CancellationToken cancellation)
    {
        if (!mayAdd)
            throw await _matcher.CreateMismatchErrorAsync(
                add.Request, add.Plan.CardProblem, add.Candidates.Named,
                manifest => ModelFolderComparer.Compare(manifest, add.Scan), cancellation);
        if (!add.Request.Force) HuggingFaceCache.CheckComplete(add.Plan.Path);
        if (key is null) await proposals.CheckProposalLimitAsync(cancellation);
    }

    private async Task<(ModelInspectionResult Inspection, HashedModel Model)> InspectAndHashAsync(
        PendingModelAdd add, CancellationToken cancellation)
    {
        var (request, scan) = (add.Request, add.Scan);
        // Nobody else writes to a donated folder, and the torrent engine may have a hard-linked file open.
        if (request.Donation is null) WriteInProgressCheck.CheckWriters(scan);
        add.Phase("inspecting");
        var force = request.Force || !add.Candidates.SameSize.IsEmpty;
        var inspection = await Task.Run(
            () => RelatedModelsScanner.AddTo(WeightFileValidator.Run(scan, force, cancellation), scan, request.Name),
            cancellation);
        add.Phase("hashing");
        var model = await HashAsync(scan, add.TorrentName, add.Progress, cancellation);
        add.Phase("cataloguing");
        if (request.Donation is null)
            await _changeCheck.CheckAsync(scan, () => add.Plan.Rescan(cancellation), cancellation);
        return (inspection, model);
    }

    private async Task<AddModelResult> JoinExistingAsync(
        PendingModelAdd add, CatalogueEntry entry, ModelInspectionResult inspection, HashedModel model,
        CancellationToken cancellation)
    {
        var notes = BuildNotes(add, RecordedChecksums.Check(inspection, model, force: true), model);
        entry = await _publisher.JoinAsync(add, entry, model, cancellation, notes);
        notes.AddRange(IgnoredOptionMessages.Format(
            entry, add.Charter.Policy.Copies, add.Request.Copies, add.Origin,
            GetExplicitLicence(add.Request, add.Plan)));
        return new AddModelResult(entry, true, notes, GetPaths(add.Scan)) { Inspection = inspection };
    }

    private async Task<AddModelResult> AddNewAsync(
        PendingModelAdd add, CatalogueSigningKey? key, string licence, ModelInspectionResult inspection,
        HashedModel model, CancellationToken cancellation)
    {
        var (request, scan) = (add.Request, add.Scan);
        WeightFileValidator.ThrowIfBroken(inspection, request.Force);
        inspection = RecordedChecksums.Check(inspection, model, request.Force);
        var notes = BuildNotes(add, inspection, model);
        if (request is { Donation: null, Force: false }) IncompleteModelFileCheck.CheckHashes(scan.Root, model);
        var (entry, entryNotes) = await _publisher.PublishAsync(add, key, licence, inspection, model, cancellation);
        notes.AddRange(entryNotes);
        if (add.Plan.Completes is null && await _matcher.DescribeClosestAsync(
            add.Candidates.Named, manifest => ModelFolderComparer.Compare(manifest, model.Manifest),
            cancellation) is { } other)
            notes.Add($"added as a new revision, because it differs from {other}");
        return new(entry, false, notes, GetPaths(scan)) { Inspection = inspection, Proposed = key is null };
    }

    /// <summary>Previews an add for each model at the path, without hashing, changing or announcing anything.</summary>
    /// <exception cref="CommandException">The request is invalid, or this node has no network.</exception>
    internal async Task<IReadOnlyList<AddModelPreview>> PreviewAsync(
        AddModelRequest request, CancellationToken cancellation)
    {
        AddModelPlan.Validate(request);
        await GetCharterAsync(cancellation);
        var requests = await Task.Run(() => AddModelPlan.SplitByModel(request), cancellation);
        var previews = new List<AddModelPreview>(requests.Count);
        foreach (var one in requests)
        {
            try
            {
                var plan = await PlanAsync(one, cancellation);
                var served = await _matcher.FindServedAsync(plan.Scan, cancellation);
                var candidates = await _matcher.FindCandidatesAsync(plan.Name, plan.Revision, plan.Scan, cancellation);
                if (plan.Name is null && served is null && candidates.SameSize.IsEmpty) throw plan.CreateNoNameError();
                if (served is null && candidates.SameSize.IsEmpty && !request.Force)
                    HuggingFaceCache.CheckComplete(plan.Path);
                var match = served?.Entry ?? candidates.SameSize.FirstOrDefault();
                previews.Add(new AddModelPreview(one.Path, plan, served is not null, match, null)
                {
                    Inspection = served is not null ? null : await Task.Run(
                        () => WeightFileValidator.Run(plan.Scan, request.Force || match is not null, cancellation),
                        cancellation),
                    Related = RelatedModelsScanner.Read(plan.Scan, plan.Name?.ToString() ?? match?.Model ?? ""),
                });
            }
            catch (CommandException e) when (requests.Count > 1)
            {
                previews.Add(new AddModelPreview(one.Path, null, false, null, e));
            }
        }
        return previews;
    }

    /// <summary>
    /// Checks before a download that the new model has a licence, and that this node may catalogue or propose it.
    /// </summary>
    /// <exception cref="CommandException">There is no network or licence, or too many proposals are open.</exception>
    internal async Task CheckNewAsync(
        ModelName name, string licence, string licenceProblem, CancellationToken cancellation)
    {
        await GetCharterAsync(cancellation);
        if (licence.Length == 0) throw CatalogueMatcher.CreateNoLicenceError(name.ToString(), licenceProblem);
        using var key = await keys.FindForModelAsync(name.ToString(), cancellation);
        if (key is null) await proposals.CheckProposalLimitAsync(cancellation);
    }

    private Task<AddModelPlan> PlanAsync(AddModelRequest request, CancellationToken cancellation) => Task.Run(
        () =>
        {
            var plan = AddModelPlan.Create(request, cancellation);
            guard.Check(plan.Scan, request.Caller);
            return request.HubModel is null ? CompareWithOlderEntryAsync(plan, cancellation) : Task.FromResult(plan);
        },
        cancellation);

    /// <summary>
    /// Adapts a plan to an entry that lacks the folder's hidden files. A node that may catalogue the model completes
    /// it. Any other node becomes a holder of the entry as it is.
    /// </summary>
    private async Task<AddModelPlan> CompareWithOlderEntryAsync(AddModelPlan plan, CancellationToken cancellation)
    {
        if (await _matcher.FindPredecessorAsync(plan, cancellation) is not var (entry, manifest)) return plan;
        var paths = manifest.Files.Select(file => file.Path).ToHashSet();
        var lacks = $"{ModelReferenceResolver.FormatShortName(entry)} was catalogued without " +
            ModelFolderComparer.Format([.. GetPaths(plan.Scan).Except(paths).Select(path => $"'{path}'")]);
        using var key = plan.Name is null ? null : await keys.FindForModelAsync(entry.Model, cancellation);
        return key is null
            ? plan with
            {
                Scan = plan.Scan.WithFiles(paths),
                Notes = [.. plan.Notes, $"{lacks}; a curator completes it by adding it with its name"],
            }
            : plan with
            {
                Completes = manifest,
                // Under the same revision, the complete model takes over the older entry's name.
                Revision = plan.Revision.Length == 0 && GitCommitProofVerifier.GetCommitId(entry.Revision) is null
                    ? entry.Revision : plan.Revision,
                Licence = plan.Licence.Length > 0 ? plan.Licence : entry.Licence,
                Notes = [.. plan.Notes, $"{lacks}; the complete model is added as a separate entry"],
            };
    }

    // Guesses the name of an unnamed folder by size; hashing confirms or refutes the guess.
    private static ModelName? GuessName(CandidateCatalogueEntries candidates) =>
        candidates.SameSize.IsEmpty ? null : ModelName.Parse(candidates.SameSize[0].Model, out _);

    private static string GetExplicitLicence(AddModelRequest request, AddModelPlan plan) =>
        request.Licence.Length > 0 ? plan.Licence : "";

    private static IEnumerable<string> GetPaths(FolderScanResult scan) => scan.Files.Select(file => file.Path);

    private static AddModelResult CreateExistingResult(
        CatalogueEntry entry, FolderScanResult scan, Charter charter, AddModelRequest request, string origin,
        AddModelPlan plan) => new(
        entry, true,
        [
            .. ExcludedFileMessages.Format(scan.SkippedPaths), .. plan.Notes,
            .. ExcludedFileMessages.WarnOfPublishedSecrets(entry, scan),
            .. IgnoredOptionMessages.Format(
                entry, charter.Policy.Copies, request.Copies, origin, GetExplicitLicence(request, plan)),
        ],
        GetPaths(scan));

    private string ParseOrigin(AddModelRequest request)
    {
        if (request.Origin.Length == 0) return "";
        var origin = WebSeedUrl.Parse(request.Origin, out var fault);
        return origin is not null && (fault = origins.GetRejectionReason(origin) ?? "").Length == 0 ? origin.ToString()
            : throw CommandException.Usage(
                "bad-origin",
                $"the origin '{request.Origin}' {fault}; give the base URL of the files, such as " +
                "https://huggingface.co/ORG/MODEL/resolve/COMMIT/");
    }

    private async Task<HashedModel> HashAsync(
        FolderScanResult scan, string torrent, IProgress<FileHashProgress> progress, CancellationToken cancellation)
    {
        var hashed = await new ModelHasher().HashAsync(
            scan, torrent, progress, ingest: store.ImportHashes, cancellation: cancellation);
        return hashed.Model ?? throw hashed.Outcome switch
        {
            ModelHashStatus.Changed => new(CommandExitCode.VerificationFailed, "changed", hashed.Reason),
            ModelHashStatus.Unreadable => new(CommandExitCode.Failure, "unreadable", hashed.Reason),
            _ => new CommandException(CommandExitCode.Usage, "unsuitable", hashed.Reason),
        };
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

    private async Task<Charter> GetCharterAsync(CancellationToken cancellation)
    {
        if (network.Network is null) throw SwarmHandle.NoNetwork();
        return swarm.Charter ?? throw NetworkMembershipService.NoCharter();
    }
}
