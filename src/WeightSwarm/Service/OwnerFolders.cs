using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Cli.Service;

/// <summary>A folder that the service will write to.</summary>
/// <param name="Path">The folder, owned by the service's user.</param>
/// <param name="IsThere">Whether it already exists.</param>
/// <param name="Line">Its directive in the drop-in.</param>
internal sealed record WritableFolder(string Path, bool IsThere, string Line);

/// <summary>
/// Grants the service access to the owner's folders. Never changes the owner or mode of an existing folder: if another
/// user owns it, the service gets a subfolder.
/// </summary>
internal sealed class OwnerFolders(Machine machine, Action<string> say, CancellationToken cancellation)
{
    /// <summary>Determines the folder that the service would get at a path, without changing anything.</summary>
    /// <exception cref="CliException">The path cannot be used.</exception>
    public async Task<WritableFolder> ChooseAsync(string path)
    {
        if (OwnerPaths.WhyNotWritable(path) is { } reason)
            throw new CliException(ExitCode.Refused, "system-folder", reason);
        if (File.Exists(machine.At(path)))
            throw new CliException(ExitCode.Usage, "not-a-folder", $"'{path}' is a file: specify a folder");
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
                $"the service needs '{folder}', but it belongs to '{owner}': move it away, or specify another folder");
        }
        return new WritableFolder(folder, owner is not null, FolderGrants.Writable(await ToGrantAsync(folder)));
    }

    /// <summary>Creates the folder if necessary and checks that the service's user can write to it.</summary>
    /// <exception cref="CliException">The file system does not support ownership, or a parent folder denies
    /// access.</exception>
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
                    $"cannot create '{folder.Path}' for the service ({made.Output}): the volume must be writable and " +
                    $"use a file system that supports ownership, such as ext4");
            }
        }
        if (!OwnerPaths.IsHome(folder.Path) && !await CanAsync("-w", folder.Path))
        {
            if (!folder.IsThere) await machine.Run("rmdir", [machine.At(folder.Path)], cancellation);
            throw new CliException(ExitCode.Refused, "folder-out-of-reach",
                $"the service's user '{ServiceInstaller.User}' cannot reach '{folder.Path}' because a parent folder " +
                $"denies access: mount the volume elsewhere, such as at /mnt/disk2, or 'chmod o+x' that folder");
        }
        say($"the service may write to {folder.Path}");
    }

    /// <summary>
    /// Returns the directives that let the service read a folder or file, and the targets of its links.
    /// </summary>
    /// <exception cref="CliException">The path does not exist or is not readable.</exception>
    public async Task<IReadOnlyList<string>> ReadableAsync(string path)
    {
        if (!Path.Exists(machine.At(path)))
            throw new CliException(ExitCode.NotFound, "no-such-path", $"'{path}' does not exist: check the path");
        if (await LockedFileAsync(path) is { } locked)
            say($"'{locked}' is not world-readable, so the service may be unable to read it: fix that with `chmod -R " +
                $"o+rX {ShellText.Word(path)}`");
        if (!OwnerPaths.IsHome(path))
        {
            if (await CanAsync("-r", path)) return [];
            throw new CliException(ExitCode.Refused, "not-readable",
                $"the service's user '{ServiceInstaller.User}' cannot read '{path}': grant access with 'chmod -R " +
                $"o+rX', and 'chmod o+x' any parent folder that denies access");
        }
        var shown = (await LinkedFoldersAsync(path)).Prepend(path).ToArray();
        foreach (var folder in shown) say($"the service may read {folder}");
        return [.. shown.Select(FolderGrants.Readable)];
    }

    /// <summary>
    /// Prefers the volume's mount point, because mounting a subfolder would keep the disk busy after the owner unmounts
    /// it. File permissions still limit what the service can write.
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

    /// <summary>Returns the owner's user name, or null if the folder does not exist.</summary>
    private async Task<string?> OwnerAsync(string folder) =>
        Directory.Exists(machine.At(folder)) ? await StatAsync("%U", folder) : null;

    private async Task<string> StatAsync(string format, string path) =>
        (await machine.Run("stat", ["--dereference", $"--format={format}", machine.At(path)], cancellation)).Output;

    /// <summary>Runs test(1) as the service's user.</summary>
    private async Task<bool> CanAsync(string what, string path) => (await machine.Run("setpriv",
        [$"--reuid={ServiceInstaller.User}", $"--regid={ServiceInstaller.User}", "--clear-groups",
            "test", what, machine.At(path)], cancellation)).Code == 0;

    /// <summary>Returns the first file or folder that is not world-readable.</summary>
    private async Task<string?> LockedFileAsync(string path)
    {
        var found = await machine.Run("find",
            ["-L", machine.At(path), "-type", "f", "!", "-perm", "-o=r", "-print", "-quit",
                "-o", "-type", "d", "!", "-perm", "-o=rx", "-print", "-quit"], cancellation);
        return found.Output.Split('\n').FirstOrDefault(line => line.StartsWith('/'));
    }

    /// <summary>Finds the folders that links point to. A Hugging Face snapshot links into a nearby folder.</summary>
    private async Task<IReadOnlyList<string>> LinkedFoldersAsync(string path)
    {
        var links = await machine.Run("find",
            [machine.At(path), "-type", "l", "-exec", "readlink", "--canonicalize-existing", "{}", "+"], cancellation);
        var folders = links.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Where(target => OwnerPaths.IsHome(target) && !OwnerPaths.IsWithin(target, path))
            // For a file directly in a home folder, grant only the file, not the whole home folder.
            .Select(target => target.Count(c => c == '/') > 3 ? Path.GetDirectoryName(target)! : target)
            .Distinct().ToArray();
        return [.. folders.Where(f => !folders.Any(other => other != f && OwnerPaths.IsWithin(f, other)))];
    }
}
