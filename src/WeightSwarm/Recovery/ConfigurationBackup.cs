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

    private DaemonConfigSources Sources =>
        DaemonConfigSources.Resolve(null, session.DaemonFolder, session.Terminal.Environment);

    /// <summary>Adds the files to a backup. <paramref name="running"/> is null if the daemon is stopped.</summary>
    public void Collect(NodeBackup backup, SettingsReply? running)
    {
        // A daemon must not make root copy a file that it could not read itself.
        backup.Configuration = UnixUserImpersonation.Run(
            UnixUser.Find(FileOwner.FindWriter(session.DaemonFolder).Id),
            () => ReadMerged(running?.File ?? Sources.File, running?.SharedFile ?? Sources.SharedFile));
        if (IsService) backup.Environment = Read(EnvironmentFile);
    }

    /// <summary>
    /// Writes the backup's files. A different file that is there already is renamed. If the backup lacks a file, the
    /// present one is kept unless <paramref name="clearsOthers"/> is set.
    /// </summary>
    public void Install(NodeBackup backup, bool clearsOthers)
    {
        Install(Sources.File, backup.Configuration, clearsOthers);
        if (IsService) Install(EnvironmentFile, backup.Environment, clearsOthers);
    }

    private ByteString ReadMerged(string file, string sharedFile)
    {
        var (own, shared) = (Read(file), sharedFile.Length == 0 ? ByteString.Empty : Read(sharedFile));
        if (own.IsEmpty || shared.IsEmpty) return own.IsEmpty ? shared : own;
        var merged = ConfigFileMerger.Merge(TextDecoder.Decode([.. own]), TextDecoder.Decode([.. shared]));
        if (merged is not null) return ByteString.CopyFromUtf8(merged);
        warn($"the backup lacks {sharedFile}, because the configuration has errors: see `weightswarm config check`");
        return own;
    }

    private ByteString Read(string path)
    {
        if (BoundedFileReader.TryRead(path, MaxBytes) is { } bytes) return ByteString.CopyFrom(bytes);
        if (FileChangeStamp.Read(path) is { Kind: FileKind.File })
            warn($"the backup lacks {path}, which cannot be read");
        return ByteString.Empty;
    }

    private void Install(string path, ByteString content, bool clearsOthers)
    {
        if (content.IsEmpty && !(clearsOthers && HasSettings(path))) return;
        if (BoundedFileReader.HasContent(path, content.Span)) return;
        try
        {
            var folder = Path.GetDirectoryName(path)!;
            if (FileChangeStamp.Read(path) is { Kind: not FileKind.File }) throw new IOException("it is not a file");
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

    private static bool HasSettings(string path) =>
        BoundedFileReader.ReadLines(path, MaxBytes).Any(line => line is not ([] or ['#' or '[', ..]));

    private bool Replace(string path, ByteString content)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        if (HasSettings(path))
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
