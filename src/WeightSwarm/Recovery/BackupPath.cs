namespace WeightSwarm.Cli.Recovery;

/// <summary>Interprets the path that a user gives for a backup.</summary>
internal static class BackupPath
{
    public const string DefaultName = "weightswarm-backup.key";

    /// <summary>Returns the absolute path of the file; for a folder, that of <see cref="DefaultName"/> in it.</summary>
    /// <exception cref="CliException">The path is empty, or its folder does not exist.</exception>
    public static string Resolve(string path)
    {
        if (path.Length == 0) throw CliException.Usage("FILE is empty: specify the path of the backup");
        path = Path.GetFullPath(Directory.Exists(path) ? Path.Combine(path, DefaultName) : path);
        if (Path.GetDirectoryName(path) is var folder && !Directory.Exists(folder))
            throw CliException.Usage($"the folder {folder} does not exist: check that its disk is mounted");
        return path;
    }
}
