using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas.InPlace;

/// <summary>
/// Seeds the user's own files in place. They may change or disappear at any time, and are never written to. The
/// database records each file's size, timestamp and inode number from when it was verified; only files that still match
/// are served and advertised.
/// </summary>
internal sealed partial class InPlaceModelSeeder(
    NodeStore store, StateFolder state, ReplicaWorkQueue queue, ReplicaTable table, ReplicaWarnings warnings,
    StoredSliceTracker tracker, ReplicaReporter reporter, ModelTorrentManager torrents,
    UnchangedContentDetector detector, ChangedFileVerifier verifier, UserFileChangeTracker handled,
    StandbyFolders standbys, ILogger<InPlaceModelSeeder> log)
{
    private const int MaxListed = 5;

    // In-place models of which nothing is currently served because their files changed.
    private readonly SortedDictionary<Hash256, ModelContent> _changed = [];

    /// <summary>Starts serving files that the user has just added and hashed: all of a model, or part of it.</summary>
    /// <exception cref="IOException">They are incomplete, and the model is already in a donated folder.</exception>
    public async Task AdoptAsync(ReplicaWorkQueue.SeedUserFilesRequest adopt, CancellationToken stopping)
    {
        var entry = adopt.Content.Entry;
        var key = new LocalModelKey(entry.ModelId, adopt.SourceFolder);
        if (table.Models.TryGetValue(entry.ModelId, out var known))
        {
            if (known.Folders[0].Key != key && known.Held.Count == entry.Slices
                && InPlaceModelFiles.FindChanges(known.Folders[0].Key.Folder, known.Files).IsEmpty) return;
            if (!known.InPlace && adopt.Slices.Count < entry.Slices)
                throw new IOException($"{entry.Model} is already stored in a local donated folder");
            await torrents.UnloadAsync(entry.ModelId, stopping);
        }
        _changed.Remove(entry.ModelId);
        ForgetOldLocations(key, adopt.Files);
        tracker.SaveEntry(entry);
        // Nothing would notice that the files of these slices are gone, because they are no longer recorded.
        foreach (var slice in store.Models.Find(key)?.Verified.Except(adopt.Slices).Slices ?? [])
            store.Models.WithdrawSlice(key, slice);
        store.Models.Add(key, donation: null, adopt.Files);
        store.Unshared.Remove(entry.ModelId);
        foreach (var slice in adopt.Slices.Slices) store.Models.MarkSliceVerified(key, slice);
        foreach (var slice in store.Scrubs.ListSuspect(key)) tracker.ClearSuspect(key, slice);
        handled.Set(key, []);
        warnings.Clear(DiagnosticKinds.FolderChanged, key.Folder);
        await ServeUnchangedAsync(
            adopt.Content, new LocalModelFolder(key, Donation: null, adopt.Slices, adopt.Files), [], adopt.Slices,
            stopping);
        await reporter.SetUnavailableAsync(entry, SliceSet.Empty, inPlace: true, stopping);
        queue.SignalInPlace();
    }

    /// <summary>Permanently stops serving a model from the user's files.</summary>
    /// <exception cref="VolumeNotRespondingException">Their disk hangs. Nothing was changed.</exception>
    public async Task ForgetAsync(Hash256 model, CancellationToken stopping)
    {
        // Deleting a folder of links follows them.
        foreach (var local in store.Models.ListFolders(model).Where(m => m.InPlace))
            if (InPlaceModelFiles.FindChanges(local.Key.Folder, local.Files) is [{ IsHung: true }, ..])
                throw new VolumeNotRespondingException(InPlaceModelFiles.GetDisk(local.Key.Folder, local.Files));
        if (table.Models.TryGetValue(model, out var known) && known.InPlace)
        {
            reporter.Drop(model);
            await torrents.UnloadAsync(model, stopping);
        }
        // Files that were being verified again are still advertised as away.
        if (_changed.Remove(model) && !table.Models.ContainsKey(model)) reporter.Drop(model);
        // Remove the links first: after a crash, UnrecordedReplicaFinder would add their target again.
        InPlaceModelFiles.Unlink(InPlaceModelFiles.GetSaveFolder(state, model));
        foreach (var local in store.Models.ListFolders(model).Where(m => m.InPlace))
        {
            store.ForgetFolder(local.Key);
            warnings.Clear(DiagnosticKinds.FolderChanged, local.Key.Folder);
            ModelSymlinkFolders.Remove(state, local.Key.Folder);
        }
        queue.SignalInPlace();
    }

    /// <summary>Resumes serving a model from the user's own files, as an earlier run of the daemon did.</summary>
    public async Task ResumeAsync(ModelContent content, LocalModelFolder local, CancellationToken stopping)
    {
        if (table.Models.ContainsKey(local.Key.Model) || HasNothingToLoad(local.Verified, local.Key)) return;
        local = await detector.RecogniseAsync(content, local, stopping);
        (local, var changes) = UndoChanges(content, local);
        var served = GetUnchangedSlices(content, local, changes);
        await ServeUnchangedAsync(content, local, changes, served, stopping);
        await ReportChangesAsync(content, local, changes, served, stopping);
        reporter.ReportHolding(local.Key.Model);
        // The network still has the holding that the last run advertised.
        reporter.Withdraw(
            local.Key.Model, local.Verified.Except(served).Except(reporter.GetUnavailable(local.Key.Model)));
    }

    /// <summary>
    /// Checks whether the user's files have changed since they were hashed, and stops or resumes advertising their
    /// slices accordingly.
    /// </summary>
    public Task CheckAsync(LocalModelKey key, CancellationToken stopping) =>
        CheckAsync(key, rereadsDamaged: false, stopping);

    /// <summary>Checks the files of one model (null: all), and re-reads those that failed verification.</summary>
    public async Task RecheckAsync(Hash256? only, CancellationToken stopping)
    {
        bool IsSelected(Hash256 model) => only is null || model == only;
        foreach (var local in store.Models.List().Where(m => m.InPlace && IsSelected(m.Key.Model)))
        {
            verifier.Reset(local.Key);
            await CheckAsync(local.Key, rereadsDamaged: true, stopping);
        }
    }

    /// <summary>Whether changed files of a model (null: any) are being read.</summary>
    public bool IsVerifying(Hash256? only) => verifier.IsRunning(only);

    private async Task CheckAsync(LocalModelKey key, bool rereadsDamaged, CancellationToken stopping)
    {
        var known = table.Models.GetValueOrDefault(key.Model);
        var content = known is null ? _changed.GetValueOrDefault(key.Model) : known.Content;
        if (content is null || store.Models.Find(key) is not { InPlace: true } local) return;
        if (store.Entries.Get(key.Model) is { } entry && !LocalCatalogueEntryStore.HaveSameSlices(entry, content.Entry))
            return;
        // While the files were unavailable, this node may have started another replica in a donated folder.
        var other = known?.Folders[0].Key == key ? null : known;
        if (other is not null && !other.IsSupersededBy(local.Verified)) return;
        local = await detector.RecogniseAsync(content, local, stopping);
        if (other is not null)
        {
            var changes = DetectChanges(local);
            verifier.Start(content, key, changes, hasIntact => CheckAsync(key, hasIntact, stopping), stopping);
            if (!other.IsSupersededBy(GetUnchangedSlices(content, local, changes))) return;
            reporter.Withdraw(key.Model, other.Held);
            await torrents.UnloadAsync(key.Model, stopping);
        }
        await SyncWithFilesAsync(content, local, rereadsDamaged, stopping);
    }

    /// <summary>
    /// Whether a torrent engine error occurred because the user changed a model file. If so, the file's slices are
    /// not advertised until it is restored. <paramref name="file"/> is null if the error names no file.
    /// </summary>
    public async Task<bool> IsCausedByOwnerAsync(LocalReplica replica, string? file, CancellationToken stopping)
    {
        var key = replica.Folders[0].Key;
        await CheckAsync(key, stopping);
        if (!replica.IsLoaded) return true;
        return file is not null && InPlaceModelFiles.FindChanges(key.Folder, replica.Files)
            .Any(change => file.EndsWith($"/{change.Path}", StringComparison.Ordinal));
    }

    private async Task SyncWithFilesAsync(
        ModelContent content, LocalModelFolder local, bool rereadsDamaged, CancellationToken stopping)
    {
        (local, var changes) = UndoChanges(content, local);
        var key = local.Key;
        var known = table.Models.GetValueOrDefault(key.Model);
        if (known is not null) known.Files = local.Files;
        var served = GetUnchangedSlices(content, local, changes);
        var away = await ReportChangesAsync(content, local, changes, served, stopping);
        // Loading the model again makes its damaged slices suspect, so that they are read once more.
        var hasDamaged = rereadsDamaged
            && store.Scrubs.ListSuspect(key).Any(slice => known?[slice] == SliceState.Missing);
        var isCurrent = known?.Folders[0].Key == key && known.Held.Equals(served) && !hasDamaged;
        if (known is null ? HasNothingToLoad(served, key) : isCurrent) return;
        // Notify the network before the engine closes the files.
        if (known is not null)
        {
            reporter.Withdraw(key.Model, known.Held.Except(served).Except(away));
            await torrents.UnloadAsync(key.Model, stopping);
        }
        try
        {
            await ServeUnchangedAsync(content, local, changes, served, stopping);
        }
        catch (Exception e) when (e is TorrentEngineException or IOException or UnauthorizedAccessException)
        {
            _changed[key.Model] = content;
            warnings.Set(new Diagnostic(
                DiagnosticKinds.FolderChanged, key.Folder,
                $"{content.Entry.Model}: no longer served from {key.Folder}: {e.Message}",
                RemedyAction.Verify.Suggest(command => $"Fix the problem, then run {command}", "Fix the cause first")),
                key.Model);
        }
    }

    /// <summary>
    /// Warns of changed files, and starts re-hashing those whose size is the same. Returns the slices that await the
    /// result or a hung disk, which are reported to peers as temporarily unavailable, not lost.
    /// </summary>
    private async Task<SliceSet> ReportChangesAsync(
        ModelContent content, LocalModelFolder local, ImmutableArray<FileChange> changes, SliceSet served,
        CancellationToken stopping)
    {
        var certain = changes.RemoveAll(change => verifier.IsUndecided(local.Key, change));
        if (!certain.IsEmpty || changes.IsEmpty) UpdateWarning(content.Entry, local, certain);
        verifier.Start(content, local.Key, changes, hasIntact => CheckAsync(local.Key, hasIntact, stopping), stopping);
        certain = certain.RemoveAll(change => change.IsHung);
        // A model has one set of away slices, which belongs to its donated folders if it has any.
        var isDonated = store.Models.ListFolders(local.Key.Model).Any(folder => !folder.InPlace);
        var away = isDonated ? SliceSet.Empty : GetUnchangedSlices(content, local, certain).Except(served);
        if (!isDonated || !served.IsEmpty)
            await reporter.SetUnavailableAsync(content.Entry, away, inPlace: true, stopping);
        return away;
    }

    /// <summary>Switches to the standby folder if that helps. Returns the folder to serve, and its changes.</summary>
    private (LocalModelFolder Local, ImmutableArray<FileChange> Changes) UndoChanges(
        ModelContent content, LocalModelFolder local)
    {
        var changes = DetectChanges(local);
        if (standbys.TakeOver(content, local, changes) is not { } standby) return (local, changes);
        warnings.Clear(DiagnosticKinds.FolderChanged, local.Key.Folder);
        return (standby, DetectChanges(standby));
    }

    private ImmutableArray<FileChange> DetectChanges(LocalModelFolder local)
    {
        var changes = InPlaceModelFiles.FindChanges(local.Key.Folder, local.Files);
        handled.Set(local.Key, changes);
        return changes;
    }

    /// <summary>
    /// Forgets the folders that the user has moved the model out of: all their files have changed or gone. Also forgets
    /// the folders of links that lead only to some of the new <paramref name="files"/>.
    /// </summary>
    private void ForgetOldLocations(LocalModelKey key, ImmutableArray<UserFileFingerprint> files)
    {
        warnings.ClearModel(key.Model);
        foreach (var old in store.Models.List().Where(m => m.InPlace && m.Key.Model == key.Model && m.Key != key))
            if (IsReplaced(old) || IsAbandoned(old))
            {
                store.Models.Remove(old.Key);
                ModelSymlinkFolders.Remove(state, old.Key.Folder);
            }

        bool IsReplaced(LocalModelFolder old) =>
            ModelSymlinkFolders.IsLinkFolder(state, old.Key.Folder) && !old.Files.Except(files).Any();

        static bool IsAbandoned(LocalModelFolder old)
        {
            // The small files that were fetched for a folder of links stay when the user's files move.
            var isLinked = ModelSymlinkFolders.FindTargetFolder(old.Key.Folder, old.Files.Select(f => f.Path)) != null;
            var own = old.Files.RemoveAll(
                file => isLinked && DiskFiles.ReadLink(Path.Combine(old.Key.Folder, file.Path)) is null);
            return InPlaceModelFiles.FindChanges(old.Key.Folder, own).Count(change => !change.IsHung) == own.Length;
        }
    }

    private async Task ServeUnchangedAsync(
        ModelContent content, LocalModelFolder local, ImmutableArray<FileChange> changes, SliceSet served,
        CancellationToken stopping)
    {
        var model = content.Entry.ModelId;
        _changed.Remove(model);
        if (HasNothingToLoad(served, local.Key) || changes is [{ IsHung: true }, ..])
        {
            _changed[model] = content;
            return;
        }
        var unchanged = local.Files.Select(file => file.Path).Except(changes.Select(change => change.Path)).ToHashSet();
        var isComplete = content.Metainfo.Files.All(file => file.Bytes == 0 || unchanged.Contains(file.Path));
        if (!isComplete)
            await InPlaceModelFiles.GetDisk(local.Key.Folder, local.Files).RunAsync(
                () => InPlaceModelFiles.LinkUnchanged(
                    content.Metainfo, local.Key.Folder, InPlaceModelFiles.GetUnchangedFolder(state, model), unchanged));
        if (changes.IsEmpty) await standbys.PrepareAsync(content, local);
        await LoadAsync(content, local with { Verified = served }, isComplete, stopping);
    }

    /// <summary>
    /// Serves the verified slices of the user's own files. <paramref name="isComplete"/> is false if some files have
    /// changed; the torrent engine then sees only the unchanged files.
    /// </summary>
    /// <exception cref="TorrentEngineException">The engine rejected the model.</exception>
    private Task LoadAsync(
        ModelContent content, LocalModelFolder local, bool isComplete, CancellationToken stopping)
    {
        var key = local.Key;
        var saveFolder = InPlaceModelFiles.GetSaveFolder(state, key.Model);
        var disk = InPlaceModelFiles.GetDisk(key.Folder, local.Files);
        var volume = disk.Run(() =>
        {
            InPlaceModelFiles.Link(content.Metainfo, key.Folder, saveFolder);
            return DiskFiles.ReadStamp(disk.Folder)?.Device ?? 0;
        });
        var folder = new ReplicaFolder(
            key, donation: null, isComplete ? saveFolder : InPlaceModelFiles.GetUnchangedFolder(state, key.Model),
            ModelDiskLayout.CreateWhole(content.Metainfo))
        {
            Disk = disk,
            Volume = volume,
            Scan = { IsFlagged = store.Models.Flags.Has(key, ModelFolderStateKey.Scan) },
        };
        var suspect = SliceSet.Create(store.Scrubs.ListSuspect(key));
        var slices = Enumerable.Range(0, content.Entry.Slices)
            .Select(slice => LocalSlice.Restore(slice, folder, local.Verified, trash: SliceSet.Empty, suspect));
        return torrents.LoadAsync(new LocalReplica(content, [folder], [.. slices]) { Files = local.Files }, stopping);
    }

    private bool HasNothingToLoad(SliceSet served, LocalModelKey key) =>
        served.IsEmpty && store.Scrubs.ListSuspect(key).Count == 0
        && !store.Models.Flags.Has(key, ModelFolderStateKey.Scan);

    private SliceSet GetUnchangedSlices(
        ModelContent content, LocalModelFolder local, ImmutableArray<FileChange> changes)
    {
        var changed = changes.Select(change => change.Path).ToHashSet();
        var weights = local.Files.Where(StandbyFolders.IsWeights).Select(file => file.Path).ToList();
        // The node's own small files must not keep it from fetching a new copy, which it cannot while it serves any.
        if (weights.Count > 0 && changed.IsSupersetOf(weights)
            && ModelSymlinkFolders.IsLinkFolder(state, local.Key.Folder)) return SliceSet.Empty;
        return SliceSet.Create(local.Verified.Slices.Except(
            changed.SelectMany(path => SliceFileMapper.GetSlices(content.Metainfo, content.Entry, path))));
    }

    private void UpdateWarning(CatalogueEntry entry, LocalModelFolder local, ImmutableArray<FileChange> changes)
    {
        var key = local.Key;
        if (changes.IsEmpty)
        {
            if (warnings.Clear(DiagnosticKinds.FolderChanged, key.Folder)) LogUnchanged(entry.Model, key.Folder);
            return;
        }
        var folder = InPlaceModelFiles.GetDisk(key.Folder, local.Files).Folder;
        var more = changes.Length > MaxListed ? $", and {changes.Length - MaxListed} more" : "";
        var description = changes[0].IsHung ? "its volume is not responding"
            : string.Join(", ", changes.Take(MaxListed).Select(change => change.Reason)) + more;
        var isNew = warnings.Set(new Diagnostic(
            DiagnosticKinds.FolderChanged, key.Folder,
            $"{entry.Model}: no longer fully served from {folder}: {description}",
            SuggestRemedy(entry, local, changes, isLinkFolder: folder != key.Folder)),
            key.Model, isResolved: HasDonatedCopy);
        if (isNew) LogChanged(entry.Model, folder, description);

        bool HasDonatedCopy() => entry.Slices == store.Models.ListFolders(key.Model).Where(other => !other.InPlace)
            .SelectMany(other => other.Verified.Slices).Distinct().Count();
    }

    private static RemedyList SuggestRemedy(
        CatalogueEntry entry, LocalModelFolder local, ImmutableArray<FileChange> changes, bool isLinkFolder)
    {
        var folder = local.Key.Folder;
        if (changes[0].IsHung) return "Check its disk or file server; the files are served again once it responds";
        if (changes.All(change => change.IsDenied))
            return "To serve them again, " +
                FileAccessCheck.SuggestReadAccess([.. changes.Select(change => Path.Combine(folder, change.Path))]);
        // The folder of a single file may contain anything.
        var source = local.Files is [var only] ? Path.Combine(folder, only.Path) : folder;
        if (!isLinkFolder && Disk.Of(folder).RunOr(false, () => DiskFiles.Exists(source)))
            return $"Restore the original files, or serve the current ones with `{FormatAdd(entry, source)}`";
        const string Cost = "This node then fetches no revision of the model";
        var id = entry.ModelId.ToString();
        var remove = new RemedyAction(RemedyActionKind.Remove, $"unshare {id[..12]}", $"Stop sharing {entry.Model}")
        {
            Subjects = [id],
        };
        return RemedyList.FromString("The problem ends if this node fetches a new copy. Otherwise restore the files")
            .Or(remove.Suggest(command => $"run {command} to clear this problem. {Cost}", Cost), ", or ");
    }

    private static string FormatAdd(CatalogueEntry entry, string path) =>
        $"weightswarm add {ShellQuoting.Quote(path)} --name {ShellQuoting.Quote(entry.Model)} " +
        $"--licence {ShellQuoting.Quote(entry.Licence)}";

    [LoggerMessage(2020, LogLevel.Warning, "{Model} is no longer fully served from {Folder}: {Change}")]
    private partial void LogChanged(string model, string folder, string change);

    [LoggerMessage(2022, LogLevel.Information,
        "{Model}: the files in {Folder} are back to their original state and are served again")]
    private partial void LogUnchanged(string model, string folder);
}
