using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Import.Anywhere.Transfer;

/// <summary>
/// The unfinished files of a commit. A version of a file is identified by its size and Merkle root, which do not depend
/// on a torrent's name or piece length. Honest torrents therefore share one version, and a false one gets its own.
/// </summary>
/// <remarks>
/// A version is stored as <c>versions/PATH-HASH/ROOT-SIZE/data</c>. An engine needs the torrent's own paths, and FAT
/// has no links, so the files of the latest transfer are moved to <c>active/TORRENT/PATH</c>. They are listed in
/// <c>index</c> first, which lets the next transfer move them back however this one has ended.
/// </remarks>
public static class StagedFiles
{
    /// <summary>The most versions that are kept of one path, besides the active one.</summary>
    internal const int MaxInactiveVersions = 2;

    private const UnixFileMode Mode0644 =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    /// <summary>Deletes every staged version of these paths of the commit. No transfer may be fetching them.</summary>
    public static void Discard(string stagingFolder, IEnumerable<string> paths)
    {
        var roots = ListFolders(GetSaveFolder(stagingFolder));
        foreach (var path in paths)
        {
            ScratchFiles.DeleteFolder(GetVersionsFolder(stagingFolder, path));
            foreach (var active in roots.Select(root => Path.Combine(root, path)).Where(DiskFiles.FileExists))
                ScratchFiles.Delete(active);
        }
    }

    /// <summary>Returns the disk space that unfinished files and their saved progress occupy.</summary>
    public static long GetAllocatedBytes(string stagingFolder) =>
        ListFolders(GetFolder(stagingFolder)).Sum(SumAllocatedBytes);

    /// <summary>Takes over a partial file from an earlier version, unless it is absent or already staged.</summary>
    /// <param name="stagingFolder">The commit's staging folder.</param>
    /// <param name="file">The file as the torrent that wrote it lists it.</param>
    /// <param name="path">The partial file, on the same volume.</param>
    public static void Adopt(string stagingFolder, ManifestFile file, string path) =>
        MoveIfPresent(path, GetDataPath(stagingFolder, file.Path, FormatVersion(file)));

    /// <summary>Deletes the versions that contradict these files. Returns whether there were any.</summary>
    internal static bool DiscardOtherVersions(string stagingFolder, IEnumerable<ManifestFile> files)
    {
        var others = files.SelectMany(file => ListOtherVersions(stagingFolder, file)).ToList();
        foreach (var folder in others) ScratchFiles.DeleteFolder(folder);
        return others.Exists(folder => !DiskFiles.FolderExists(folder));
    }

    internal static string GetSaveFolder(string stagingFolder) => Path.Combine(GetFolder(stagingFolder), "active");

    /// <summary>Moves the staged versions of a torrent's files to where its engine expects them.</summary>
    internal static List<StagedFile> Activate(
        string stagingFolder, Metainfo metainfo, IReadOnlyList<ManifestFile> files)
    {
        Deactivate(stagingFolder);
        var root = Path.Combine(GetSaveFolder(stagingFolder), metainfo.Name);
        DiskFiles.CreateFolder(GetSaveFolder(stagingFolder));
        DiskFiles.WriteAtomically(
            GetIndexPath(stagingFolder),
            Encoding.UTF8.GetBytes(string.Join('\n', files.Select(file => $"{FormatVersion(file)}\t{file.Path}"))),
            Mode0644, replace: true);

        var entries = metainfo.Files.ToDictionary(entry => entry.Path);
        var staged = new List<StagedFile>();
        foreach (var file in files)
        {
            var data = GetDataPath(stagingFolder, file.Path, FormatVersion(file));
            MoveIfPresent(data, Path.Combine(root, file.Path));
            DeleteSurplusVersions(stagingFolder, file);
            staged.Add(new StagedFile(file, metainfo, entries[file.Path], root, Path.GetDirectoryName(data)!));
        }
        return staged;
    }

    /// <summary>Durably writes a file that needs no engine. Returns the folder below which it has its path.</summary>
    internal static string WriteWhole(string stagingFolder, ManifestFile file, byte[] bytes)
    {
        var root = Path.Combine(GetFolder(stagingFolder), "whole");
        var path = Path.Combine(root, file.Path);
        ScratchFiles.DeleteFolder(root);
        DiskFiles.CreateFolder(Path.GetDirectoryName(path)!);
        DiskFiles.Use(path, FileMode.CreateNew, FileAccess.Write, handle => RandomAccess.Write(handle, bytes, 0));
        DiskFiles.FlushFile(path);
        return root;
    }

    private static void Deactivate(string stagingFolder)
    {
        if (ListFolders(GetSaveFolder(stagingFolder)) is [var root])
            foreach (var (version, path) in ReadIndex(stagingFolder))
                MoveIfPresent(Path.Combine(root, path), GetDataPath(stagingFolder, path, version));
        ScratchFiles.DeleteFolder(GetSaveFolder(stagingFolder));
    }

    private static IEnumerable<(string Version, string Path)> ReadIndex(string stagingFolder)
    {
        var bytes = DiskFiles.TryRead(GetIndexPath(stagingFolder), Metainfo.MaxBytes) ?? [];
        foreach (var line in Encoding.UTF8.GetString(bytes).Split('\n'))
            if (line.Split('\t') is [var version, var path]
                && ModelPath.ValidateSegment(version) is null && ModelPath.Validate(path) is null)
                yield return (version, path);
    }

    // Liars can invent any number of versions. To displace an honest one, each must send more than its holder did.
    private static void DeleteSurplusVersions(string stagingFolder, ManifestFile active)
    {
        var others = ListOtherVersions(stagingFolder, active).OrderByDescending(SumAllocatedBytes);
        foreach (var folder in others.Skip(MaxInactiveVersions)) ScratchFiles.DeleteFolder(folder);
    }

    private static IEnumerable<string> ListOtherVersions(string stagingFolder, ManifestFile file) =>
        ListFolders(GetVersionsFolder(stagingFolder, file.Path))
            .Where(folder => Path.GetFileName(folder) != FormatVersion(file));

    private static void MoveIfPresent(string from, string to)
    {
        if (!DiskFiles.FileExists(from) || DiskFiles.ReadLink(from) is not null || DiskFiles.Exists(to)) return;
        DiskFiles.CreateFolder(Path.GetDirectoryName(to)!);
        ScratchFiles.Move(from, to);
    }

    private static long SumAllocatedBytes(string folder) =>
        DiskFiles.ListFiles(folder, "*", SearchOption.AllDirectories)
            .Sum(file => DiskFiles.ReadMetadata(file)?.AllocatedBytes ?? 0);

    private static string[] ListFolders(string folder) =>
        DiskFiles.FolderExists(folder) ? DiskFiles.ListFolders(folder) : [];

    private static string FormatVersion(ManifestFile file) => $"{file.PiecesRoot}-{file.Bytes}";

    private static string GetFolder(string stagingFolder) => Path.Combine(stagingFolder, "partial");

    private static string GetIndexPath(string stagingFolder) => Path.Combine(GetFolder(stagingFolder), "index");

    private static string GetVersionsFolder(string stagingFolder, string path) =>
        Path.Combine(GetFolder(stagingFolder), "versions", $"{Hash256.Compute(Encoding.UTF8.GetBytes(path))}");

    private static string GetDataPath(string stagingFolder, string path, string version) =>
        Path.Combine(GetVersionsFolder(stagingFolder, path), version, "data");
}
