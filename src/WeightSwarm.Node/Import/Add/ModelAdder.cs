using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Import.Add.Formats;
using WeightSwarm.Node.Import.Add.Hashing;
using WeightSwarm.Node.Import.Add.Scanning;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Import.Add;

/// <summary>
/// Adds a model folder to the network: hashes it, compares it with the catalogue, and passes it to
/// <see cref="ModelPublisher"/>. Files that match a catalogued model become a replica of it; others become a new model.
/// The torrent engine does not hash them again.
/// </summary>
internal sealed class ModelAdder(
    AddModelPlanner planner, CatalogueMatcher matcher, ModelPublisher publisher, SigningKeySelector keys,
    NodeStore store, Clock clock)
{
    /// <summary>Adds a model. All changes are on disk on return.</summary>
    /// <exception cref="CommandException">The input is invalid, or this node is not allowed to catalogue the model;
    /// nothing was changed.</exception>
    public async Task<AddModelResult> AddAsync(
        AddModelRequest request, AddModelProgress progress, CancellationToken cancellation)
    {
        var add = await planner.StartAsync(request, progress, cancellation);
        var plan = add.Plan;
        if (plan.Served is { } served)
        {
            var (entry, _) = await publisher.RecordSourceAsync(add, served.Entry, cancellation);
            return CreateExistingResult(add, entry, served.Scan) with { AlreadyHeld = true };
        }
        if (await TryJoinWithSpareFilesAsync(add, progress, cancellation) is { } joined) return joined;

        var (named, mayBeNew, mayAdd) = await CheckMayAddAsync(add, cancellation);
        using var key = mayAdd ? keys.FindForModel(add.Name.ToString()) : null;
        var (inspection, model) = await InspectAndHashAsync(add, progress, cancellation);
        if (await matcher.FindExactAsync(model, cancellation) is { } existing)
            return await JoinExistingAsync(add, existing, inspection, model, cancellation);
        // The files that a completed model shares with its older entry must not have changed.
        if (!mayBeNew && plan.Completes is { } older)
            mayAdd &= !older.Files
                .ExceptBy(model.Manifest.Files.Select(f => (f.Path, f.Sha256)), f => (f.Path, f.Sha256)).Any();
        if (mayAdd) return await AddNewAsync(add, key, named, inspection, model, cancellation);
        throw plan.Name is null
            ? plan.CreateNoNameError() : await matcher.CreateMismatchErrorAsync(add, named, model, cancellation);
    }

    /// <summary>Runs the checks of <see cref="AddAsync"/> that need no hashing. Changes nothing.</summary>
    /// <exception cref="CommandException">The model would be rejected.</exception>
    public async Task CheckAsync(PendingModelAdd add, CancellationToken cancellation)
    {
        if (add.Plan.Served is not null || add.Plan.Match is null
            && await matcher.IncludeSpareFilesAsync(add.Name, add.Scan, cancellation) is not null) return;
        await CheckMayAddAsync(add, cancellation);
        WriteInProgressCheck.CheckWriters(add.Scan);
    }

    /// <summary>Rejects a folder that can be neither a copy nor a new model, before hours of hashing.</summary>
    private async Task<(ImmutableArray<CatalogueEntry> Named, bool MayBeNew, bool MayAdd)> CheckMayAddAsync(
        PendingModelAdd add, CancellationToken cancellation)
    {
        var plan = add.Plan;
        // A folder that differs from the catalogued model of that name is more likely a damaged copy than a new
        // revision, unless the user signals a new revision by giving a licence.
        var named = await matcher.FindPossibleOriginalsAsync(add, cancellation);
        var mayBeNew = plan.Name is not null && (add.Options.Licence.Length > 0 || named.IsEmpty);
        var hasLicence = (mayBeNew || plan.Completes is not null) && plan.Licence.Length > 0;
        using var key = hasLicence ? keys.FindForModel(add.Name.ToString()) : null;
        var mayAdd = key is not null || hasLicence && named.IsEmpty;
        if (plan.Match is null)
        {
            if (!mayAdd) throw await matcher.CreateMismatchErrorAsync(add, named, hashed: null, cancellation);
            plan.CheckFinished(add.Options.Force);
            await publisher.CheckNewAsync(add, cancellation);
        }
        return (named, mayBeNew, mayAdd);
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
        var model = await HashAsync(scan, add.TorrentName, progress, cancellation);
        if (await matcher.FindExactAsync(model, cancellation) is not { } entry) return null;
        return CreateExistingResult(add, await publisher.JoinAsync(add, entry, model, cancellation), scan);
    }

    private async Task<(ModelInspectionResult Inspection, HashedModel Model)> InspectAndHashAsync(
        PendingModelAdd add, AddModelProgress progress, CancellationToken cancellation)
    {
        // Nobody else writes to a donated folder, and the torrent engine may have a hard-linked file open.
        var mayChange = add.Request.Donation is null;
        if (mayChange) WriteInProgressCheck.CheckWriters(add.Scan);
        progress.Start(AddPhase.Inspecting);
        var inspection = await Task.Run(() => add.Plan.Inspect(add.Options.Force, cancellation), cancellation);
        var metadata = inspection.WeightMetadata with { Related = add.Plan.ReadRelated() };
        var model = await HashAsync(add.Scan, add.TorrentName, progress, cancellation);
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
        entry = await publisher.JoinAsync(add, entry, model, cancellation, notes);
        notes.AddRange(add.DescribeIgnoredOptions(entry));
        return new AddModelResult(entry, true, notes, add.Plan.Paths) { Inspection = inspection };
    }

    private async Task<AddModelResult> AddNewAsync(
        PendingModelAdd add, CatalogueSigningKey? key, ImmutableArray<CatalogueEntry> named,
        ModelInspectionResult inspection, HashedModel model, CancellationToken cancellation)
    {
        var force = add.Options.Force;
        WeightFileValidator.ThrowIfBroken(inspection, force);
        // Nobody would read a note about missing files, and publishing is permanent.
        if (add.Options.Trigger != AddTrigger.Command) WeightFileValidator.ThrowIfIncomplete(inspection);
        inspection = RecordedChecksums.Check(inspection, model, force);
        var notes = BuildNotes(add, inspection, model);
        if (add.Request.Donation is null && !force) IncompleteModelFileCheck.CheckHashes(add.Scan.Root, model);
        var entry = await publisher.PublishAsync(add, key, inspection, model, notes, cancellation);
        if (add.Plan.Completes is null
            && await matcher.DescribeClosestAsync(named, add.Scan, model, cancellation) is { } other)
            notes.Add($"added as a new revision, because it differs from {other}");
        return new(entry, false, notes, add.Plan.Paths) { Inspection = inspection, Proposed = key is null };
    }

    private static AddModelResult CreateExistingResult(
        PendingModelAdd add, CatalogueEntry entry, FolderScanResult scan) => new(
        entry, true,
        [
            .. ExcludedFileMessages.Format(scan.SkippedPaths), .. add.Plan.Notes,
            .. ExcludedFileMessages.WarnOfPublishedSecrets(entry, scan), .. add.DescribeIgnoredOptions(entry),
        ],
        scan.Files.Select(file => file.Path));

    private Task<HashedModel> HashAsync(
        FolderScanResult scan, string torrent, AddModelProgress progress, CancellationToken cancellation)
    {
        progress.Start(AddPhase.Hashing);
        return new ModelHasher().HashAsync(
            scan, torrent, progress, hashCache: store.ImportHashes, cancellation: cancellation);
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
