using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Core.Content.Metadata;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Import.Add.Formats;
using WeightSwarm.Node.Import.Add.Hashing;
using WeightSwarm.Node.Import.Add.Scanning;
using WeightSwarm.Node.Networking.Gossip;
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
internal sealed record AddOrder(
    string Path, string Name, string Licence, string Revision, int Copies, bool Force = false, string Origin = "")
{
    /// <summary>Patterns of files to include that would otherwise be left out; see <see cref="FileChoice"/>.</summary>
    public IReadOnlyCollection<string> Include { get; init; } = [];

    /// <summary>Patterns of files to leave out.</summary>
    public IReadOnlyCollection<string> Exclude { get; init; } = [];

    /// <summary>The requesting user, who must be able to read the files; null for a download.</summary>
    public LocalUser? Caller { get; init; }

    /// <summary>
    /// How much of its commit the model has, if a hub reported it; otherwise derived from the folder.
    /// </summary>
    public Extent Extent { get; init; }

    /// <summary>Description of where a new model came from; empty means a hub, under the model's name.</summary>
    public string Source { get; init; } = "";

    /// <summary>
    /// The donation that contains the folder, which is then moved among that donation's models. Null if the files
    /// belong to the owner and are served in place.
    /// </summary>
    public Guid? Donation { get; init; }

    /// <summary>
    /// Fetches the commit proof, given the commit ID and file paths. If null, the proof is read from the folder where
    /// possible.
    /// </summary>
    internal Func<string, IReadOnlyList<string>, CancellationToken, Task<CommitProof>>? FetchProof { get; init; }
}

/// <summary>The result of an <c>add</c>.</summary>
/// <param name="Entry">The entry, new or existing.</param>
/// <param name="Existing">Whether the same content was already catalogued.</param>
/// <param name="Notes">Messages for the owner.</param>
/// <param name="Paths">The model's files.</param>
internal sealed record AddOutcome(Entry Entry, bool Existing, IReadOnlyList<string> Notes, IEnumerable<string> Paths)
{
    /// <summary>Facts from the file headers; null if nothing was read.</summary>
    public ModelFacts? Facts { get; init; }

    /// <summary>Whether this node already served the unchanged folder, so nothing was read.</summary>
    public bool Held { get; init; }

    /// <summary>Whether the entry is only a proposal that a curator must accept.</summary>
    public bool Proposed { get; init; }
}

