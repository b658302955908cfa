using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Cli.Service;

/// <summary>
/// A folder that the service's user owns and will write to. <c>Line</c> is its directive in the systemd drop-in.
/// </summary>
internal sealed record ServiceWritableFolder(string Path, bool Exists, string Line);

/// <summary>
/// Gives the system service access to the user's folders. Never changes the owner or mode of an existing folder: if the
/// service's user does not own it, the service gets a subfolder.
/// </summary>
internal sealed class ServiceFolderAccess(HostMachine machine, Action<string> log, CancellationToken cancellation)
{
    /// <summary>
    /// Chooses the folder that the service would write to, either the path itself or a subfolder, without changing
    /// anything.
    /// </summary>
    /// <exception cref="CliException">The path cannot be used.</exception>
    public async Task<ServiceWritableFolder> ChooseAsync(string path)
    {
        if (ServicePathRules.GetWriteRejection(path) is { } reason)
            throw new CliException(ExitCode.Refused, "system-folder", reason);
        if (File.Exists(machine.ResolvePath(path)))
            throw new CliException(ExitCode.Usage, "not-a-folder", $"'{path}' is a file: specify a folder");
        var folder = path;
        if (await GetOwnerAsync(folder) is not (null or ServiceInstaller.User) && !IsDonation(folder))
            folder = Path.Combine(path, ServiceSandbox.Subfolder);
        var owner = await GetOwnerAsync(folder);
        if (owner is not (null or ServiceInstaller.User))
        {
            if (IsDonation(folder))
                throw new CliException(ExitCode.Refused, "folder-taken",
                    $"'{folder}' is a donated folder that belongs to '{owner}'. If its node is gone, run `sudo chown "
                    + $"-R {ServiceInstaller.User}: {ShellQuoting.Quote(folder)}`, repeat this command, and adopt it " +
                    $"with "
                    + $"`sudo weightswarm donate SIZE {ShellQuoting.Quote(folder)} --take-over`");
            throw new CliException(ExitCode.Refused, "folder-taken",
                $"the service needs '{folder}', but it belongs to '{owner}': move it away, or specify another folder");
        }
        return new ServiceWritableFolder(
            folder, owner is not null, SystemdFolderAccessDropIn.FormatWritable(await GetPathToGrantAsync(folder)));
    }

    /// <summary>Creates the folder if necessary and checks that the service's user can write to it.</summary>
    /// <exception cref="CliException">The file system does not support ownership, or a parent folder denies
    /// access.</exception>
    public async Task CreateAsync(ServiceWritableFolder folder)
    {
        if (!folder.Exists)
        {
            var result = await machine.Run("install",
                ["-d", "-o", ServiceInstaller.User, "-g", ServiceInstaller.User, "-m", "0755",
                    machine.ResolvePath(folder.Path)],
                cancellation);
            if (result.Code != 0)
            {
                throw new CliException(ExitCode.Failure, "folder-not-made",
                    $"cannot create '{folder.Path}' for the service ({result.Output}): the volume must be writable " +
                    "and " +
                    "use a file system that supports ownership, such as ext4");
            }
        }
        if (!ServicePathRules.IsHome(folder.Path) && !await TestAccessAsync("-w", folder.Path))
        {
            if (!folder.Exists) await machine.Run("rmdir", [machine.ResolvePath(folder.Path)], cancellation);
            throw new CliException(ExitCode.Refused, "folder-out-of-reach",
                $"the service's user '{ServiceInstaller.User}' cannot reach '{folder.Path}' because a parent folder " +
                "denies access: mount the volume elsewhere, such as at /mnt/disk2, or 'chmod o+x' that folder");
        }
        log($"the service may write to {folder.Path}");
    }

