using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Import.Add.Formats;
using WeightSwarm.Node.Import.Add.Hashing;
using WeightSwarm.Node.Import.Add.Scanning;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.HuggingFace;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Import.Add;

/// <summary>The arguments of an <c>add</c>.</summary>
/// <param name="Path">Absolute path of a folder or a single file.</param>
/// <param name="Name">ORG/MODEL; empty to derive it from the folder.</param>
/// <param name="Licence">Any common spelling; empty to use the model card's. Without either, the folder can only join a
/// catalogued model.</param>
/// <param name="Revision">Empty to derive it from the content.</param>
/// <param name="Copies">Target number of replicas; 0 uses the network's default.</param>
/// <param name="Force">Whether to accept structurally broken weight files.</param>
/// <param name="Origin">Base URL from which the files can be downloaded by path; may be empty.</param>
internal sealed record AddModelRequest(
    string Path, string Name, string Licence, string Revision, int Copies, bool Force = false, string Origin = "")
{
    /// <summary>Patterns of files to include that would otherwise be left out.</summary>
    public IReadOnlyCollection<string> Include { get; init; } = [];

    /// <summary>Patterns of files to leave out.</summary>
    public IReadOnlyCollection<string> Exclude { get; init; } = [];

    /// <summary>The requesting user, who must be able to read the files; null for a download.</summary>
    public UnixUser? Caller { get; init; }

    /// <summary>
    /// Whether the model has all or only some of its commit's files, as reported by the server it was downloaded from.
    /// If unknown, it is detected from the folder.
    /// </summary>
    public GitCommitFileCoverage Extent { get; init; }

    /// <summary>The model's metadata from Hugging Face or a mirror; null if it was not downloaded from one.</summary>
    public HuggingFaceModel? HubModel { get; init; }

    /// <summary>
    /// Description of where a new model came from; empty means Hugging Face or a compatible server, under the model's
    /// name.
    /// </summary>
    public string Source { get; init; } = "";

    /// <summary>
    /// Id of the donated storage that the folder was downloaded into; the folder is then moved to its model directory.
    /// Null if the files belong to the user and are seeded in place.
    /// </summary>
    public Guid? Donation { get; init; }

    /// <summary>
    /// Fetches the proof that the files belong to a Git commit, given the commit id and file paths. If null, the proof
    /// is read from the folder where possible.
    /// </summary>
    internal Func<string, IReadOnlyList<string>, CancellationToken, Task<GitCommitProof>>? FetchProof { get; init; }
}

/// <summary>
/// The result of an <c>add</c>: the model's catalogue entry, whether the same content was already catalogued, notes for
/// the owner, and the model's files.
/// </summary>
internal sealed record AddModelResult(
    Entry Entry, bool Existing, IReadOnlyList<string> Notes, IEnumerable<string> Paths)
{
    /// <summary>The result of inspecting the file headers; null if no file was read.</summary>
    public ModelInspectionResult? Facts { get; init; }

    /// <summary>Whether this node already served the unchanged folder, so nothing was read.</summary>
    public bool AlreadyHeld { get; init; }

    /// <summary>
    /// Whether the model still needs approval by a node that is allowed to add models to the catalogue.
    /// </summary>
    public bool Proposed { get; init; }
}

