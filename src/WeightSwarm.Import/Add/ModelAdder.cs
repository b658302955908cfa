using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Formats.Files;
using WeightSwarm.Import.Add.Formats;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Add;

/// <summary>Adds a model folder to the network. Every <c>add</c> ends here, also that of a download.</summary>
/// <remarks>
/// <list type="number">
/// <item><see cref="AddModelPlanner"/> scans the folder, and finds its name, revision and licence.</item>
/// <item>A folder that this node already serves is not read again.</item>
/// <item>A folder that can be neither a copy nor a new model is rejected, before hours of hashing.</item>
/// <item><see cref="ModelInspector"/> reads the headers of the weights, and <see cref="ModelHasher"/> builds the
/// torrent. The torrent engine does not hash the files again.</item>
/// <item>If a catalogued model has these files, <see cref="ModelCopyAdder"/> seeds them as a replica of it.</item>
/// <item>If one has these weights, <see cref="FolderCommitAttacher"/> attaches the other files as a commit.</item>
/// <item>Otherwise <see cref="NewModelPublisher"/> seeds the files, and publishes or proposes their entry.</item>
/// </list>
/// </remarks>
public sealed class ModelAdder(
    AddModelPlanner planner, CatalogueMatcher matcher, ModelCopyAdder copies, FolderCommitAttacher attacher,
    NewModelPublisher publisher, SigningKeySelector keys, CatalogueService catalogue,
    IPublicModelGuard visibility, NodeStore store, Clock clock)
{
    /// <summary>What becomes of files that turn out to match no catalogued model.</summary>
    private enum IfUnmatched
    {
        Reject,
        AddAsNew,
    }

    /// <summary>Adds a model. All changes are on disk on return.</summary>
    /// <exception cref="CommandException">The input is invalid, or this node is not allowed to catalogue the model;
    /// nothing was changed.</exception>
    public async Task<AddModelResult> AddAsync(
        AddModelRequest request, AddModelProgress progress, CancellationToken cancellation)
    {
        // 1. Plan.
        var add = await planner.StartAsync(request, progress, cancellation);
        add = await ApplyGateAsync(add, cancellation);

        // 2. Recognise a folder that is served already.
        if (add.Plan.Served is { } served)
            return await copies.AddAgainAsync(add, served.Entry, served.Scan, cancellation);
        if (await TryAddWithSpareFilesAsync(add, progress, cancellation) is { } copy) return copy;

        // 3. Reject early. A folder that may be a commit has to be hashed first.
        var named = await matcher.FindPossibleOriginalsAsync(add, cancellation);
        var decision = Decide(add, named);
        var mayAttach = await attacher.MayAddAsync(add, cancellation);
        if (!mayAttach) await CheckBeforeHashingAsync(add, decision, named, cancellation);
        using var key = decision == IfUnmatched.Reject ? null : keys.FindForModel(add.Name.ToString());

        // 4. Inspect and hash.
        var (inspection, model) = await InspectAndHashAsync(add, progress, cancellation);

        // 5. Seed a replica.
        if (await matcher.FindExactAsync(add, model, cancellation) is { } existing)
            return await copies.AddAsync(add, existing, inspection, model, cancellation);

        // 6. Attach a commit. From here on, files are published.
        await visibility.RequirePublicAsync(add, model, cancellation);
        if (mayAttach)
        {
            RecordedChecksums.Check(inspection, model, add.Options.Force);
            if (await attacher.TryAddAsync(add, model, cancellation) is { } attached) return attached;
            await CheckBeforeHashingAsync(add, decision, named, cancellation);
        }

        // 7. Publish a new model.
        await CheckMayBeNewAsync(add, decision, named, model, cancellation);
        var result = await publisher.AddAsync(add, key, inspection, model, cancellation);
        return await NoteDifferenceAsync(result, add, named, model, cancellation);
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
        if (add.Provenance.IsGateKnown) return add;
        if (GitCommitProofVerifier.GetCommitId(add.Plan.Revision) is not { } id) return add;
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
        if (add.Options.Licence.Length == 0) return IfUnmatched.Reject;

        // Only a node that may catalogue this name can add a revision to it.
        using var key = keys.FindForModel(plan.Name.ToString());
        return key is null ? IfUnmatched.Reject : IfUnmatched.AddAsNew;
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

    /// <summary>Rejects files that match no catalogued model, unless they may become a new one.</summary>
    private async Task CheckMayBeNewAsync(
        PendingModelAdd add, IfUnmatched decision, ImmutableArray<CatalogueEntry> named, HashedModel model,
        CancellationToken cancellation)
    {
        if (add.Provenance.SurvivorsOf is { } lost) CheckUndamaged(add, model.Manifest, lost);
        if (decision == IfUnmatched.AddAsNew) return;
        if (add.Plan.Name is null) throw add.Plan.CreateNoNameError();
        throw await matcher.CreateMismatchErrorAsync(add, named, model, cancellation);
    }

    /// <summary>Rejects a file that was taken for the lost model's by its path and size, but differs.</summary>
    private static void CheckUndamaged(PendingModelAdd add, Manifest found, LostModel lost)
    {
        var originals = lost.Manifest?.Files ?? [];
        var damaged = found.Files.ExceptBy(originals.Select(file => file.Sha256), file => file.Sha256)
            .IntersectBy(originals.Select(file => (file.Path, file.Bytes)), file => (file.Path, file.Bytes));
        if (damaged.FirstOrDefault() is { } first)
            throw new CommandException(
                ErrorCode.Differs,
                $"'{Path.Combine(add.Scan.Root, first.Path)}' does not match the catalogued file of " +
                $"{lost.Entry.ShortName}; to preserve it anyway, run `weightswarm add " +
                $"{ShellQuoting.Quote(add.Request.Path)} --name {ShellQuoting.Quote($"{add.Name}")} --licence " +
                $"{ShellQuoting.Quote(add.Plan.Licence)}`");
    }

    /// <summary>Tells the user why a new model is not a copy of an entry with the same name.</summary>
    private async Task<AddModelResult> NoteDifferenceAsync(
        AddModelResult result, PendingModelAdd add, ImmutableArray<CatalogueEntry> named, HashedModel model,
        CancellationToken cancellation)
    {
        if (await matcher.DescribeClosestAsync(named, add.Scan, model, cancellation) is not { } other) return result;
        return result with { Notes = [.. result.Notes, $"added as a new revision, because it differs from {other}"] };
    }

    /// <summary>
    /// Checks whether the folder matches a catalogued model when files that the scan skipped are counted too. If so,
    /// seeds it as a replica of that model; otherwise returns null.
    /// </summary>
    private async Task<AddModelResult?> TryAddWithSpareFilesAsync(
        PendingModelAdd add, AddModelProgress progress, CancellationToken cancellation)
    {
        if (add.Plan.Match is not null
            || await matcher.IncludeSpareFilesAsync(add.Name, add.Scan, cancellation) is not { } scan) return null;
        var model = await HashAsync(add, scan, progress, cancellation);
        if (await matcher.FindExactAsync(add, model, cancellation) is not { } entry) return null;
        return await copies.AddWithSpareFilesAsync(add, entry, scan, model, cancellation);
    }

    private async Task<(ModelInspectionResult Inspection, HashedModel Model)> InspectAndHashAsync(
        PendingModelAdd add, AddModelProgress progress, CancellationToken cancellation)
    {
        // Not for a download, where the torrent engine may have a hard-linked file open.
        var mayChange = add.Provenance.IsWrittenByOthers;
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

    private Task<HashedModel> HashAsync(
        PendingModelAdd add, FolderScanResult scan, AddModelProgress progress, CancellationToken cancellation)
    {
        progress.Start(AddPhase.Hashing);
        return new ModelHasher { UsesDiskTimeouts = add.Provenance.Disk is not null }.HashAsync(
            scan, add.TorrentName, progress, hashCache: store.ImportHashes, cancellation: cancellation);
    }
}
