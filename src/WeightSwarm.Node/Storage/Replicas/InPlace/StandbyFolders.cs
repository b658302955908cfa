using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Storage.Replicas.InPlace;

/// <summary>
/// Keeps a model in another program's cache whole for as long as its weights exist. Such a program deletes a snapshot
/// that a later commit has replaced, and its user edits the configuration. A standby folder has links to the real
/// weight files and copies of the small ones, and is served from the first such change on.
/// </summary>
internal sealed partial class StandbyFolders(NodeStore store, StateFolder state, ILogger<StandbyFolders> log)
{
    /// <summary>Creates or completes the standby folder of unchanged files. A failure is only logged.</summary>
    public async Task PrepareAsync(ModelContent content, LocalModelFolder local)
    {
        var (model, folder) = local.Key;
        var isCache = ModelSymlinkFolders.IsLinkFolder(state, folder)
            || (folder.Split('/') is [.., "snapshots", var commit] && ModelName.IsCommit(commit));
        if (!isCache || folder == ModelSymlinkFolders.GetPath(state, model) || !local.Files.Any(IsWeights)) return;
        try
        {
            await InPlaceModelFiles.GetDisk(folder, local.Files).RunAsync(() => Fill(content, local), Disk.SlowSeconds);
        }
        catch (Exception e) when (e is CommandException || Disk.IsError(e))
        {
            LogNotPrepared(content.Entry.Model, e.Message);
        }
    }

    /// <summary>
    /// Records the standby folder in place of <paramref name="local"/> if that undoes some of the changes and adds
    /// none. Returns the new record, or null.
    /// </summary>
    public LocalModelFolder? TakeOver(ModelContent content, LocalModelFolder local, ImmutableArray<FileChange> changes)
    {
        var (key, standby) = (local.Key, GetPath(state, local.Key.Model));
        if (changes.IsEmpty || changes.Any(change => change.IsHung || change.IsDenied)) return null;
        if (!DiskFiles.FolderExists(standby)) return null;
        var hashes = content.Manifest.Files.ToDictionary(file => file.Path, file => file.Sha256);
        var intact = InPlaceModelFiles.GetDisk(key.Folder, local.Files).RunOr(
            [], () => local.Files.Select(FindIntact).OfType<UserFileFingerprint>().ToDictionary(file => file.Path),
            Disk.SlowSeconds);
        var unchanged = local.Files.Select(file => file.Path).Except(changes.Select(change => change.Path));
        if (!intact.Keys.ToHashSet().IsProperSupersetOf(unchanged)) return null;

        // After a crash at any step, the recorded files count as changed, and these steps are repeated.
        var folder = ModelSymlinkFolders.GetPath(state, key.Model);
        var files = ImmutableArray.CreateRange(local.Files, file => intact.GetValueOrDefault(file.Path, file));
        store.Models.SaveFiles(key, files);
        store.Models.Move(key, folder);
        ModelSymlinkFolders.Remove(state, key.Folder);
        ModelSymlinkFolders.Remove(state, folder);
        DiskFiles.CreateFolder(Path.GetDirectoryName(folder)!);
        ScratchFiles.Move(standby, folder);
        LogTakenOver(content.Entry.Model, changes[0].Reason);
        return local with { Key = key with { Folder = folder }, Files = files };

        UserFileFingerprint? FindIntact(UserFileFingerprint file)
        {
            var path = Path.Combine(standby, file.Path);
            if (DiskFiles.ReadStamp(path) is not { } stamp) return null;
            var found = UserFileFingerprint.FromStamp(file.Path, stamp);
            var isIntact = DiskFiles.ReadLink(path) is null
                ? DiskFiles.HasHash(path, file.Bytes, hashes[file.Path]) : found == file;
            return isIntact ? found : null;
        }
    }

    internal static bool IsWeights(UserFileFingerprint file) =>
        file.Bytes > 0 && WeightFiles.IsWeights(file.Path, file.Bytes);

    private static string GetPath(StateFolder state, Hash256 model) =>
        Path.Combine(InPlaceModelFiles.GetSaveFolder(state, model), "standby");

    private void Fill(ModelContent content, LocalModelFolder local)
    {
        var (model, folder) = local.Key;
        var standby = GetPath(state, model);
        var hashes = content.Manifest.Files.ToDictionary(file => file.Path, file => file.Sha256);
        var small = SelectSmall(local.Files);
        List<string> written = [];
        foreach (var file in local.Files.OrderBy(small.Contains))
        {
            var (source, path) = (Path.Combine(folder, file.Path), Path.Combine(standby, file.Path));
            var target = small.Contains(file) ? null : DiskFiles.Resolve(source);
            if (DiskFiles.ReadLink(path) == target && DiskFiles.ReadStamp(path)?.Bytes == file.Bytes) continue;
            DiskFiles.CreateFolder(Path.GetDirectoryName(path)!);
            ScratchFiles.Delete(path);
            if (target is not null) DiskFiles.CreateSymbolicLink(path, target);
            else if (DiskFiles.TryRead(source, file.Bytes) is { } bytes && Hash256.Compute(bytes) == hashes[file.Path])
            {
                ContentAddressedStore.RequireSpace(standby, file.Bytes, "copies of small files");
                using var copy = ScratchFiles.Create(path);
                copy.Write(bytes);
                written.Add(path);
            }
        }
        DiskFiles.FlushAll(written, [.. written.Select(path => Path.GetDirectoryName(path)!).Distinct()]);
    }

    /// <summary>Selects the smallest files that are not weights, within the limits of an attached commit.</summary>
    private static HashSet<UserFileFingerprint> SelectSmall(ImmutableArray<UserFileFingerprint> files)
    {
        long total = 0;
        return [.. files.Where(file => !IsWeights(file) && file.Bytes <= CommitAttachment.MaxFileBytes)
            .OrderBy(file => file.Bytes).Take(CommitAttachment.MaxFiles)
            .TakeWhile(file => (total += file.Bytes) <= CommitAttachment.MaxTotalBytes)];
    }

    [LoggerMessage(2025, LogLevel.Information,
        "{Model}: {Change}; the node now serves its own copies of the small files")]
    private partial void LogTakenOver(string model, string change);

    [LoggerMessage(2026, LogLevel.Warning, "{Model}: the node keeps no copies of the small files: {Problem}")]
    private partial void LogNotPrepared(string model, string problem);
}
