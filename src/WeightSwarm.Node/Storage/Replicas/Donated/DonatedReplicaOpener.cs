using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Storage.Replicas.Donated;

/// <summary>
/// Assembles a replica from all donated folders that have part of a model, and lists those that are unusable in
/// <see cref="ReplicaTable.Unavailable"/>.
/// </summary>
internal sealed partial class DonatedReplicaOpener(
    NodeStore store, DonationLedger ledger, ReplicaTable table, ReplicaWarnings warnings, DonatedModelFolders folders,
    ILogger<DonatedReplicaOpener> log)
{
    private sealed record LoadedReplicaFolder(
        ReplicaFolder Folder, SliceSet Verified, SliceSet Trash, SliceSet Suspect);

    /// <summary>
    /// Returns the replica (null if no folder is usable), and the verified slices in unusable folders. Returns null if
    /// the model is in no donated folder, and was not waiting for one.
    /// </summary>
    /// <exception cref="IOException">A folder cannot be read.</exception>
    public async Task<(LocalReplica? Replica, SliceSet Away)?> OpenAsync(ModelContent content)
    {
        var model = content.Entry.ModelId;
        var recorded = store.Models.ListFolders(model)
            .Where(local => !local.InPlace && !store.Models.Flags.Has(local.Key, ModelFolderStateKey.Delete)).ToList();
        if (!ForgetUnavailable(model) && recorded.Count == 0) return null;
        var (opened, away) = (new List<LoadedReplicaFolder>(), SliceSet.Empty);
        foreach (var local in recorded)
        {
            var folder = await TryOpenAsync(content, local);
            if (folder is not null) opened.Add(folder);
            away = away.Union(local.Verified.Except(folder?.Verified ?? SliceSet.Empty));
        }
        return (opened.Count == 0 ? null : CreateReplica(content, opened), away);
    }

    /// <summary>
    /// Stops waiting for a model's unavailable folders to come back, and clears their warnings. Returns whether it had
    /// any such folders.
    /// </summary>
    public bool ForgetUnavailable(Hash256 model)
    {
        if (!table.Unavailable.TryRemove(model, out var folders)) return false;
        foreach (var folder in folders)
            warnings.Clear(DiagnosticKinds.FilesRefused, folder.Key.Folder);
        return true;
    }

    /// <summary>Returns the path of a file in a folder that this process may not read; null if there is none.</summary>
    public static Task<string?> FindUnreadableAsync(ModelContent content, ReplicaFolder folder) => Task.Run(
        () => folder.Disk.RunOr(null, () => folder.Files.All.Where(file => file.Pieces > 0)
            .Select(file => Path.Combine(folder.SaveFolder, content.Metainfo.Name, file.Path))
            .FirstOrDefault(DiskFiles.IsReadDenied)));

    private void AddUnavailable(UnavailableFolder folder) => table.Unavailable[folder.Key.Model] =
        table.Unavailable.GetValueOrDefault(folder.Key.Model, []).Add(folder);

    private async Task<LoadedReplicaFolder?> TryOpenAsync(ModelContent content, LocalModelFolder local)
    {
        var (key, donation) = (local.Key, local.Donation!.Value);
        if (ledger.GetStatus(donation) is not { State: not DonationState.Away } status
            || ledger.Rollbacks.Compare(status) != FolderVersionComparison.InStep
            || TryOpen(content, key, status) is not { } folder)
        {
            AddUnavailable(new UnavailableFolder(key, donation, UnreadablePath: null));
            return null;
        }
        if (await FindUnreadableAsync(content, folder) is not { } path) return LoadSlices(local, folder, status);
        AddUnavailable(new UnavailableFolder(key, donation, path));
        LogDenied(content.Entry.Model, path);
        warnings.Set(new Diagnostic(
            DiagnosticKinds.FilesRefused, key.Folder,
            $"{content.Entry.Model} is not served from {status.Donation.Path}: the daemon may not read {path}",
            $"To serve it again, {DonationStructure.SuggestAccess(key.Folder, path)}"),
            key.Model);
        return null;
    }

    /// <summary>Reads the slices that a folder can serve; null if a pool lacks the files of all of them.</summary>
    private LoadedReplicaFolder? LoadSlices(LocalModelFolder local, ReplicaFolder folder, DonationStatus status)
    {
        var (key, missing) = (local.Key, folder.Missing?.Slices ?? SliceSet.Empty);
        var loaded = new LoadedReplicaFolder(
            folder, local.Verified.Except(missing), store.Trash.GetRestorable(key).Except(missing),
            SliceSet.Create(store.Scrubs.ListSuspect(key)).Except(missing));
        if (folder.Missing is null) return loaded;
        var (id, path) = (status.Donation.Id, status.Donation.Path);
        AddUnavailable(new UnavailableFolder(key, id, UnreadablePath: null, folder.Missing));
        const string Refetch = "If a disk is gone for good, fetch again what other nodes have";
        RemedyList mount =
            "Mount all of the pool's disks, for example with `sudo mount -a`" + ContainerEnvironment.OnHost;
        warnings.Set(new Diagnostic(
            DiagnosticKinds.FilesMissing, path,
            $"Files are missing from the pool at {path}, so their parts count as offline",
            mount.Or(DonationActions.TakeOver(status.Donation.QuotaBytes, path).Suggest(
                command => $"{Refetch} with {command}; `weightswarm verify` then lists the models that remain",
                Refetch))),
            isResolved: () => !table.UnavailableFolders.Any(each => each.Donation == id && each.Missing is not null));
        return loaded.Verified.IsEmpty && loaded.Trash.IsEmpty && loaded.Suspect.IsEmpty ? null : loaded;
    }

    private ReplicaFolder? TryOpen(ModelContent content, LocalModelKey key, DonationStatus status) =>
        status.Donation.Disk.RunOr(null, () =>
            // A missing folder is created when the model is loaded, which is impossible on a read-only disk.
            status.IsWritable || DiskFiles.FolderExists(key.Folder) ? folders.OpenFolder(content, key, status) : null);

    /// <summary>
    /// Assigns each slice to the folder that has it in the best state: verified, else in the trash, else suspect, else
    /// incomplete.
    /// </summary>
    private LocalReplica CreateReplica(ModelContent content, List<LoadedReplicaFolder> opened)
    {
        // Among equals, prefer a folder that can take more data: missing slices are fetched into the first.
        var available = (opened.Count == 1 ? [] : ledger.GetStatus())
            .ToDictionary(status => status.Donation.Id, s => s.AvailableBytes);
        opened = [.. opened.OrderByDescending(each => each.Folder.IsWritable)
            .ThenByDescending(each => available.GetValueOrDefault(each.Folder.Donation!.Value))];
        var homes = Enumerable.Range(0, content.Entry.Slices).Select(slice =>
            opened.Find(each => each.Verified.Contains(slice)) ?? opened.Find(each => each.Trash.Contains(slice))
            ?? opened.Find(each => each.Suspect.Contains(slice))
            ?? opened.Find(each => each.Folder.Partial.Contains(slice)) ?? opened[0]).ToArray();
        foreach (var each in opened)
        {
            var duplicates = SliceSet.Create(each.Verified.Slices.Concat(each.Trash.Slices).Concat(each.Suspect.Slices)
                .Where(slice => slice < homes.Length && homes[slice] != each));
            if (duplicates.IsEmpty) continue;
            store.Models.ForgetSlices(each.Folder.Key, duplicates);
            each.Folder.Scan.IsFlagged = true;
        }
        var slices = homes.Select(
            (home, slice) => LocalSlice.Restore(slice, home.Folder, home.Verified, home.Trash, home.Suspect));
        return new LocalReplica(content, [.. opened.Select(each => each.Folder)], [.. slices]);
    }

    [LoggerMessage(2089, LogLevel.Error, "{Model} is not served for now: {Path}: permission denied")]
    private partial void LogDenied(string model, string path);
}
