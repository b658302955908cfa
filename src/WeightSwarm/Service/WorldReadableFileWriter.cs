namespace WeightSwarm.Cli.Service;

/// <summary>
/// Writes world-readable files and executables regardless of the umask. With umask 077, the service's user could not
/// even start the program.
/// </summary>
internal static class WorldReadableFileWriter
{
    private const UnixFileMode Mode0644 =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    private const UnixFileMode ExecuteBits =
        UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    /// <summary>Creates a folder and any missing parents. Existing folders are unchanged.</summary>
    public static void CreateFolder(string path)
    {
        if (Directory.Exists(path)) return;
        if (Path.GetDirectoryName(path) is { } parent) CreateFolder(parent);
        Directory.CreateDirectory(path);
        File.SetUnixFileMode(path, Mode0644 | ExecuteBits);
    }

    /// <summary>Writes or replaces a text file at an absolute path, creating its folder if necessary.</summary>
    public static void Write(string path, string text, bool isExecutable = false)
    {
        CreateFolder(Path.GetDirectoryName(path)!);
        var temporary = path + ".new";
        File.WriteAllText(temporary, text);
        File.SetUnixFileMode(temporary, isExecutable ? Mode0644 | ExecuteBits : Mode0644);
        File.Move(temporary, path, overwrite: true);
    }

    /// <summary>
    /// Copies a folder recursively, following links. Both paths are absolute, and the target must not exist yet.
    /// </summary>
    public static void CopyFolder(string from, string to)
    {
        CopyFiles(Directory.EnumerateFiles(from), to);
        foreach (var folder in Directory.EnumerateDirectories(from))
            CopyFolder(folder, Path.Combine(to, Path.GetFileName(folder)));
    }

    /// <summary>Copies files into a new folder, following links. All paths are absolute.</summary>
    public static void CopyFiles(IEnumerable<string> files, string to)
    {
        CreateFolder(to);
        foreach (var file in files)
        {
            var copy = Path.Combine(to, Path.GetFileName(file));
            File.Copy(file, copy);
            File.SetUnixFileMode(
                copy, (File.GetUnixFileMode(file) & ExecuteBits) == 0 ? Mode0644 : Mode0644 | ExecuteBits);
        }
    }
}
