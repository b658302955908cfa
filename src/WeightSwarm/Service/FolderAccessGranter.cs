using Grpc.Core;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Service;

/// <summary>
/// Offers to give the sandboxed systemd service access to a folder that a command needs, and restarts the service so
/// that the command can continue. <c>yes</c> skips the confirmation.
/// </summary>
internal sealed class FolderAccessGranter(CliSession session, HostMachine machine, bool yes)
{
    private const int MaxListed = 3;

    private static readonly TimeSpan _pollInterval = TimeSpan.FromMilliseconds(200),
        _startTimeout = TimeSpan.FromMinutes(10);

    private readonly ServiceInstaller _installer = new(machine, _ => { }, session.Cancellation);
    private readonly ServiceFolderAccess _folders = new(machine, _ => { }, session.Cancellation);

    /// <summary>
    /// Whether this command can offer to give the daemon access to a folder. The daemon must be the system service,
    /// this process must be allowed to reconfigure it, and the user must have passed --yes or be able to confirm.
    /// </summary>
    public bool CanAsk => CanGrant && (yes || session.CanAsk);

    /// <summary>
    /// Whether the user has just chosen the folder in <c>setup</c>. Creating it then needs no confirmation, unless that
    /// changes anything of the user's.
    /// </summary>
    public bool IsChosen { get; init; }

    private bool CanGrant => machine.HasSystemd && _installer.CanManage(session.DaemonFolder);

    /// <summary>
    /// Runs an operation in which the daemon writes to a folder. If the sandboxed service is denied access, offers to
    /// grant it and retries.
    /// </summary>
    /// <param name="path">The folder's absolute path; empty for the service's default.</param>
    /// <param name="work">Receives the folder to write to. On the retry, that is a subfolder of the path if the
    /// service's user does not own the path itself.</param>
    /// <param name="check">Receives that folder before anything changes; throws if the retry would fail.</param>
    public async Task<T> WriteAsync<T>(string path, Func<string, Task<T>> work, Func<string, Task>? check = null)
    {
        try
        {
            return await work(path);
        }
        catch (Exception e) when (DaemonErrorMapper.TryFrom(e) is { Code: ErrorCode.NotWritable } error && CanGrant
            && path.Length > 0 && ServicePathRules.GetWriteRejection(Path.TrimEndingDirectorySeparator(path)) is null)
        {
            if (!CanAsk) throw AddHint(error);
            var folder = await _folders.ChooseAsync(Path.TrimEndingDirectorySeparator(path));
            if (check is not null) await check(folder.Path);
            var onlyCreates = folder is { Exists: false, Acls.Count: 0, Volume: null or { IsWritable: true } };
            if (IsChosen && onlyCreates) session.PrintHint($"Creating {folder.Path}, and restarting the service.");
            else Confirm($"The service cannot write to {path}.", Describe(folder));
            await GrantAsync([folder], []);
            return await work(folder.Path);
        }
    }

    /// <summary>
    /// Runs an operation in which the daemon reads an absolute path. If the sandboxed service is denied access, offers
    /// to let it read the files that the filter selects, and retries. <paramref name="check"/> runs before anything
    /// changes, and throws if the retry would fail.
    /// </summary>
    public async Task<T> ReadAsync<T>(
        string path, Func<ModelFileFilter> createFilter, Func<Task> check, Func<Task<T>> work)
    {
        try
        {
            return await work();
        }
        catch (Exception e) when (DaemonErrorMapper.TryFrom(e) is { Code: ErrorCode.Unreadable } error && CanGrant
            && machine.FindRealPath(path) is { } real && !ServicePathRules.IsSystem(real))
        {
            if (!CanAsk) throw AddHint(error);
            var filter = PublisherFiles.Read(machine.ResolvePath(real)).ApplyTo(createFilter());
            var files = new ServiceAcls(machine).ListSelected(path, filter).ToList();
            // A cache's blob may itself be a link. It is needed only if a snapshot leads to it, and is checked there.
            files.RemoveAll(file => file.Split('/') is [.., "blobs", _]
                && Directory.Exists(machine.ResolvePath(Path.GetFullPath("../../snapshots", file)))
                && file != path && new FileInfo(machine.ResolvePath(file)).LinkTarget is not null);
            foreach (var file in files.Where(file => file != path))
                CheckLink(real, Path.Combine(real, Path.GetRelativePath(path, file)), filter);
            if (!await AskToGrantReadAsync([(path, files)], check)) throw;
            return await work();
        }
    }

