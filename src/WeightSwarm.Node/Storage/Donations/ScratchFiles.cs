namespace WeightSwarm.Node.Storage.Donations;

/// <summary>
/// Deletes, truncates and moves files that are not stored weights: unpublished downloads, links, markers and job files.
/// Every method throws <see cref="IOException"/> for a path in a stored model's folder, which only the erasure gate may
/// remove data from.
/// </summary>
internal static class ScratchFiles
{
    public static void Delete(string path) => File.Delete(Check(path));

    /// <summary>Deletes a folder and its contents, if it exists. Symbolic links are not followed.</summary>
    public static void DeleteFolder(string path)
    {
        if (!Directory.Exists(path)) return;
        if (IsDonation(path) || IsModelsFolder(path)) throw CreateError(path);
        Directory.Delete(Check(path), recursive: true);
    }

    /// <summary>Creates a file, or empties an existing one.</summary>
    public static FileStream Create(string path) => File.Create(Check(path));

    public static void SetLength(FileStream file, long bytes)
    {
        Check(file.Name);
        file.SetLength(bytes);
    }

    /// <summary>Renames a file or folder. The target must not exist, and may be in a stored model's folder.</summary>
    public static void Move(string from, string to)
    {
        if (Directory.Exists(Check(from))) Directory.Move(from, to);
        else File.Move(from, to);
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

    private static bool IsDonation(string path) => File.Exists(DonationMarkerFile.GetPath(path));

    private static IOException CreateError(string path) =>
        new($"'{path}' belongs to a stored model, so it is kept; `weightswarm unshare` removes a model");
}
