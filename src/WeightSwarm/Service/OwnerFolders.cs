using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Cli.Service;

/// <summary>A folder that the service is to write to.</summary>
/// <param name="Path">The folder, which belongs to the service's user.</param>
/// <param name="IsThere">Whether it exists; else it is to be made.</param>
/// <param name="Line">What the drop-in says of it.</param>
internal sealed record WritableFolder(string Path, bool IsThere, string Line);

/// <summary>
/// Opens the owner's folders to the service. Owner and mode of what exists are never changed: where a folder is
/// somebody's, the service gets a subfolder of its own.
/// </summary>
internal sealed class OwnerFolders(Machine machine, Action<string> say, CancellationToken cancellation)
{
    /// <summary>Finds the folder that the service gets at a path; changes nothing.</summary>
    /// <exception cref="CliException">It cannot have one there.</exception>
    public async Task<WritableFolder> ChooseAsync(string path)
    {
        if (OwnerPaths.WhyNotWritable(path) is { } reason)
            throw new CliException(ExitCode.Refused, "system-folder", reason);
        if (File.Exists(machine.At(path)))
            throw new CliException(ExitCode.Usage, "not-a-folder", $"'{path}' is a file: name a folder");
        var folder = path;
        if (await OwnerAsync(folder) is not (null or ServiceInstaller.User) && !IsDonation(folder))
            folder = Path.Combine(path, ServiceSandbox.Subfolder);
        var owner = await OwnerAsync(folder);
        if (owner is not (null or ServiceInstaller.User))
        {
            if (IsDonation(folder))
                throw new CliException(ExitCode.Refused, "folder-taken",
                    $"'{folder}' is a donated folder that belongs to '{owner}'. If its node is gone, run `sudo chown "
                    + $"-R {ServiceInstaller.User}: {ShellText.Word(folder)}`, repeat this command, and adopt it with "
                    + $"`sudo weightswarm donate SIZE {ShellText.Word(folder)} --take-over`");
            throw new CliException(ExitCode.Refused, "folder-taken",
                $"'{folder}' belongs to '{owner}', and the service needs that name: move it away, or name another "
                + "folder");
        }
        return new WritableFolder(folder, owner is not null, FolderGrants.Writable(await ToGrantAsync(folder)));
    }

    /// <summary>Makes the folder if need be, and sees to it that the service's user gets there.</summary>
    /// <exception cref="CliException">The volume knows no owners, or a folder above bars the way.</exception>
    public async Task MakeAsync(WritableFolder folder)
    {
        if (!folder.IsThere)
        {
            var made = await machine.Run("install",
                ["-d", "-o", ServiceInstaller.User, "-g", ServiceInstaller.User, "-m", "0755", machine.At(folder.Path)],
                cancellation);
            if (made.Code != 0)
            {
                throw new CliException(ExitCode.Failure, "folder-not-made",
                    $"the service cannot have '{folder.Path}' ({made.Output}): the volume must be writable, and have a "
                    + "file system that knows owners, such as ext4");
            }
        }
        if (!OwnerPaths.IsHome(folder.Path) && !await CanAsync("-w", folder.Path))
        {
            if (!folder.IsThere) await machine.Run("rmdir", [machine.At(folder.Path)], cancellation);
            throw new CliException(ExitCode.Refused, "folder-out-of-reach",
                $"the service's user '{ServiceInstaller.User}' cannot reach '{folder.Path}', since a folder above it "
                + "lets only some users pass: mount the volume elsewhere, such as at /mnt/disk2, or 'chmod o+x' that "
                + "folder");
        }
        say($"the service may write to {folder.Path}");
    }

    /// <summary>The lines that let the service read a folder, or one file, and what links in it lead to.</summary>
    /// <exception cref="CliException">There is nothing, or its mode is in the way.</exception>
    public async Task<IReadOnlyList<string>> ReadableAsync(string path)
    {
        if (!Path.Exists(machine.At(path)))
            throw new CliException(ExitCode.NotFound, "no-such-path", $"there is nothing at '{path}': check the path");
        if (await LockedFileAsync(path) is { } locked)
            say($"'{locked}' is not readable for everybody, so perhaps not for the service: "
                + $"`chmod -R o+rX {ShellText.Word(path)}` fixes that");
        if (!OwnerPaths.IsHome(path))
        {
            if (await CanAsync("-r", path)) return [];
            throw new CliException(ExitCode.Refused, "not-readable",
                $"the service's user '{ServiceInstaller.User}' may not read '{path}': give it the right with "
                + $"'chmod -R o+rX', and 'chmod o+x' the folders above that let only some users pass");
        }
        var shown = (await LinkedFoldersAsync(path)).Prepend(path).ToArray();
        foreach (var folder in shown) say($"the service may read {folder}");
        return [.. shown.Select(FolderGrants.Readable)];
    }

    /// <summary>
    /// The volume's mount point rather than the folder on it: a mount of a subfolder would keep the disk in use after
    /// its owner has unmounted it. What the service may write there is up to owners and modes all the same.
    /// </summary>
    private async Task<string> ToGrantAsync(string folder)
    {
        if (OwnerPaths.IsHome(folder)) return folder;
        var above = folder;
        while (!Directory.Exists(machine.At(above))) above = Path.GetDirectoryName(above) ?? "/";
        var mount = await StatAsync("%m", above);
        return mount.Length == 0 || OwnerPaths.WhyNotWritable(mount) is not null ? folder : mount;
    }

    private bool IsDonation(string folder) => DonationFolder.IsDonation(machine.At(folder));

    /// <summary>Null when there is no such folder.</summary>
    private async Task<string?> OwnerAsync(string folder) =>
        Directory.Exists(machine.At(folder)) ? await StatAsync("%U", folder) : null;

    private async Task<string> StatAsync(string format, string path) =>
        (await machine.Run("stat", ["--dereference", $"--format={format}", machine.At(path)], cancellation)).Output;

    /// <summary>Asks test(1) as the service's user.</summary>
    private async Task<bool> CanAsync(string what, string path) => (await machine.Run("setpriv",
        [$"--reuid={ServiceInstaller.User}", $"--regid={ServiceInstaller.User}", "--clear-groups",
            "test", what, machine.At(path)], cancellation)).Code == 0;

    /// <summary>The first file or folder that not everybody may read.</summary>
    private async Task<string?> LockedFileAsync(string path)
    {
        var found = await machine.Run("find",
            ["-L", machine.At(path), "-type", "f", "!", "-perm", "-o=r", "-print", "-quit",
                "-o", "-type", "d", "!", "-perm", "-o=rx", "-print", "-quit"], cancellation);
        return found.Output.Split('\n').FirstOrDefault(line => line.StartsWith('/'));
    }

    /// <summary>The caches of hubs consist of links into a folder beside the model's.</summary>
    private async Task<IReadOnlyList<string>> LinkedFoldersAsync(string path)
    {
        var links = await machine.Run("find",
            [machine.At(path), "-type", "l", "-exec", "readlink", "--canonicalize-existing", "{}", "+"], cancellation);
        var folders = links.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Where(target => OwnerPaths.IsHome(target) && !OwnerPaths.IsWithin(target, path))
            // Of what lies in a home folder itself only the file, and not the whole home.
            .Select(target => target.Count(c => c == '/') > 3 ? Path.GetDirectoryName(target)! : target)
            .Distinct().ToArray();
        return [.. folders.Where(f => !folders.Any(other => other != f && OwnerPaths.IsWithin(f, other)))];
    }
}
