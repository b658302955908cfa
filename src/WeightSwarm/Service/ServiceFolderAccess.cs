using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Service;

/// <summary>
/// A folder that the service's user owns and will write to. <c>Line</c> is its directive in the systemd drop-in.
/// </summary>
internal sealed record FolderWriteGrant(string Path, bool Exists, string Line)
{
    /// <summary>The folder's volume if it is FAT or NTFS, which have no Unix file owners; otherwise null.</summary>
    public FatOrNtfsVolume? Volume { get; init; }

    /// <summary>The ACL entries that the service needs to reach the folder.</summary>
    public IReadOnlyList<ServiceAcl> Acls { get; init; } = [];
}

/// <summary>
/// A file or folder that the service will read. <c>Binds</c> are the paths under home folders to bind-mount into its
/// systemd sandbox. <c>Acls</c> are the ACL entries that the service's user needs.
/// </summary>
internal sealed record FolderReadGrant(string Path, IReadOnlyList<string> Binds, IReadOnlyList<ServiceAcl> Acls);

/// <summary>
/// Gives the system service access to a user's folders, without changing an existing folder's owner or other users'
/// rights. To write to a folder that its account does not own, the service is given a new subfolder there.
/// </summary>
internal sealed class ServiceFolderAccess(HostMachine machine, Action<string> log, CancellationToken cancellation)
{
    private readonly ServiceAcls _acls = new(machine);

    /// <summary>
    /// Chooses the folder that the service would write to, either the path itself or a subfolder, without changing
    /// anything.
    /// </summary>
    /// <exception cref="CommandException">The path cannot be used.</exception>
    public async Task<FolderWriteGrant> ChooseAsync(string path)
    {
        // The rules apply to where a link leads, and the daemon records a donation by its real path.
        path = machine.FindRealPath(path) ?? throw new CommandException(
            ErrorCode.NotAFolder, $"'{path}' contains a dangling symbolic link: specify a folder");
        if (ServicePathRules.GetWriteRejection(path) is { } reason)
            throw new CommandException(ErrorCode.SystemFolder, reason);
        if (File.Exists(machine.ResolvePath(path)))
            throw new CommandException(ErrorCode.NotAFolder, $"'{path}' is a file: specify a folder");
        var folder = path;
        if (GetOwner(folder) is not (null or ServiceInstaller.User) && !IsDonation(folder))
            folder = Path.Combine(path, ServiceSandbox.Subfolder);
        var owner = GetOwner(folder);
        var mount = machine.FindMount(machine.FindRealPath(folder) ?? folder);
        var volume = await FatOrNtfsVolume.FindAsync(machine, mount, cancellation);
        if (owner is not (null or ServiceInstaller.User) && volume is null)
        {
            if (IsDonation(folder))
                throw new CommandException(ErrorCode.FolderTaken,
                    $"'{folder}' is a donated folder that belongs to '{owner}'. If its node is gone, run `sudo chown "
                    + $"-R {ServiceInstaller.User}: {ShellQuoting.Quote(folder)}`, repeat this command, and adopt it " +
                    $"with `sudo weightswarm donate SIZE {ShellQuoting.Quote(folder)} --take-over`");
            throw new CommandException(ErrorCode.FolderTaken,
                $"the service needs '{folder}', but it belongs to '{owner}': move it away, or specify another folder");
        }
        return new FolderWriteGrant(
            folder, owner is not null, SystemdFolderAccessDropIn.FormatWritable(GetPathToGrant(folder, mount)))
        {
            Volume = volume,
            Acls = _acls.FindToReach(volume?.MountPoint ?? folder),
        };
    }

