using WeightSwarm.Core.Content.Models;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>
/// Deletes, truncates and moves files that are not stored weights: unpublished downloads, links, markers and job files.
/// Every public method throws <see cref="IOException"/> for a path in a stored model's folder, which only the erasure
/// gate may remove weights from.
/// </summary>
public static class ScratchFiles
{
    /// <summary>Deletes a file or link, if it exists.</summary>
    public static void Delete(string path) => DiskFiles.DeleteFile(Check(path));

    /// <summary>Deletes an attached commit's file or checksum list from a recovery folder, and nothing else.</summary>
    internal static void DeleteCommitFile(string path)
    {
        var (name, folder) = (Path.GetFileName(path), Path.GetFileName(Path.GetDirectoryName(path)));
        var isCommitFile = CommitAttachment.IsFileName(name)
            || name.StartsWith(DonationStructure.CommitChecksumsPrefix, StringComparison.Ordinal);
        if (!isCommitFile || !DonationStructure.MetadataNames.Contains(folder)) throw CreateError(path);
        DiskFiles.DeleteFile(path);
    }

    /// <summary>Deletes a folder and its contents, if it exists. Symbolic links are not followed.</summary>
    public static void DeleteFolder(string path)
    {
        if (!DiskFiles.FolderExists(path)) return;
        if (IsDonation(path) || IsModelsFolder(path)) throw CreateError(path);
        DiskFiles.DeleteTree(Check(path));
    }

    /// <summary>Creates a file, or empties an existing one. Call it inside <see cref="Disk.Run{T}"/>.</summary>
    internal static FileStream Create(string path) =>
        DiskFiles.OpenStream(Check(path), FileMode.Create, FileAccess.Write);

    /// <summary>Creates a sparse file of a size in bytes. It must not exist.</summary>
    public static void CreateSparse(string path, long bytes) =>
        DiskFiles.Use(Check(path), FileMode.CreateNew, FileAccess.Write, file => RandomAccess.SetLength(file, bytes));

    /// <summary>Creates an empty file, unless the path exists.</summary>
    internal static void Touch(string path)
    {
        if (!DiskFiles.Exists(Check(path))) DiskFiles.CreateEmptyFile(path);
    }

    /// <summary>Truncates or extends an open file.</summary>
    internal static void SetLength(FileStream file, long bytes)
    {
        Check(file.Name);
        file.SetLength(bytes);
    }

    /// <summary>Renames a file or folder. The target must not exist, and may be in a stored model's folder.</summary>
    public static void Move(string from, string to)
    {
        if (DiskFiles.FolderExists(Check(from))) DiskFiles.Rename(from, to);
        else DiskFiles.MoveFile(from, to);
    }

    private static string Check(string path)
    {
        for (var at = Path.GetFullPath(path); Path.GetDirectoryName(at) is { } parent; at = parent)
            if (Hash256.TryParseHex(Path.GetFileName(at), out _) && IsModelsFolder(parent))
                throw CreateError(path);
        return path;
    }

    private static bool IsModelsFolder(string path) => Path.GetDirectoryName(path) is { } parent
        && path == DonationStructure.GetModelsFolder(parent) && IsDonation(parent);

    private static bool IsDonation(string path) => DiskFiles.FileExists(DonationMarkerFile.GetPath(path));

    private static IOException CreateError(string path) =>
        new($"'{path}' belongs to a stored model, so it is kept; `weightswarm unshare` removes a model");
}
