using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Storage.Replicas.InPlace;

/// <summary>
/// Lets the torrent engine seed the user's own files without copying them, through a symbolic link in the state folder
/// that has the torrent's name. Detects changed files by size, timestamp and inode number. Neither this class nor the
/// engine ever writes to the files.
/// </summary>
public static class InPlaceModelFiles
{
    /// <summary>Returns the BitTorrent save path for a model that is served from the user's own files.</summary>
    internal static string GetSaveFolder(StateFolder state, Hash256 model) =>
        Path.Combine(state.FolderPath, "in-place", model.ToString());

    /// <summary>
    /// Returns the save path to use when some files have changed. It has links to only the unchanged ones.
    /// </summary>
    internal static string GetUnchangedFolder(StateFolder state, Hash256 model) =>
        Path.Combine(GetSaveFolder(state, model), "unchanged");

    /// <summary>Creates or corrects the symbolic link to the user's folder in the BitTorrent save path.</summary>
    internal static void Link(Metainfo metainfo, string ownerFolder, string saveFolder)
    {
        DiskFiles.CreateFolder(saveFolder);
        var link = Path.Combine(saveFolder, metainfo.Name);
        if (DiskFiles.ReadLink(link) is { } target)
        {
            if (target == ownerFolder) return;
            ScratchFiles.Delete(link);
        }
        DiskFiles.CreateSymbolicLink(link, ownerFolder);
    }

    /// <summary>Deletes the links to the user's files, never their targets.</summary>
    internal static void Unlink(string saveFolder) => ScratchFiles.DeleteFolder(saveFolder);

    /// <summary>
    /// Creates a folder of links to the unchanged files. If the engine then creates a missing file or truncates an
    /// oversized one, it does so in this folder and never in the user's.
    /// </summary>
    internal static void LinkUnchanged(
        Metainfo metainfo, string ownerFolder, string saveFolder, IReadOnlySet<string> unchanged)
    {
        Unlink(saveFolder);
        foreach (var file in metainfo.Files.Where(file => file.Bytes > 0 && unchanged.Contains(file.Path)))
        {
            var link = Path.Combine(saveFolder, metainfo.Name, file.Path);
            DiskFiles.CreateFolder(Path.GetDirectoryName(link)!);
            DiskFiles.CreateSymbolicLink(link, Path.Combine(ownerFolder, file.Path));
        }
    }

    /// <summary>Returns the current size, timestamp and inode number of each model file that exists.</summary>
    internal static ImmutableArray<UserFileFingerprint> ReadStamps(Manifest manifest, string folder) =>
    [
        .. manifest.Files.Select(f => (f.Path, Stamp: DiskFiles.ReadStamp(Path.Combine(folder, f.Path))))
            .Where(f => f.Stamp is { Kind: FileKind.File })
            .Select(f => UserFileFingerprint.FromStamp(f.Path, f.Stamp!.Value)),
    ];

    /// <summary>Returns the user's folder that a BitTorrent save path links to; null if it has no link.</summary>
    internal static string? FindOwnerFolder(string saveFolder) =>
        DiskFiles.ListEntries(saveFolder).Select(DiskFiles.ReadLink)
            .FirstOrDefault(target => target is not null);

    /// <summary>Returns the disk that a user's files are on, without accessing it.</summary>
    public static Disk GetDisk(string folder, ImmutableArray<UserFileFingerprint> files) =>
        Disk.Of(ModelSymlinkFolders.FindTargetFolder(folder, files.Select(file => file.Path)) ?? folder);

    /// <summary>
    /// Returns the files whose size, timestamp or inode number differs from the recorded one; all of them if their disk
    /// hangs.
    /// </summary>
    internal static ImmutableArray<FileChange> FindChanges(string folder, ImmutableArray<UserFileFingerprint> files)
    {
        var disk = GetDisk(folder, files);
        return disk.RunOr<ImmutableArray<FileChange>?>(
                null, () => [.. files.Select(file => DetectChange(folder, file)).OfType<FileChange>()])
            ?? [.. files.Select(file => new FileChange(file.Path, $"{disk} is not responding") { IsHung = true })];
    }

    /// <summary>
    /// Returns a file's new metadata if its contents have probably survived the change; otherwise null. That is assumed
    /// in two cases: only the inode number differs, or the size is the same and the file is named after its hash.
    /// Programs may touch or download such a file again, but never edit it.
    /// </summary>
    internal static UserFileFingerprint? FindRenewedStamp(string folder, UserFileFingerprint file)
    {
        var path = Path.Combine(folder, file.Path);
        if (DiskFiles.ReadStamp(path) is not { Kind: FileKind.File } now) return null;
        var stamp = UserFileFingerprint.FromStamp(file.Path, now);
        if (stamp == file) return null;
        var onlyInodeDiffers = stamp == file with { Inode = stamp.Inode };
        if (onlyInodeDiffers) return stamp;
        return stamp.Bytes == file.Bytes && IsNamedByHash(path) ? stamp : null;
    }

    private static bool IsNamedByHash(string path) =>
        Path.GetFileName(DiskFiles.FollowLinks(path)) is { } name
            && Hash256.TryParseHex(name[(name.LastIndexOfAny(['-', ':']) + 1)..], out _);

    private static FileChange? DetectChange(string folder, UserFileFingerprint file)
    {
        var path = Path.Combine(folder, file.Path);
        if (DiskFiles.IsReadDenied(path))
            return new FileChange(file.Path, $"{path} cannot be read: permission denied") { IsDenied = true };
        if (DiskFiles.ReadStamp(path) is not { } now)
        {
            var place = DiskFiles.ReadLink(path) is ['/', ..] target ? target : path;
            // A blob is named after its hash.
            var name = Path.GetFileName(place) == Path.GetFileName(path) ? "" : $"{file.Path} at ";
            return new FileChange(file.Path, $"{name}{place} is gone");
        }
        if (now.Bytes != file.Bytes)
            return new FileChange(file.Path, $"{path} is {now.Bytes} bytes, but was {file.Bytes}");
        var hasOtherStamp = now.ModifiedNs != file.ModifiedNs || now.Inode != file.Inode;
        // A recreated empty file counts as unchanged.
        return now.Bytes > 0 && hasOtherStamp
            ? new FileChange(file.Path, $"{path} was changed or replaced")
            {
                SameSizeStamp = UserFileFingerprint.FromStamp(file.Path, now),
            }
            : null;
    }
}

/// <summary>
/// A file that has changed since it was hashed. The path is relative to the user's folder; the reason includes the
/// full path.
/// </summary>
internal sealed record FileChange(string Path, string Reason)
{
    /// <summary>
    /// The file's current metadata if its size is unchanged, in which case its contents may be intact; otherwise null.
    /// </summary>
    public UserFileFingerprint? SameSizeStamp { get; init; }

    /// <summary>Whether the file is merely unreadable for lack of permission.</summary>
    public bool IsDenied { get; init; }

    /// <summary>Whether the file's disk is not responding, so that nothing is known about the file.</summary>
    public bool IsHung { get; init; }
}
