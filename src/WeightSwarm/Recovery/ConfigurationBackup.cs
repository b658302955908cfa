using Google.Protobuf;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Recovery;

/// <summary>Copies the configuration file, and the system service's environment file, to and from a backup.</summary>
internal sealed class ConfigurationBackup(CliSession session, Action<string> warn)
{
    private const string EnvironmentFile = "/etc/default/weightswarm";
    private const int MaxBytes = 1 << 20;
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private bool IsService => session.DaemonFolder == StateFolder.SystemPath;

    private string DefaultFile =>
        DaemonConfigSources.Resolve(null, session.DaemonFolder, session.Terminal.Environment).File;

    /// <summary>Adds the files to a backup. <paramref name="daemonsFile"/> is the running daemon's.</summary>
    public void Collect(NodeBackup backup, string? daemonsFile)
    {
        // A daemon must not make root copy a file that it could not read itself.
        var user = UnixUser.Find(FileOwner.FindWriter(session.DaemonFolder).Id);
        var file = daemonsFile ?? DefaultFile;
        backup.Configuration = CliSession.IsRoot ? UnixUserImpersonation.Run(user, () => Read(file)) : Read(file);
        if (IsService) backup.Environment = Read(EnvironmentFile);
    }

    /// <summary>Writes the backup's files. A different file that is there already is renamed.</summary>
    public void Install(NodeBackup backup)
    {
        Install(DefaultFile, backup.Configuration);
        if (IsService) Install(EnvironmentFile, backup.Environment);
    }

    private ByteString Read(string path)
    {
        if (BoundedFileReader.TryRead(path, MaxBytes) is { } bytes) return ByteString.CopyFrom(bytes);
        if (FileChangeStamp.Read(path) is { Kind: FileKind.File })
            warn($"the backup lacks {path}, which cannot be read");
        return ByteString.Empty;
    }

    private void Install(string path, ByteString content)
    {
        if (content.IsEmpty || BoundedFileReader.HasContent(path, content.Span)) return;
        try
        {
            var folder = Path.GetDirectoryName(path) ?? throw new IOException("HOME is not set");
            if (FileChangeStamp.Read(path) is { Kind: not FileKind.File }) throw new IOException("it is not a file");
            if (FindOtherReader(path) is { } other) throw new IOException($"the node in {other} uses it");
            var writer = FileOwner.FindWriter(SymlinkPathResolver.FindNearestExisting(folder));
            UnixUserImpersonation.Run(writer, () => Replace(path, content));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            var copy = Path.Combine(session.DaemonFolder, $"restored-{Path.GetFileName(path)}");
            UnixUserImpersonation.Run(FileOwner.FindWriter(session.DaemonFolder), () => Replace(copy, content));
            warn($"{path} cannot be written ({e.Message}), so its settings do not apply yet. They are in {copy}");
        }
    }

    /// <summary>Returns the user's default state folder if it has another node that reads a file; else null.</summary>
    private string? FindOtherReader(string path)
    {
        var environment = session.Terminal.Environment;
        if (string.IsNullOrEmpty(environment("HOME"))) return null;
        var folder = StateFolder.GetDefaultPath(isRoot: false, environment);
        var hasOtherNode = folder != session.DaemonFolder && File.Exists(Path.Combine(folder, "node.key"));
        return hasOtherNode && DaemonConfigSources.Resolve(null, folder, environment) is { IsExplicit: false } sources
            && sources.File == path ? folder : null;
    }

    private bool Replace(string path, ByteString content)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        var hasSettings = BoundedFileReader.ReadLines(path, MaxBytes).Any(line => line is not ([] or ['#' or '[', ..]));
        if (hasSettings)
        {
            var aside = $"{path}.replaced-{Guid.NewGuid():N}";
            File.Move(path, aside);
            warn($"{path} had other settings, which are now in {aside}");
        }
        var group = IsService ? UnixUser.Find(StateFolder.SystemUser)?.Groups[0] : null;
        AtomicFile.Write(path, content.Span, OwnerOnly, replace: true, file =>
        {
            if (group is { } id && LinuxFileSyscalls.ChangeOwner(file, FileOwner.GetUserId(file), id) == 0)
                File.SetUnixFileMode(file, OwnerOnly | UnixFileMode.GroupRead);
        });
        return true;
    }
}
