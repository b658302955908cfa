using Google.Protobuf;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Lifecycle.Backups;

/// <summary>Copies the state folder's settings that are not in the database to and from a backup.</summary>
internal static class BackedUpFiles
{
    private const string InPlace = "in-place", Adopted = "adopted";

    // `adopt` can fetch these files again, and a backup that is too large cannot be read.
    private const long MaxAdoptedBytes = 32 << 20;

    private const UnixFileMode Mode0600 = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Those of the <see cref="Names"/> that do not describe local models.</summary>
    public static ImmutableArray<string> Settings { get; } =
        ["web.key", "dashboard-password.hash", "metrics-token.hash", "follow", SupersededLimits.FileName];

    /// <summary>The files and folders, relative to the state folder.</summary>
    public static ImmutableArray<string> Names { get; } = [.. Settings, "jobs/followed", "ollama", Adopted, InPlace];

    public static void Collect(string stateFolder, V1.NodeBackup backup)
    {
        foreach (var name in Names) Collect(stateFolder, name, backup);
        // A founder's key that waits until the node has caught up must wait after a restore too.
        foreach (var path in Directory.GetFiles(stateFolder, "imported-*.key"))
            Collect(stateFolder, Path.GetFileName(path), backup);
    }

    /// <exception cref="IOException">A path leaves the state folder, or a write failed.</exception>
    public static void Install(string stateFolder, V1.NodeBackup backup)
    {
        foreach (var (name, bytes) in backup.Files)
            AtomicFile.Write(Prepare(stateFolder, name), bytes.Span, Mode0600, replace: true);
        foreach (var (name, target) in backup.Links) File.CreateSymbolicLink(Prepare(stateFolder, name), target);
    }

    /// <inheritdoc cref="Install"/>
    public static void InstallSettings(string stateFolder, V1.NodeBackup backup)
    {
        foreach (var (name, bytes) in backup.Files.Where(file => Settings.Contains(file.Key.Split('/')[0])))
            AtomicFile.Write(Prepare(stateFolder, name), bytes.Span, Mode0600, replace: true);
    }

    private static void Collect(string stateFolder, string name, V1.NodeBackup backup)
    {
        var path = Path.Combine(stateFolder, name);
        try
        {
            switch (FileMetadata.Read(path)?.Kind)
            {
                case FileKind.Link:
                    backup.Links[name] = new FileInfo(path).LinkTarget ?? throw new FileNotFoundException();
                    break;
                case FileKind.Folder:
                    foreach (var child in Directory.GetFileSystemEntries(path))
                        Collect(stateFolder, Path.GetRelativePath(stateFolder, child), backup);
                    break;
                case FileKind.File when name.StartsWith(Adopted, StringComparison.Ordinal) && !Fits(path, backup):
                    break;
                // Among the links to the owner's files, the engine may create placeholders as large as weights.
                case FileKind.File when !name.StartsWith(InPlace, StringComparison.Ordinal)
                    && !name.EndsWith(AtomicFile.TemporarySuffix, StringComparison.Ordinal):
                    backup.Files[name] = ByteString.CopyFrom(File.ReadAllBytes(path));
                    break;
            }
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            // The running daemon has just removed it.
        }
    }

    private static bool Fits(string path, V1.NodeBackup backup) => new FileInfo(path).Length is var bytes
        && (bytes == 0 || bytes + backup.Files.Values.Sum(file => (long)file.Length) <= MaxAdoptedBytes);

    private static string Prepare(string stateFolder, string name)
    {
        var root = SymlinkPathResolver.Resolve(stateFolder);
        var path = Path.GetFullPath(Path.Combine(root, name));
        var folder = Path.GetDirectoryName(path)!;
        if (!Paths.IsWithin(SymlinkPathResolver.Resolve(folder), root))
            throw new IOException($"the backup names '{name}', which is outside the state folder");
        Directory.CreateDirectory(folder);
        return path;
    }
}