    /// <summary>Returns systemd directives that let the service read a path and its symbolic links' targets.</summary>
    /// <exception cref="CliException">The path does not exist or is not readable.</exception>
    public async Task<IReadOnlyList<string>> GetReadGrantsAsync(string path)
    {
        if (!Path.Exists(machine.ResolvePath(path)))
            throw new CliException(ExitCode.NotFound, "no-such-path", $"'{path}' does not exist: check the path");
        if (await FindUnreadableAsync(path) is { } unreadable)
            log($"'{unreadable}' is not world-readable, so the service may be unable to read it: fix that with " +
                "`chmod -R " +
                $"o+rX {ShellQuoting.Quote(path)}`");
        if (!ServicePathRules.IsHome(path))
        {
            if (await TestAccessAsync("-r", path)) return [];
            throw new CliException(ExitCode.Refused, "not-readable",
                $"the service's user '{ServiceInstaller.User}' cannot read '{path}': grant access with 'chmod -R " +
                "o+rX', and 'chmod o+x' any parent folder that denies access");
        }
        var granted = (await FindLinkedFoldersAsync(path)).Prepend(path).ToArray();
        foreach (var folder in granted) log($"the service may read {folder}");
        return [.. granted.Select(SystemdFolderAccessDropIn.FormatReadable)];
    }

    /// <summary>
    /// Returns the path to make writable in the service's sandbox. Prefers the volume's mount point, because mounting a
    /// subfolder would keep the disk busy after the user unmounts it. File permissions still limit what the service can
    /// write.
    /// </summary>
    private async Task<string> GetPathToGrantAsync(string folder)
    {
        if (ServicePathRules.IsHome(folder)) return folder;
        var existing = folder;
        while (!Directory.Exists(machine.ResolvePath(existing))) existing = Path.GetDirectoryName(existing) ?? "/";
        var mount = await StatAsync("%m", existing);
        return mount.Length == 0 || ServicePathRules.GetWriteRejection(mount) is not null ? folder : mount;
    }

    private bool IsDonation(string folder) => DonatedFolderStructure.IsDonation(machine.ResolvePath(folder));

    /// <summary>Returns the name of the user who owns a folder, or null if it does not exist.</summary>
    private async Task<string?> GetOwnerAsync(string folder) =>
        Directory.Exists(machine.ResolvePath(folder)) ? await StatAsync("%U", folder) : null;

    private async Task<string> StatAsync(string format, string path) =>
        (await machine.Run("stat", ["--dereference", $"--format={format}", machine.ResolvePath(path)], cancellation))
            .Output;

    /// <summary>Runs test(1) as the service's user.</summary>
    private async Task<bool> TestAccessAsync(string flag, string path) => (await machine.Run("setpriv",
        [$"--reuid={ServiceInstaller.User}", $"--regid={ServiceInstaller.User}", "--clear-groups",
            "test", flag, machine.ResolvePath(path)], cancellation)).Code == 0;

    /// <summary>Returns the first file or folder that is not world-readable.</summary>
    private async Task<string?> FindUnreadableAsync(string path)
    {
        var found = await machine.Run("find",
            ["-L", machine.ResolvePath(path), "-type", "f", "!", "-perm", "-o=r", "-print", "-quit",
                "-o", "-type", "d", "!", "-perm", "-o=rx", "-print", "-quit"], cancellation);
        return found.Output.Split('\n').FirstOrDefault(line => line.StartsWith('/'));
    }

    /// <summary>Finds the folders that symbolic links under the path point to, as in a Hugging Face cache.</summary>
    private async Task<IReadOnlyList<string>> FindLinkedFoldersAsync(string path)
    {
        var links = await machine.Run("find",
            [machine.ResolvePath(path), "-type", "l", "-exec", "readlink", "--canonicalize-existing", "{}", "+"],
            cancellation);
        var folders = links.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Where(target => ServicePathRules.IsHome(target) && !ServicePathRules.IsWithin(target, path))
            // For a file directly in a home folder, grant only the file, not the whole home folder.
            .Select(target => target.Count(c => c == '/') > 3 ? Path.GetDirectoryName(target)! : target)
            .Distinct().ToArray();
        return [.. folders.Where(f => !folders.Any(other => other != f && ServicePathRules.IsWithin(f, other)))];
    }
}