    /// <summary>Offers to let the service read some folders. Returns false if there is nothing to change.</summary>
    /// <param name="wanted">Absolute paths, each with the files that are needed there.</param>
    /// <param name="check">Runs before the question, and only if the user may offer these folders.</param>
    /// <exception cref="CommandException">The user declined, or a folder cannot be opened.</exception>
    public async Task<bool> AskToGrantReadAsync(
        IEnumerable<(string Path, IEnumerable<string> Files)> wanted, Func<Task>? check = null)
    {
        List<FolderReadGrant> folders = [];
        foreach (var (path, files) in wanted)
            folders.Add(
                _folders.ChooseReadable(Path.TrimEndingDirectorySeparator(path), [.. files], session.SudoUser?.User));
        folders.RemoveAll(folder => folder.Binds.Count + folder.Acls.Count == 0);
        if (folders.Count == 0) return false;
        if (check is not null) await check();
        Confirm($"The service cannot read {Summarise([.. folders.Select(folder => folder.Path)])}.",
        [
            .. folders.SelectMany(folder => folder.Binds).Distinct()
                .Select(path => $"make {path} visible to the service, read-only"),
            .. Describe([.. folders.SelectMany(folder => folder.Acls).Distinct()]),
        ]);
        await GrantAsync([], folders);
        return true;
    }

    /// <summary>Rejects a link that the daemon would not follow, before its target is opened to the service.</summary>
    private void CheckLink(string folder, string file, ModelFileFilter filter)
    {
        // The folder may be a cache, in which each snapshot is a model.
        var model = SymlinkPathResolver.ListParents(file).LastOrDefault(
            parent => Paths.IsWithin(parent, folder) && parent.Split('/') is [.., var name, "snapshots", _]
                && name.StartsWith("models--", StringComparison.Ordinal),
            folder);
        var links = new ModelLinkPolicy(machine.ResolvePath(model), filter);
        if (links.GetRejection(Path.GetRelativePath(model, file)) is { } reason)
            throw new CommandException(ErrorCode.OutsideLink, reason);
    }

    private static CommandException AddHint(CommandException error) => new(error, error.Message)
    {
        Details = ["Repeat this command with --yes to give the service access to the folder."],
    };

    private static IEnumerable<string> Describe(FolderWriteGrant folder)
    {
        if (folder.Volume is { IsWritable: false } volume)
            yield return $"remount {volume.MountPoint} and add it to /etc/fstab; its file system has no file " +
                "owners, so the service can then write anywhere on that disk";
        yield return folder.Exists ? $"let the service write to {folder.Path}"
            : $"create {folder.Path} for the service";
        foreach (var change in Describe(folder.Acls)) yield return change;
    }

    private static IEnumerable<string> Describe(IReadOnlyList<ServiceAcl> acls)
    {
        foreach (var same in acls.GroupBy(acl => acl.Rights == PosixAcl.Search ? "pass through" : "read"))
            yield return $"add an ACL entry that lets the service's user {same.Key} " +
                $"{Summarise([.. same.Select(a => a.Path)])}";
    }

    private static string Summarise(IReadOnlyList<string> paths) => string.Join(", ", paths.Take(MaxListed))
        + (paths.Count > MaxListed ? $" and {paths.Count - MaxListed} more" : "");

    private void Confirm(string problem, IEnumerable<string> changes)
    {
        session.PrintHint($"{problem} This command will:");
        foreach (var change in changes.Append("restart the service")) session.PrintHint($"  - {change}");
        if (!yes && !session.Confirm("Continue?", byDefault: true))
            throw new CommandException(ErrorCode.NotConfirmed, "nothing was changed");
    }

    private async Task GrantAsync(
        IReadOnlyList<FolderWriteGrant> writable, IReadOnlyList<FolderReadGrant> readable)
    {
        await _installer.GrantAndRestartAsync(writable, readable);
        var clock = session.Terminal.Clock;
        for (var started = clock.GetTimestamp(); ; await Task.Delay(_pollInterval, clock, session.Cancellation))
            try
            {
                await session.CallAsync(daemon => daemon.Client.DonationsAsync(new(), daemon.Unary()));
                return;
            }
            catch (RpcException e) when (
                e.StatusCode == StatusCode.Unavailable && clock.GetElapsedTime(started) < _startTimeout)
            {
                // It is still loading its models.
            }
    }
}