/// <summary>
/// Hashes an owner's files and serves them in place: as a new catalogue entry, as another holder of an existing entry,
/// or as a proposal if this node is not a curator. The engine does not hash them again.
/// </summary>
internal sealed class ModelAdder(
    NetworkService network, SwarmInbox inbox, NodeStore store, FetchQueue custody, ModelContents contents,
    OriginBook origins, CatalogueKeys keys, CatalogueService catalogue, ProposalService proposals,
    SourceGuard guard, Clock clock)
{
    private readonly FolderAtRest _rest = new(clock);
    private readonly CatalogueMatch _match = new(inbox, store, contents);
    private readonly ProofMaker _proofs = new(store.Content, clock);

    /// <summary>Adds a model. The result is durable on return.</summary>
    /// <exception cref="ControlException">The input is invalid, or this node may not catalogue it; nothing was
    /// changed.</exception>
    public async Task<AddOutcome> AddAsync(
        AddOrder order, IProgress<WeightProgress> progress, Action<string> phase, CancellationToken cancellation)
    {
        AddPlan.Check(order);
        var startedIn = network.Network;
        var charter = await CharterAsync(cancellation);
        // The replica manager also sets this, but only in its next round.
        origins.Pace = charter.Policy.Pace;
        var origin = OriginOf(order);
        phase("scanning");
        var plan = await PlanAsync(order, cancellation);
        var scan = plan.Scan;
        if (await _match.ServedAsync(scan, cancellation) is { } served)
            return Existing(served.Entry, served.Scan, charter, order, origin, plan) with { Held = true };
        var candidates = await _match.CandidatesAsync(plan.Name, plan.Revision, scan, cancellation);
        // A download was verified against its hub, so it cannot be a damaged copy of a catalogued entry.
        if (order.Extent != Extent.Unknown) candidates = candidates with { Named = [] };
        else if (plan.Extent != Extent.Unknown)
            candidates = await _match.ExceptSelectionsAsync(candidates, scan, cancellation);
        var name = plan.Name ?? LikelyName(candidates) ?? throw plan.Nameless();
        order = order with { Name = name.ToString(), Revision = plan.Revision };
        if (candidates.Alike.IsEmpty && await _match.WithSpareAsync(name, scan, cancellation) is { } earlier)
        {
            phase("hashing");
            var whole = await HashAsync(earlier, name.TorrentName(order.Revision), progress, cancellation);
            if (await _match.ExactAsync(whole, cancellation) is { } catalogued)
            {
                await JoinAsync(catalogued, order, scan.Root, whole, cancellation);
                store.Ingest.Forget(name.TorrentName(order.Revision));
                return Existing(catalogued, earlier, charter, order, origin, plan);
            }
        }
        // A folder that differs from the catalogued model of that name is more likely a damaged copy than a new
        // revision, unless the user signals a new revision by giving a licence.
        var mayBeNew = plan.Name is not null && (order.Licence.Length > 0 || candidates.Named.IsEmpty);
        var licence = mayBeNew ? plan.Licence : "";
        using var key = licence.Length > 0 ? await keys.ForAsync(order.Name, cancellation) : null;
        var mayAdd = key is not null || licence.Length > 0 && candidates.Named.IsEmpty;
        if (!mayAdd && candidates.Alike.IsEmpty)
            throw await _match.RefusalAsync(
                order, plan.CardProblem, candidates.Named, manifest => FolderDifference.Of(manifest, scan),
                cancellation);
        if (candidates.Alike.IsEmpty && !order.Force) HubCache.CheckWhole(plan.Path);
        if (key is null && candidates.Alike.IsEmpty)
            await proposals.RefuseTooManyAsync(cancellation);
        // Nobody else writes to a donation, and the engine may have a file open that is shared with another model.
        if (order.Donation is null) FolderAtRest.CheckWriters(scan);
        phase("inspecting");
        var facts = await Task.Run(
            () => RelatedFiles.AddTo(
                WeightCheck.Run(scan, order.Force || !candidates.Alike.IsEmpty, cancellation), scan, order.Name),
            cancellation);
        phase("hashing");
        var model = await HashAsync(scan, name.TorrentName(order.Revision), progress, cancellation);
        phase("cataloguing");
        if (order.Donation is null) await _rest.CheckAsync(scan, () => plan.ScanAgain(cancellation), cancellation);
        var notes = Notes(plan, facts, model, order);
        if (await _match.ExactAsync(model, cancellation) is { } existing)
        {
            await JoinAsync(existing, order, scan.Root, model, cancellation);
            store.Ingest.Forget(name.TorrentName(order.Revision));
            notes.AddRange(UnchangedNotes.Of(
                existing, charter.Policy.Copies, order.Copies, origin, GivenLicence(order, plan)));
            return new AddOutcome(existing, true, notes, Paths(scan)) { Facts = facts };
        }
        if (!mayAdd)
            throw plan.Name is null ? plan.Nameless() : await _match.RefusalAsync(
                order, plan.CardProblem, candidates.Named,
                manifest => FolderDifference.Of(manifest, model.Manifest), cancellation);
        WeightCheck.Refuse(facts, order.Force);
        if (order is { Donation: null, Force: false }) DonatedFilesCheck.CheckHashes(scan.Root, model);
        var entry = EntryOf(model, name, order, licence, charter.Policy);
        var proof = await _proofs.MakeAsync(order, scan.Root, entry.Revision, model, cancellation);
        if (proof.Note.Length > 0) notes.Add(proof.Note);
        var extent = order.Extent != Extent.Unknown ? order.Extent : plan.Extent;
        entry = entry with { Facts = facts.Facts, Origin = origin, ProofHash = proof.Hash, Extent = extent };
        if (extent == Extent.Unconfirmed)
            notes.Add($"these files may be only part of the commit; to compare them with Hugging Face and add the " +
                $"rest, run `weightswarm add {ShellText.Word($"{entry.Model}@{entry.Revision}")}`");
        using (await network.LockAsync(cancellation))
        {
            if (network.Network != startedIn) throw NetworkService.NetworkChanged(entry.Model);
            await CatalogueAsync(key, entry, order, scan.Root, model, cancellation);
        }
        store.Ingest.Forget(name.TorrentName(order.Revision));
        if (await _match.NearestAsync(
            candidates.Named, manifest => FolderDifference.Of(manifest, model.Manifest), cancellation) is { } other)
            notes.Add($"a new revision: it differs from {other}");
        return new AddOutcome(entry, false, notes, Paths(scan)) { Facts = facts, Proposed = key is null };
    }

    /// <summary>Previews an add for each model at the path, without hashing, changing or announcing anything.</summary>
    /// <exception cref="ControlException">The request is invalid, or this node has no network.</exception>
    internal async Task<IReadOnlyList<AddPreview>> PreviewAsync(AddOrder order, CancellationToken cancellation)
    {
        AddPlan.Check(order);
        await CharterAsync(cancellation);
        var orders = await Task.Run(() => AddPlan.Orders(order), cancellation);
        var previews = new List<AddPreview>(orders.Count);
        foreach (var one in orders)
        {
            try
            {
                var plan = await PlanAsync(one, cancellation);
                var served = await _match.ServedAsync(plan.Scan, cancellation);
                var candidates = await _match.CandidatesAsync(plan.Name, plan.Revision, plan.Scan, cancellation);
                if (plan.Name is null && served is null && candidates.Alike.IsEmpty) throw plan.Nameless();
                if (served is null && candidates.Alike.IsEmpty && !order.Force) HubCache.CheckWhole(plan.Path);
                var alike = served?.Entry ?? candidates.Alike.FirstOrDefault();
                previews.Add(new AddPreview(one.Path, plan, served is not null, alike, null)
                {
                    Related = RelatedFiles.Read(plan.Scan, plan.Name?.ToString() ?? alike?.Model ?? ""),
                });
            }
            catch (ControlException e) when (orders.Count > 1)
            {
                previews.Add(new AddPreview(one.Path, null, false, null, e));
            }
        }
        return previews;
    }

    /// <summary>Checks before a download that the new model will not be rejected afterwards.</summary>
    /// <exception cref="ControlException">There is no network or no licence, or the proposal limit is
    /// reached.</exception>
    internal async Task CheckNewAsync(
        ModelName name, string licence, string licenceProblem, CancellationToken cancellation)
    {
        await CharterAsync(cancellation);
        if (licence.Length == 0) throw CatalogueMatch.NoLicence(name.ToString(), licenceProblem);
        using var key = await keys.ForAsync(name.ToString(), cancellation);
        if (key is null) await proposals.RefuseTooManyAsync(cancellation);
    }

    private Task<AddPlan> PlanAsync(AddOrder order, CancellationToken cancellation) => Task.Run(
        () =>
        {
            var plan = AddPlan.Of(order, cancellation);
            guard.Check(plan.Scan, order.Caller);
            return plan;
        },
        cancellation);

    // Guesses the name of an unnamed folder by size; hashing confirms or refutes the guess.
    private static ModelName? LikelyName(Candidates candidates) =>
        candidates.Alike.IsEmpty ? null : ModelName.Parse(candidates.Alike[0].Model, out _);

    private static string GivenLicence(AddOrder order, AddPlan plan) => order.Licence.Length > 0 ? plan.Licence : "";

    private static IEnumerable<string> Paths(FolderScanResult scan) => scan.Files.Select(file => file.Path);

    private static AddOutcome Existing(
        Entry entry, FolderScanResult scan, Charter charter, AddOrder order, string origin, AddPlan plan) => new(
        entry, true,
        [
            .. LeftOutNotes.Of(scan.LeftOut), .. plan.Notes, .. LeftOutNotes.Published(entry, Paths(scan)),
            .. UnchangedNotes.Of(entry, charter.Policy.Copies, order.Copies, origin, GivenLicence(order, plan)),
        ],
        Paths(scan));

    private string OriginOf(AddOrder order)
    {
        if (order.Origin.Length == 0) return "";
        var origin = Origin.Parse(order.Origin, out var fault);
        return origin is not null && (fault = origins.Refusal(origin) ?? "").Length == 0 ? origin.ToString()
            : throw Usage(
                "bad-origin",
                $"the origin '{order.Origin}' {fault}; give the base URL of the files, such as " +
                $"https://huggingface.co/ORG/MODEL/resolve/COMMIT/");
    }

    private async Task<HashedModel> HashAsync(
        FolderScanResult scan, string torrent, IProgress<WeightProgress> progress, CancellationToken cancellation)
    {
        var hashed = await new ModelHasher().HashAsync(
            scan, torrent, progress, ingest: store.Ingest, cancellation: cancellation);
        return hashed.Model ?? throw OfHash(hashed);
    }

    private static List<string> Notes(AddPlan plan, ModelFacts facts, HashedModel model, AddOrder order)
    {
        List<string> notes = [.. LeftOutNotes.Of(plan.Scan.LeftOut), .. plan.Notes, .. FactNotes.Of(facts)];
        // Downloads are always hashed as they arrive, so they need no note.
        if (model.KeptBytes > 0 && order.Donation is null)
            notes.Add($"{ByteSize.Format(model.KeptBytes)} had already been hashed and did not need to be read again");
        return notes;
    }

    private async Task<Charter> CharterAsync(CancellationToken cancellation)
    {
        if (network.Network is null) throw SwarmInbox.NoNetwork();
        return await inbox.AskAsync(core => core?.Charter, cancellation) ?? throw NetworkService.NoCharter();
    }

    /// <summary>Becomes another holder of an entry whose .torrent matches the hashed files.</summary>
    private async Task JoinAsync(
        Entry entry, AddOrder order, string root, HashedModel model, CancellationToken cancellation)
    {
        // Files hashed under another name or revision give the same .torrent apart from its name.
        if (model.Metainfo.InfoHashV2 != entry.ModelId && ModelName.Parse(entry.Model, out _) is { } name)
            model = model.Under(name.TorrentName(entry.Revision));
        Keep(model);
        var (content, problem) = await _match.ContentAsync(entry, cancellation);
        if (content is null) throw new ControlException(ControlExit.Incomplete, "no-metainfo", problem);
        await HoldAsync(content, order, root, model);
    }

    private Task HoldAsync(ModelContent content, AddOrder order, string root, HashedModel model) =>
        order.Donation is { } donation
            ? custody.TakeInAsync(content, donation, root)
            : custody.AdoptAsync(content, root, [.. model.Files.Select(file => file.InPlace)]);

    /// <summary>Serves the model before announcing it, so that no node looks for data that nobody has.</summary>
    private async Task CatalogueAsync(
        CatalogueKey? key, Entry entry, AddOrder order, string root, HashedModel model,
        CancellationToken cancellation)
    {
        if (key is not null) await catalogue.RefuseOverBudgetAsync(key, entry, cancellation);
        Keep(model);
        await HoldAsync(new ModelContent(entry, model.Manifest, model.Metainfo), order, root, model);
        if (key is null) await proposals.ProposeAsync(entry, cancellation);
        else await catalogue.WriteAsync(key, entry, cancellation);
        await custody.ReconcileAsync();
    }

    private void Keep(HashedModel model)
    {
        store.Content.Put(model.Manifest.ToBytes().Span);
        store.Content.Put(model.MetainfoBytes.Span);
    }

    private static Entry EntryOf(HashedModel model, ModelName name, AddOrder order, string licence, Policy policy)
    {
        var layout = SliceLayout.For(model.Metainfo, policy.SliceBytes);
        return new Entry
        {
            ModelId = model.Metainfo.InfoHashV2,
            Model = name.ToString(),
            Revision = order.Revision.Length > 0 ? order.Revision : model.Manifest.Hash.ToString()[..16],
            InfoHashV1 = model.Metainfo.InfoHashV1,
            ManifestHash = model.Manifest.Hash,
            MetainfoHash = Hash256.Of(model.MetainfoBytes.Span),
            MetainfoBytes = model.MetainfoBytes.Length,
            PieceLength = model.Metainfo.PieceLength,
            Pieces = model.Metainfo.Pieces,
            PiecesPerSlice = layout.PiecesPerSlice,
            Bytes = model.Bytes,
            Files = model.Files.Length,
            Licence = licence,
            Source = order.Source,
            Copies = order.Copies,
            SliceLeaves = layout.SliceLeaves,
        };
    }

    private static ControlException Usage(string code, string message) => new(ControlExit.Usage, code, message);

    private static ControlException OfHash(HashResult hashed) => hashed.Outcome switch
    {
        HashOutcome.Changed => new ControlException(ControlExit.VerificationFailed, "changed", hashed.Reason),
        HashOutcome.Unreadable => new ControlException(ControlExit.Failure, "unreadable", hashed.Reason),
        _ => new ControlException(ControlExit.Usage, "unsuitable", hashed.Reason),
    };
}