    /// <summary>Creates the folder if necessary and checks that the service's user can write to it.</summary>
    /// <exception cref="CommandException">The volume or a parent folder denies access.</exception>
    public async Task CreateAsync(FolderWriteGrant folder)
    {
        if (folder.Volume is { IsWritable: false } volume)
        {
            await volume.ShareWithServiceAsync(machine.FindUser(ServiceInstaller.User)!.Groups[0]);
            log($"remounted {volume.MountPoint} with write access for the service, and added it to /etc/fstab");
        }
        if (!folder.Exists) CreateFolder(folder);
        // Found again, because the service's user may have been created since.
        AddAcls(_acls.FindToReach(folder.Path));
        if (!ServicePathRules.IsHome(folder.Path) && !CanAccess(folder.Path, FileAccess.Write))
        {
            if (!folder.Exists) await machine.Run("rmdir", [machine.ResolvePath(folder.Path)], cancellation);
            throw new CommandException(ErrorCode.FolderOutOfReach,
                $"the service's user '{ServiceInstaller.User}' cannot reach '{folder.Path}' because a parent folder " +
                "denies access: mount the volume elsewhere, such as at /mnt/disk2, or 'chmod o+x' that folder");
        }
        log($"gave the service write access to {folder.Path}");
    }

    /// <summary>
    /// Determines the bind mounts and ACL entries that make a path, and the cached blobs that it links to, visible to
    /// the service. Files there that are not world-readable stay unreadable. Changes nothing.
    /// </summary>
    /// <exception cref="CommandException">The path does not exist.</exception>
    public FolderReadGrant ChooseVisible(string path)
    {
        var real = GetExistingRealPath(path);
        var targets = ListTree(real).Select(machine.FindRealPath).OfType<string>().ToList();
        if (targets.Find(target => !IsWorldReadable(target)) is { } unreadable)
            log($"'{unreadable}' is not world-readable, so the service may be unable to read it; run `add` or " +
                "`adopt` with sudo to give the service access to the model files");
        string[] visible = [path, real, .. FindLinkedFolders(real, targets)];
        return new FolderReadGrant(
            path, [.. visible.Where(ServicePathRules.IsHome).Distinct()], _acls.FindToReach(real));
    }

    /// <summary>
    /// Determines the bind mounts and ACL entries that the service needs to read the given files. Changes nothing.
    /// </summary>
    /// <param name="path">The absolute path of a folder or file.</param>
    /// <param name="files">The absolute paths of the files.</param>
    /// <param name="caller">The user who ran sudo; null for root.</param>
    /// <exception cref="CommandException">The path is missing, is a whole home folder, or cannot be read by the
    /// caller.</exception>
    public FolderReadGrant ChooseReadable(string path, IReadOnlyList<string> files, UnixUser? caller)
    {
        var real = GetExistingRealPath(path);
        // For a link, grant only its target file, or the whole folder if that is a cache's blobs folder.
        string[] reached =
        [
            real, .. files.Select(machine.FindRealPath).OfType<string>()
                .Where(target => !Paths.IsWithin(target, real))
                .Select(target => Path.GetDirectoryName(target) is { } folder && Path.GetFileName(folder) == "blobs"
                    ? folder : target).Distinct(),
        ];
        // The caller cannot choose where a system-wide cache such as Ollama's is, so need not be able to read it.
        var isSystemCache = path == real && ServicePathRules.IsSystem(real);
        foreach (var target in reached) CheckCanOffer(target, isSystemCache && target == real ? null : caller);
        return new FolderReadGrant(
            path, [.. reached.Prepend(path).Where(ServicePathRules.IsHome).Distinct()],
            _acls.FindToRead(real, files, caller));
    }

    /// <summary>
    /// Lets the service's user read a folder. Returns the systemd directives that make the folder visible inside the
    /// service's sandbox.
    /// </summary>
    /// <exception cref="CommandException">The folder cannot be made readable.</exception>
    public IEnumerable<string> GrantRead(FolderReadGrant folder)
    {
        AddAcls(folder.Acls);
        if (folder.Binds.Count == 0 && !CanAccess(folder.Path, FileAccess.Read))
            throw new CommandException(ErrorCode.NotReadable,
                $"the service's user '{ServiceInstaller.User}' cannot read '{folder.Path}': grant access with `sudo " +
                $"chmod -R o+rX {ShellQuoting.Quote(folder.Path)}`, and 'chmod o+x' any parent folder that denies it");
        foreach (var path in folder.Binds) log($"gave the service read access to {path}");
        return folder.Binds.Select(SystemdFolderAccessDropIn.FormatReadable);
    }