/// <summary>
/// Hashes a user's model files and seeds them in place; the BitTorrent engine does not rehash them. Files that match a
/// catalogued model become a replica of it. Otherwise a new catalogue entry is published, or submitted for approval if
/// this node may not add models.
/// </summary>
internal sealed class ModelAdder(
    NetworkMembershipService network, SwarmCoreWorkQueue inbox, NodeStore store, ReplicaWorkQueue replica,
    ModelMetadataProvider contents,
    WebSeedRegistry origins, SigningKeySelector keys, CatalogueService catalogue,
    ModelProposalService proposals, FilePublishPermissionCheck guard, Clock clock)
{
    private readonly WriteInProgressCheck _changeCheck = new(clock);
    private readonly CatalogueMatcher _matcher = new(inbox, store, contents);
    private readonly GitCommitProofBuilder _proofs = new(store.Content, clock);
    private readonly ModelAliasRecorder _aliases = new(keys, catalogue, inbox);

    /// <summary>Adds a model. The result is durable on return.</summary>
    /// <exception cref="ControlException">The input is invalid, or this node may not catalogue it; nothing was
    /// changed.</exception>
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
            return CreateExistingOutcome(served.Entry, served.Scan, charter, request, origin, plan)
                with
            { AlreadyHeld = true };
        var candidates = await FindCandidatesAsync(request, plan, cancellation);
        var name = plan.Name ?? GuessName(candidates) ?? throw plan.CreateNoNameError();
        var add = new PendingModelAdd(
            request with { Name = name.ToString(), Revision = plan.Revision }, plan, name, candidates, charter,
            startedIn, origin, progress, phase);
        if (await TryJoinWithSpareFilesAsync(add, cancellation) is { } joined) return joined;

        // A folder that differs from the catalogued model of that name is more likely a damaged copy than a new
        // revision, unless the user signals a new revision by giving a licence.
        var mayBeNew = plan.Name is not null && (request.Licence.Length > 0 || candidates.Named.IsEmpty);
        var licence = mayBeNew ? plan.Licence : "";
        using var key = licence.Length > 0 ? await keys.FindForModelAsync(add.Request.Name, cancellation) : null;
        var mayAdd = key is not null || licence.Length > 0 && candidates.Named.IsEmpty;
        if (candidates.SameSize.IsEmpty) await CheckNewModelAsync(add, mayAdd, key, cancellation);

        var (facts, model) = await InspectAndHashAsync(add, cancellation);
        if (await _matcher.FindExactAsync(model, cancellation) is { } existing)
            return await JoinExistingAsync(add, existing, facts, model, cancellation);
        if (mayAdd) return await PublishAsync(add, key, licence, facts, model, cancellation);
        throw plan.Name is null ? plan.CreateNoNameError() : await _matcher.CreateMismatchErrorAsync(
            add.Request, plan.CardProblem, candidates.Named,
            manifest => ModelFolderComparer.Compare(manifest, model.Manifest), cancellation);
    }

    private async Task<CatalogueMatchCandidates> FindCandidatesAsync(
        AddModelRequest request, AddModelPlan plan, CancellationToken cancellation)
    {
        var candidates = await _matcher.FindCandidatesAsync(plan.Name, plan.Revision, plan.Scan, cancellation);
        // A download was verified against its hub, so it cannot be a damaged copy of a catalogued entry.
        if (request.Extent != GitCommitFileCoverage.Unknown) return candidates with { Named = [] };
        return plan.Extent == GitCommitFileCoverage.Unknown
            ? candidates : await _matcher.ExcludeSelectionsAsync(candidates, plan.Scan, cancellation);
    }

    /// <summary>
    /// Checks whether the folder matches a catalogued model once normally ignored files are included. If so, seeds the
    /// folder as that model; otherwise returns null.
    /// </summary>
    private async Task<AddModelResult?> TryJoinWithSpareFilesAsync(PendingModelAdd add, CancellationToken cancellation)
    {
        if (!add.Candidates.SameSize.IsEmpty
            || await _matcher.IncludeSpareFilesAsync(add.Name, add.Scan, cancellation) is not { } scan) return null;
        add.Phase("hashing");
        var model = await HashAsync(scan, add.TorrentName, add.Progress, cancellation);
        if (await _matcher.FindExactAsync(model, cancellation) is not { } entry) return null;
        await JoinAsync(entry, add.Request, add.Scan.Root, model, cancellation);
        store.Ingest.Delete(add.TorrentName);
        entry = await RecordAliasesAsync(add, entry, cancellation);
        return CreateExistingOutcome(entry, scan, add.Charter, add.Request, add.Origin, add.Plan);
    }

    /// <summary>
    /// Checks, before hashing, that a folder that matches no catalogued model may be added as a new one. Throws if not.
    /// </summary>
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

    private async Task<(ModelInspectionResult Facts, HashedModel Model)> InspectAndHashAsync(
        PendingModelAdd add, CancellationToken cancellation)
    {
        var (request, scan) = (add.Request, add.Scan);
        // Nobody else writes to a donation, and the engine may have a file open that is shared with another model.
        if (request.Donation is null) WriteInProgressCheck.CheckWriters(scan);
        add.Phase("inspecting");
        var force = request.Force || !add.Candidates.SameSize.IsEmpty;
        var facts = await Task.Run(
            () => RelatedModelsScanner.AddTo(WeightFileValidator.Run(scan, force, cancellation), scan, request.Name),
            cancellation);
        add.Phase("hashing");
        var model = await HashAsync(scan, add.TorrentName, add.Progress, cancellation);
        add.Phase("cataloguing");
        if (request.Donation is null)
            await _changeCheck.CheckAsync(scan, () => add.Plan.Rescan(cancellation), cancellation);
        return (facts, model);
    }

    private async Task<AddModelResult> JoinExistingAsync(
        PendingModelAdd add, Entry entry, ModelInspectionResult facts, HashedModel model,
        CancellationToken cancellation)
    {
        var notes = BuildNotes(add.Plan, facts, model, add.Request);
        await JoinAsync(entry, add.Request, add.Scan.Root, model, cancellation);
        store.Ingest.Delete(add.TorrentName);
        entry = await RecordAliasesAsync(add, entry, cancellation);
        notes.AddRange(IgnoredAddOptionNotes.Format(
            entry, add.Charter.Policy.Copies, add.Request.Copies, add.Origin,
            GetExplicitLicence(add.Request, add.Plan)));
        return new AddModelResult(entry, true, notes, GetPaths(add.Scan)) { Facts = facts };
    }

    /// <summary>
    /// Adds the model's branches, tags and other names to the catalogue entry that has the same files.
    /// </summary>
    private async Task<Entry> RecordAliasesAsync(PendingModelAdd add, Entry entry, CancellationToken cancellation)
    {
        var (request, aliases) = (add.Request, GetAliases(add));
        // The same files may be catalogued in another repository, whose branches differ.
        if (entry.Model != request.Name && !aliases.HasName(entry.Model)) return entry;
        var names = aliases.Names.Add(request.Name).Except([entry.Model], StringComparer.OrdinalIgnoreCase);
        var seen = ModelAliases.Create(aliases.Refs, names);
        if (entry.Revision == request.Revision)
            return (await _aliases.RecordAsync(entry, seen, isRequested: false, cancellation)).Entry;
        return request.HubModel is { } hub && entry.Model == request.Name
            ? await _aliases.RecordSameFilesAsync(entry, hub.Commit, seen, cancellation) : entry;
    }

    /// <summary>
    /// Adds a new model to the catalogue, signed with <paramref name="key"/>. Without a key, submits it for approval by
    /// a node that may add models.
    /// </summary>
    private async Task<AddModelResult> PublishAsync(
        PendingModelAdd add, CatalogueSigningKey? key, string licence, ModelInspectionResult facts, HashedModel model,
        CancellationToken cancellation)
    {
        var (request, scan, notes) = (add.Request, add.Scan, BuildNotes(add.Plan, facts, model, add.Request));
        WeightFileValidator.ThrowIfBroken(facts, request.Force);
        if (request is { Donation: null, Force: false }) PartialReplicaImportGuard.CheckHashes(scan.Root, model);
        var entry = CreateEntry(model, add.Name, request, licence, add.Charter.Policy);
        var proof = await _proofs.MakeAsync(request, scan.Root, entry.Revision, model, cancellation);
        if (proof.Note.Length > 0) notes.Add(proof.Note);
        var extent = request.Extent != GitCommitFileCoverage.Unknown ? request.Extent : add.Plan.Extent;
        entry = entry with { Facts = facts.Facts, Origin = add.Origin, ProofHash = proof.Hash, Extent = extent };
        entry = entry with { Aliases = GetAliases(add), IsOldCommit = request.HubModel?.IsOldCommit == true };
        if (key?.Curator is { } curator)
            notes.AddRange(entry.Aliases.Names.Except(entry.Aliases.LimitToScope(curator.Scope).Names)
                .Select(other => $"the former name {other} is ignored: this node may not add models by that name"));
        if (extent == GitCommitFileCoverage.Unconfirmed)
            notes.Add("these files may be only part of the commit; to compare them with Hugging Face and add the " +
                $"rest, run `weightswarm add {ShellQuoting.Quote($"{entry.Model}@{entry.Revision}")}`");
        using (await network.LockAsync(cancellation))
        {
            if (network.Network != add.StartedIn) throw NetworkMembershipService.NetworkChanged(entry.Model);
            await CatalogueAsync(key, entry, request, scan.Root, model, cancellation);
        }
        store.Ingest.Delete(add.TorrentName);
        if (await _matcher.DescribeClosestAsync(
            add.Candidates.Named, manifest => ModelFolderComparer.Compare(manifest, model.Manifest),
            cancellation) is { } other)
            notes.Add($"added as a new revision, because it differs from {other}");
        return new AddModelResult(entry, false, notes, GetPaths(scan)) { Facts = facts, Proposed = key is null };
    }

    /// <summary>Previews an add for each model at the path, without hashing, changing or announcing anything.</summary>
    /// <exception cref="ControlException">The request is invalid, or this node has no network.</exception>
    internal async Task<IReadOnlyList<AddModelPreview>> PreviewAsync(
        AddModelRequest request, CancellationToken cancellation)
    {
        AddModelPlan.Validate(request);
        await GetCharterAsync(cancellation);
        var orders = await Task.Run(() => AddModelPlan.SplitByModel(request), cancellation);
        var previews = new List<AddModelPreview>(orders.Count);
        foreach (var one in orders)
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
                    Related = RelatedModelsScanner.Read(plan.Scan, plan.Name?.ToString() ?? match?.Model ?? ""),
                });
            }
            catch (ControlException e) when (orders.Count > 1)
            {
                previews.Add(new AddModelPreview(one.Path, null, false, null, e));
            }
        }
        return previews;
    }

    /// <summary>
    /// Checks, before downloading a new model, that it has a licence. If this node needs approval to add the model,
    /// also checks that it does not have too many models awaiting approval.
    /// </summary>
    /// <exception cref="ControlException">There is no network or no licence, or the proposal limit is
    /// reached.</exception>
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
            return plan;
        },
        cancellation);

    // The date of a file in a cache may be in the future.
    private ModelAliases GetAliases(PendingModelAdd add) => add.Request.HubModel is not null
        ? add.Plan.Aliases : add.Plan.Aliases.WithTimes(one => Math.Min(one.SeenMs, clock.Now.UnixMs));

    // Guesses the name of an unnamed folder by size; hashing confirms or refutes the guess.
    private static ModelName? GuessName(CatalogueMatchCandidates candidates) =>
        candidates.SameSize.IsEmpty ? null : ModelName.Parse(candidates.SameSize[0].Model, out _);

    private static string GetExplicitLicence(AddModelRequest request, AddModelPlan plan) =>
        request.Licence.Length > 0 ? plan.Licence : "";

    private static IEnumerable<string> GetPaths(FolderScanResult scan) => scan.Files.Select(file => file.Path);

    private static AddModelResult CreateExistingOutcome(
        Entry entry, FolderScanResult scan, Charter charter, AddModelRequest request, string origin,
        AddModelPlan plan) =>
            new(
        entry, true,
        [
            .. ExcludedFileNotes.Format(scan.SkippedPaths), .. plan.Notes,
            .. ExcludedFileNotes.WarnOfPublishedSecrets(entry, GetPaths(scan)),
            .. IgnoredAddOptionNotes.Format(
                entry, charter.Policy.Copies, request.Copies, origin, GetExplicitLicence(request, plan)),
        ],
        GetPaths(scan));

    private string ParseOrigin(AddModelRequest request)
    {
        if (request.Origin.Length == 0) return "";
        var origin = WebSeedUrl.Parse(request.Origin, out var fault);
        return origin is not null && (fault = origins.GetRejectionReason(origin) ?? "").Length == 0 ? origin.ToString()
            : throw CreateUsageError(
                "bad-origin",
                $"the origin '{request.Origin}' {fault}; give the base URL of the files, such as " +
                "https://huggingface.co/ORG/MODEL/resolve/COMMIT/");
    }

    private async Task<HashedModel> HashAsync(
        FolderScanResult scan, string torrent, IProgress<FileHashProgress> progress, CancellationToken cancellation)
    {
        var hashed = await new ModelHasher().HashAsync(
            scan, torrent, progress, ingest: store.Ingest, cancellation: cancellation);
        return hashed.Model ?? throw CreateHashError(hashed);
    }

    private static List<string> BuildNotes(
        AddModelPlan plan, ModelInspectionResult facts, HashedModel model, AddModelRequest request)
    {
        List<string> notes =
            [.. ExcludedFileNotes.Format(plan.Scan.SkippedPaths), .. plan.Notes,
                .. InspectionNoteFormatter.Format(facts)];
        // Downloads are always hashed as they arrive, so they need no note.
        if (model.ReusedBytes > 0 && request.Donation is null)
            notes.Add(
                $"{ByteSize.Format(model.ReusedBytes)} had already been hashed and did not need to be read again");
        return notes;
    }

    private async Task<Charter> GetCharterAsync(CancellationToken cancellation)
    {
        if (network.Network is null) throw SwarmCoreWorkQueue.NoNetwork();
        return await inbox.GetCharterAsync(cancellation)
            ?? throw NetworkMembershipService.NoCharter();
    }

    /// <summary>Starts seeding the hashed files as a replica of the existing catalogue entry that they match.</summary>
    private async Task JoinAsync(
        Entry entry, AddModelRequest request, string root, HashedModel model, CancellationToken cancellation)
    {
        // Files hashed under another name or revision give the same .torrent apart from its name.
        if (model.Metainfo.InfoHashV2 != entry.ModelId && ModelName.Parse(entry.Model, out _) is { } name)
            model = model.WithTorrentName(name.GetTorrentName(entry.Revision));
        StoreMetadata(model);
        var (content, problem) = await _matcher.GetContentAsync(entry, cancellation);
        if (content is null) throw new ControlException(CommandExitCode.Incomplete, "no-metainfo", problem);
        await HoldAsync(content, request, root, model);
    }

    private Task HoldAsync(ValidatedModelMetadata content, AddModelRequest request, string root, HashedModel model) =>
        request.Donation is { } donation
            ? replica.IngestAsync(content, donation, root)
            : replica.AdoptAsync(content, root, [.. model.Files.Select(file => file.InPlace)]);

    /// <summary>
    /// Adds a new model to the catalogue, or submits it for approval if there is no signing key. Starts seeding first,
    /// so that no node looks for data that is not yet available.
    /// </summary>
    private async Task CatalogueAsync(
        CatalogueSigningKey? key, Entry entry, AddModelRequest request, string root, HashedModel model,
        CancellationToken cancellation)
    {
        if (key is not null) await catalogue.CheckBudgetAsync(key, entry, cancellation);
        StoreMetadata(model);
        await HoldAsync(new ValidatedModelMetadata(entry, model.Manifest, model.Metainfo), request, root, model);
        if (key is null) await proposals.ProposeAsync(entry, cancellation);
        else await catalogue.WriteAsync(key, entry, cancellation);
        await replica.ReconcileAsync();
    }

    private void StoreMetadata(HashedModel model)
    {
        store.Content.Put(model.Manifest.ToBytes().Span);
        store.Content.Put(model.MetainfoBytes.Span);
    }

    private static Entry CreateEntry(
        HashedModel model, ModelName name, AddModelRequest request, string licence, Policy policy)
    {
        var layout = SliceLayout.Compute(model.Metainfo, policy.SliceBytes);
        return new Entry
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
            Licence = licence,
            Source = request.Source,
            Copies = request.Copies,
            SliceLeaves = layout.SliceLeaves,
        };
    }

    private static ControlException CreateUsageError(string code, string message) =>
        new(CommandExitCode.Usage, code, message);

    private static ControlException CreateHashError(ModelHashResult hashed) => hashed.Outcome switch
    {
        ModelHashStatus.Changed => new ControlException(CommandExitCode.VerificationFailed, "changed", hashed.Reason),
        ModelHashStatus.Unreadable => new ControlException(CommandExitCode.Failure, "unreadable", hashed.Reason),
        _ => new ControlException(CommandExitCode.Usage, "unsuitable", hashed.Reason),
    };

    /// <summary>The state of a running <c>add</c>, once the folder is scanned and the model's name is known.</summary>
    private sealed record PendingModelAdd(
        AddModelRequest Request, AddModelPlan Plan, ModelName Name, CatalogueMatchCandidates Candidates,
        Charter Charter,
        NetworkId? StartedIn, string Origin, IProgress<FileHashProgress> Progress, Action<string> Phase)
    {
        public FolderScanResult Scan => Plan.Scan;

        public string TorrentName => Name.GetTorrentName(Request.Revision);
    }
}
