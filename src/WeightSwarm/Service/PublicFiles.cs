namespace WeightSwarm.Cli.Service;

/// <summary>
/// Writes world-readable files and executables regardless of the umask. With umask 077, the service's user could not
/// even start the program.
/// </summary>
internal static class PublicFiles
{
    private const UnixFileMode Mode0644 =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    private const UnixFileMode MayRun =
        UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    /// <summary>Creates a folder and any missing parents. Existing folders are unchanged.</summary>
    public static void MakeFolder(string path)
    {
        if (Directory.Exists(path)) return;
        if (Path.GetDirectoryName(path) is { } above) MakeFolder(above);
        Directory.CreateDirectory(path);
        File.SetUnixFileMode(path, Mode0644 | MayRun);
    }

    /// <summary>Writes or replaces a text file at an absolute path, creating its folder if necessary.</summary>
    public static void Write(string path, string text, bool isProgram = false)
    {
        MakeFolder(Path.GetDirectoryName(path)!);
        var fresh = path + ".new";
        File.WriteAllText(fresh, text);
        File.SetUnixFileMode(fresh, isProgram ? Mode0644 | MayRun : Mode0644);
        File.Move(fresh, path, overwrite: true);
    }

    /// <summary>Copies a folder recursively, following links.</summary>
    /// <param name="from">Absolute source path.</param>
    /// <param name="to">Absolute target path, which must not exist yet.</param>
    public static void CopyFolder(string from, string to)
    {
        MakeFolder(to);
        foreach (var file in Directory.EnumerateFiles(from))
        {
            var copy = Path.Combine(to, Path.GetFileName(file));
            File.Copy(file, copy);
            File.SetUnixFileMode(copy, (File.GetUnixFileMode(file) & MayRun) == 0 ? Mode0644 : Mode0644 | MayRun);
        }
        foreach (var folder in Directory.EnumerateDirectories(from))
            CopyFolder(folder, Path.Combine(to, Path.GetFileName(folder)));
    }
}