    /// <summary>
    /// Returns the path to make writable in the service's sandbox. Prefers the volume's mount point, because mounting a
    /// subfolder would keep the disk busy after the user unmounts it. File permissions still limit what the service can
    /// write.
    /// </summary>
    private static string GetPathToGrant(string folder, MountEntry? mount) =>
        ServicePathRules.IsHome(folder) || mount is null || ServicePathRules.GetWriteRejection(mount.Point) is not null
            ? folder : mount.Point;

    private bool CanAccess(string path, FileAccess access) =>
        machine.ServiceCanAccess(machine.ResolvePath(path), access);

    private string GetExistingRealPath(string path) =>
        Path.Exists(machine.ResolvePath(path)) && machine.FindRealPath(path) is { } real ? real
        : throw new CommandException(ErrorCode.NoSuchPath, $"'{path}' does not exist: check the path");

    private void CheckCanOffer(string real, UnixUser? caller)
    {
        var path = machine.ResolvePath(real);
        if (!Path.Exists(path)) return;
        if (real == "/" || ServicePathRules.IsWholeHome(real)
            || Paths.IsWithin(UnixUser.Find(FileOwner.GetUserId(path)).Home, real)
            || Paths.IsWithin(caller?.Home ?? "", real))
            throw new CommandException(
                ErrorCode.WholeHome, $"this would let the service read all of {real}: specify a model's own folder");
        if (caller is not null
            && !(caller.CanRead(path) && SymlinkPathResolver.ListParents(path).All(caller.CanSearch)))
            throw new CommandException(ErrorCode.NotReadable,
                $"you cannot read '{real}' without sudo, so you cannot give the service access to it: copy the model " +
                "to a folder of your own");
    }

    private void CreateFolder(FolderWriteGrant folder)
    {
        var path = machine.ResolvePath(folder.Path);
        // The path may have changed while the user was being asked.
        if (Path.Exists(path) || machine.FindRealPath(folder.Path) != folder.Path)
            throw new CommandException(
                ErrorCode.FolderTaken, $"'{folder.Path}' changed while this command was running: repeat this command");
        try
        {
            machine.CreateFolder(path, folder.Volume is null ? ServiceInstaller.User : null);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(ErrorCode.FolderNotMade,
                $"cannot create '{folder.Path}' for the service ({e.Message}): the volume must be writable and use " +
                "a file system that supports ownership, such as ext4");
        }
    }

    private bool IsWorldReadable(string real) => UnixUser.Nobody.HasPermission(machine.ResolvePath(real),
        Directory.Exists(machine.ResolvePath(real)) ? PosixAcl.Read | PosixAcl.Search : PosixAcl.Read);

    private void AddAcls(IReadOnlyList<ServiceAcl> entries)
    {
        if (entries.Count == 0) return;
        _acls.Add(entries);
        log($"added an ACL entry for '{ServiceInstaller.User}' to {entries[0].Path}"
            + (entries.Count > 1 ? $" and {entries.Count - 1} more" : ""));
    }

    private bool IsDonation(string folder) => DonationStructure.IsDonation(machine.ResolvePath(folder));

    /// <summary>Returns the name of the user who owns a folder, or null if it does not exist.</summary>
    private string? GetOwner(string folder) =>
        Directory.Exists(machine.ResolvePath(folder)) && machine.FindRealPath(folder) is { } real
            ? machine.GetOwner(machine.ResolvePath(real)) : null;

    /// <summary>Lists a path and all that it contains, without following links.</summary>
    private IEnumerable<string> ListTree(string path) =>
        new DirectoryInfo(machine.ResolvePath(path)) is { Exists: true, LinkTarget: null } folder
            ? folder.EnumerateFileSystemInfos().SelectMany(entry => ListTree(Path.Combine(path, entry.Name)))
                .Prepend(path)
            : [path];

    /// <summary>Finds the blob folders of model caches that contain the targets of a folder's links.</summary>
    private static IEnumerable<string> FindLinkedFolders(string folder, IEnumerable<string> targets)
    {
        var linked = targets.Where(target => ServicePathRules.IsHome(target) && !Paths.IsWithin(target, folder))
            .Where(target => target.Split('/') is [.., "blobs", _] or [.., "blobs", { Length: 2 }, _])
            .Select(target => Path.GetDirectoryName(target)!).Distinct().ToArray();
        return linked.Where(f => !linked.Any(other => other != f && Paths.IsWithin(f, other)));
    }
}
