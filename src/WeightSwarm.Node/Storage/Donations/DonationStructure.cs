using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Storage.Donations;

internal enum DonationLayout
{
    /// <summary>Full-length sparse files, with holes for absent slices.</summary>
    Sparse,
    /// <summary>One file per slice, on a volume without sparse files or where holes cannot be punched.</summary>
    SliceFiles,
    /// <summary>
    /// One file per slice for fetched models, so that no file outgrows its disk of a pool. A finished download does not
    /// grow, and stays whole: splitting it would write all of it again.
    /// </summary>
    Pool,
    /// <summary>
    /// The files have their full length, but the volume does not support sparse files. Storing one slice of a model may
    /// therefore allocate disk space for an entire file.
    /// </summary>
    FullyAllocated,
}

/// <summary>The paths that the daemon uses in a donated folder. It owns nothing else there.</summary>
public static class DonationStructure
{
    internal const string TorrentFile = "model.torrent";

    /// <summary>Returns the folder in which a model is stored (its save folder): DONATION/models/MODEL-ID.</summary>
    public static string GetModelFolder(string donation, Hash256 model) =>
        Path.Combine(GetModelsFolder(donation), model.ToString());

    /// <summary>
    /// Suggests how to fix the permissions of a path in a model's folder; null outside donated folders. The fix covers
    /// all of <c>models/</c>, and nothing else in the donated folder.
    /// </summary>
    internal static string? SuggestAccess(string saveFolder, string path) =>
        Path.GetDirectoryName(saveFolder) is { } models
        && models == GetModelsFolder(Path.GetDirectoryName(models) ?? "")
            ? FileAccessCheck.SuggestFix(models, path) : null;

    /// <summary>
    /// Returns the folder for a model's recovery metadata. It is next to the data folder in
    /// <see cref="GetModelFolder"/>, so its name must differ from the torrent's.
    /// </summary>
    public static string GetMetadataFolder(string saveFolder, string torrentName) => Path.Combine(
        saveFolder, MetadataNames.First(name => !name.Equals(torrentName, StringComparison.OrdinalIgnoreCase)));

    /// <summary>
    /// Returns the temporary path in a model's folder for a file being moved into place. A file left there by a crash
    /// is deleted with the model.
    /// </summary>
    internal static string GetScratchPath(string saveFolder) => Path.Combine(saveFolder, ".scratch");

    internal static IReadOnlyList<string> MetadataNames { get; } = ["recovery", "recovery-metadata"];

    /// <summary>The start of the name of an attached commit's checksum list, in a metadata folder.</summary>
    internal const string CommitChecksumsPrefix = "SHA256SUMS-";

    /// <summary>Returns the folder that contains one subfolder per stored model.</summary>
    public static string GetModelsFolder(string donation) => Path.Combine(donation, "models");

    /// <summary>Returns the trash folder, where data that the node no longer keeps waits to be deleted.</summary>
    public static string GetTrashFolder(string donation) => Path.Combine(donation, "trash");

    /// <summary>Returns the folder where corrupt data is kept temporarily.</summary>
    public static string GetQuarantineFolder(string donation) => Path.Combine(donation, "quarantine");

    /// <summary>
    /// Returns the path of the recovery instructions, named so as not to clash with the user's files.
    /// </summary>
    public static string GetReadmePath(string donation) => Path.Combine(donation, "README-WeightSwarm.txt");

    /// <summary>Returns the path of the node's encrypted copy of its catalogue records.</summary>
    public static string GetCataloguePath(string donation) => Path.Combine(donation, ".weightswarm-catalogue");

    /// <summary>Returns the real path of the folder that is donated when none is named, outside a container.</summary>
    public static string GetDefaultPath(string stateFolder) => Path.Combine(DiskFiles.Resolve(stateFolder), "donation");

    internal static string[] ListDataFolders(string donation) =>
        [GetModelsFolder(donation), GetTrashFolder(donation), GetQuarantineFolder(donation)];

    internal static IEnumerable<(Hash256 Model, string Folder)> ListModels(string donation) =>
        ListModelFolders(GetModelsFolder(donation));

    /// <summary>Lists the subfolders that are named after a model id; none if the parent is missing.</summary>
    internal static IEnumerable<(Hash256 Model, string Folder)> ListModelFolders(string parent)
    {
        if (!DiskFiles.FolderExists(parent)) yield break;
        foreach (var folder in DiskFiles.ListFolders(parent))
            if (Hash256.TryParseHex(Path.GetFileName(folder), out var model))
                yield return (model, folder);
    }

    /// <summary>Whether a donated folder contains any model; also true if it cannot be read.</summary>
    internal static bool HasModels(string donation)
    {
        try
        {
            return Disk.Of(donation).Run(() => ListModels(donation).Any());
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            return true;
        }
    }

    /// <summary>Whether a folder was donated to any node, even if its marker file is damaged or lost.</summary>
    public static bool IsDonation(string folder) =>
        DiskFiles.FileExists(DonationMarkerFile.GetPath(folder)) || ListModels(folder).Any();

    /// <summary>Whether a folder, whatever its name, holds a stored model's recovery metadata.</summary>
    public static bool HasMetadata(string folder) =>
        MetadataNames.Any(name => DiskFiles.FileExists(Path.Combine(folder, name, TorrentFile)));

    /// <summary>Whether a file name is slice-NNNNN, as in <see cref="DonationLayout.SliceFiles"/>.</summary>
    public static bool IsSliceFile(string name) =>
        name.Split('-') is ["slice", { Length: 5 } number] && number.All(char.IsAsciiDigit);

    /// <summary>
    /// Returns the bytes allocated to everything that a daemon keeps in a donated folder, without using its records.
    /// </summary>
    public static long CountBytes(string donation, CancellationToken cancellation) =>
        new DonationUsageCounter(findRecorded: _ => null).Count(donation, cancellation);
}
