using Microsoft.Win32.SafeHandles;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.State.Settings;

/// <summary>A validated change to the configuration file. Other changes wait until it is disposed of.</summary>
public sealed class ConfigFileEdit : IDisposable
{
    private const int ExclusiveLock = 2; // LOCK_EX
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly SafeFileHandle _folder;
    private readonly string _path;
    private string? _before;
    private string _after = "";

    private ConfigFileEdit(string path, Setting setting)
    {
        (_path, Setting) = (SymlinkPathResolver.Resolve(path), setting);
        var folder = Path.GetDirectoryName(_path)!;
        UnixUserImpersonation.Run(
            FileOwner.FindWriter(SymlinkPathResolver.FindNearestExisting(folder)),
            () => Directory.CreateDirectory(folder));
        _folder = LinuxFileSyscalls.Open(folder, 0, out _) ?? throw LinuxFileSyscalls.CreateLastError(folder);
        // The file itself cannot carry the lock, because it is replaced.
        _ = LinuxFileSyscalls.Lock(_folder, ExclusiveLock);
    }

    /// <summary>The setting that changes.</summary>
    public Setting Setting { get; }

    /// <summary>Whether the new text differs from the file's.</summary>
    public bool IsChange => _after != (_before ?? "");

    /// <summary>Whether the new value is a secret, so that other users lose their access to the file.</summary>
    public bool ClosesFile { get; private set; }

    /// <summary>Checks a change, which maps the values in the file to the new ones. None remove the setting.</summary>
    /// <remarks>If the file does not have the setting, the change starts from the shared file's values.</remarks>
    /// <exception cref="CommandException">The file is not writable, or would have errors and no fewer than
    /// now.</exception>
    public static ConfigFileEdit Prepare(
        string path, string sharedFile, Setting setting, Func<IReadOnlyList<string>, IEnumerable<string>> change)
    {
        if (path.Length == 0)
            throw new CommandException(
                ErrorCode.Configuration, "there is no configuration file: name one with --config");
        if (FileOwner.CurrentUserId == 0 && SymlinkPathResolver.ListParents(path).Prepend(path)
            .Any(at => FileMetadata.Read(at) is { Kind: FileKind.Link } && FileOwner.GetUserId(at) != 0))
            throw new CommandException(
                ErrorCode.NotWritable,
                $"{path} leads through another user's symbolic link: run the command as that user");
        var edit = new ConfigFileEdit(path, setting);
        try
        {
            edit.Draft(sharedFile, change);
            return edit;
        }
        catch
        {
            edit.Dispose();
            throw;
        }
    }

    /// <summary>Replaces the file atomically, keeping its owner, group, mode and ACL.</summary>
    /// <exception cref="CommandException">The file cannot be replaced.</exception>
    public void Commit() => Write(_after, mode => ClosesFile ? mode & ~UnixFileMode.OtherRead : mode);

    /// <summary>Reverses <see cref="Commit"/>.</summary>
    public void Undo()
    {
        if (_before is null) File.Delete(_path);
        else Write(_before, mode => ClosesFile ? mode | UnixFileMode.OtherRead : mode);
    }

    /// <inheritdoc/>
    public void Dispose() => _folder.Dispose();

    private void Draft(string sharedFile, Func<IReadOnlyList<string>, IEnumerable<string>> change)
    {
        if (FileAccessCheck.IsWriteDenied(_path) || FileAccessCheck.IsWriteDenied(Path.GetDirectoryName(_path)!))
        {
            var remedy = ContainerEnvironment.IsCurrent ? "edit it on the host" : "run the same command with sudo";
            throw new CommandException(ErrorCode.NotWritable, $"this user may not change {_path}: {remedy}");
        }
        var file = ConfigFile.Read(_path, isRequired: false);
        Reject(file.Errors.Select(error => $"{error}"));
        var bytes = file.Exists ? BoundedFileReader.TryRead(_path, int.MaxValue) : [];
        var text = TextDecoder.Decode(bytes ?? []);
        // Writing the text back would lose the characters that could not be decoded.
        if (bytes is null || text.Contains('\uFFFD')) Reject([$"{_path} is not a UTF-8 text file: save it as UTF-8"]);
        // A daemon must not make root copy from a file that it could not read itself.
        var inherited = UnixUserImpersonation.Run(
            FileOwner.FindWriter(Path.GetDirectoryName(_path)!),
            () => ConfigFile.Read(sharedFile, isRequired: false).Find(Setting));
        var values = change(file.Find(Setting) ?? inherited ?? []).ToList();
        Reject(values.Where(value => Setting.Kind.Read(value) is null)
            .Select(value => $"{Setting.Name}: {Setting.Kind.FormatError(value)}"));
        var isRemoved = values.Count == 0 && inherited is null;
        var draft = TomlEditor.Apply(text, Setting, isRemoved ? null : values);
        var settings = new NodeSettings(DaemonConfigSources.Empty with { File = _path }, draft);
        // A file with several errors can be repaired one setting at a time.
        if (settings.Errors.Count >= NodeSettings.Read(settings.Input).Errors.Count)
            Reject(settings.Errors.Select(error => $"{error}"));
        (_before, _after) = (file.Exists ? text : null, draft);
        ClosesFile = IsChange && settings.GetValue(Setting).IsSecret && SecretFiles.IsOpen(_path);
    }

    private static void Reject(IEnumerable<string> problems)
    {
        if (problems.FirstOrDefault() is { } problem)
            throw new CommandException(ErrorCode.Configuration, $"nothing was changed: {problem}");
    }

    private void Write(string text, Func<UnixFileMode, UnixFileMode> changeMode)
    {
        if (!IsChange) return;
        var writer = FileOwner.FindWriter(Path.GetDirectoryName(_path)!);
        var (user, group, mode) =
            Posix.Statx(_path) is { } old ? (old.User, old.Group, (UnixFileMode)(old.Mode & 0xFFF))
            : _path == DaemonConfigSources.SystemFile && UnixUser.Find(StateFolder.SystemUser) is { } service
                ? (writer.Id, service.Groups[0], OwnerOnly | UnixFileMode.GroupRead)
            : (writer.Id, FileOwner.SameGroup, OwnerOnly);
        var acl = PosixAcl.ReadEntries(_path);
        try
        {
            AtomicFile.Write(_path, Encoding.UTF8.GetBytes(text), OwnerOnly, replace: true, file =>
            {
                // The ACL includes the mode, and must not open the file to others even briefly.
                var closed = acl.ConvertAll(entry => entry.Tag == PosixAcl.Other ? entry with { Rights = 0 } : entry);
                if (LinuxFileSyscalls.ChangeOwner(file, user, group) != 0
                    || (acl.Count > 0 && !PosixAcl.TryWriteEntries(LinuxFileSyscalls.GetProcPath(file), closed)))
                    throw new CommandException(ErrorCode.NotWritable, $"the owner of {_path} cannot be kept: use sudo");
                SecretFiles.TrySetMode(LinuxFileSyscalls.GetProcPath(file), changeMode(mode));
            });
        }
        catch (IOException e)
        {
            throw new CommandException(
                ErrorCode.NotWritable,
                $"{_path} cannot be replaced ({e.Message}): check the free space, and if the file is mounted into a " +
                "container, mount its folder instead");
        }
    }
}
