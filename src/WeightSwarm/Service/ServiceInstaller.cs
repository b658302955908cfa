using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Service;

/// <summary>
/// Installs and removes the system service. Never changes state, donated data, or the owner of a user's folder.
/// </summary>
internal sealed class ServiceInstaller(HostMachine machine, Action<string> log, CancellationToken cancellation)
{
    /// <summary>The system user and group that the daemon runs as.</summary>
    public const string User = StateFolder.SystemUser;

    private readonly InstalledProgramFiles _program = new(machine, log);
    private readonly ServiceFolderAccess _folders = new(machine, log, cancellation);

    /// <summary>Path of the unit in effect: the one written by <c>service install</c>, else the package's.</summary>
    public string UnitPath => !FileExists(SystemdServiceUnit.Path) && FileExists(SystemdServiceUnit.PackagedPath)
        ? SystemdServiceUnit.PackagedPath
        : SystemdServiceUnit.Path;

    public bool IsInstalled => FileExists(UnitPath);

    /// <summary>Whether the daemon of a state folder is the service, and this process may reconfigure it.</summary>
    public bool CanManage(string stateFolder) =>
        machine.IsRoot && IsInstalled && stateFolder == machine.ResolvePath(StateFolder.SystemPath);

    /// <summary>Stops the service. Returns false if it was neither running nor starting.</summary>
    public async Task<bool> StopAsync()
    {
        if (await QueryAsync("is-active") is not ("active" or "activating" or "reloading")) return false;
        await RunSystemctlAsync("stop", SystemdServiceUnit.Name);
        return true;
    }

    /// <summary>Starts the service, and returns whether it became ready.</summary>
    public async Task<bool> TryStartAsync() =>
        (await machine.Run("systemctl", ["start", SystemdServiceUnit.Name], CancellationToken.None)).Code == 0;

    /// <summary>
    /// Returns the unit and the folder drop-in (empty if no folders are granted) that <see cref="InstallAsync"/> would
    /// write for the given absolute paths, without changing anything.
    /// </summary>
    public async Task<(string Unit, string Folders)> PreviewAsync(
        IReadOnlyCollection<string> writable, IReadOnlyCollection<string> readable)
    {
        var grants = await ReadGrantsAsync();
        foreach (var path in writable) grants.Add((await _folders.ChooseAsync(path)).Line);
        foreach (var path in readable) grants.Add(SystemdFolderAccessDropIn.FormatReadable(path));
        return (await GetUnitAsync(), grants.ToString());
    }

    /// <summary>
    /// Installs the program, creates the user, grants access to the given absolute paths and writes the unit. If
    /// <paramref name="start"/> is set, also enables and starts the service.
    /// </summary>
    public async Task InstallAsync(
        IReadOnlyCollection<string> writable, IReadOnlyCollection<string> readable, bool start)
    {
        RequireRoot("install");
        var chosen = new List<FolderWriteGrant>();
        foreach (var path in writable) chosen.Add(await _folders.ChooseAsync(path));
        await PrepareAccountAsync();
        await WriteGrantsAsync(chosen, [.. readable.Select(_folders.ChooseVisible)]);
        _program.Copy();
        await WriteUnitAsync();
        await RunSystemctlAsync("daemon-reload");
        if (!start) return;
        await RunSystemctlAsync("enable", SystemdServiceUnit.Name);
        // Restart rather than start, so that reinstalling over a running service uses the new program.
        await RunSystemctlAsync("restart", SystemdServiceUnit.Name);
    }

    /// <summary>Creates whatever is missing of the account, its state folder and its configuration file.</summary>
    public Task PrepareAccountAsync()
    {
        RequireRoot("prepare");
        return new ServiceAccount(machine, log, cancellation).PrepareAsync();
    }

    /// <summary>Gives the installed service access to more folders, and restarts it in its new sandbox.</summary>
    public async Task GrantAndRestartAsync(
        IEnumerable<FolderWriteGrant> writable, IEnumerable<FolderReadGrant> readable)
    {
        await GrantAsync(writable, readable);
        await RunSystemctlAsync("restart", SystemdServiceUnit.Name);
    }

    /// <summary>Gives the installed service access to more folders from its next start on.</summary>
    public async Task GrantAsync(IEnumerable<FolderWriteGrant> writable, IEnumerable<FolderReadGrant> readable)
    {
        await WriteGrantsAsync(writable, readable);
        await RunSystemctlAsync("daemon-reload");
    }

    /// <summary>
    /// Stops the service and removes its systemd unit. Keeps the state folder, donated folders, folder access settings
    /// and system user. Call <see cref="RemoveProgram"/> afterwards.
    /// </summary>
    public async Task RemoveServiceAsync()
    {
        RequireRoot("uninstall");
        if (IsInstalled) await RunSystemctlAsync("disable", "--now", SystemdServiceUnit.Name);
        if (FileExists(SystemdServiceUnit.Path))
        {
            File.Delete(machine.ResolvePath(SystemdServiceUnit.Path));
            log($"removed {SystemdServiceUnit.Path}");
            await RunSystemctlAsync("daemon-reload");
        }
        if (FileExists(SystemdServiceUnit.PackagedPath))
            log($"{SystemdServiceUnit.PackagedPath} belongs to a package: 'apt remove weightswarm' removes it");
        var grants = FileExists(SystemdFolderAccessDropIn.Path) ? $", {SystemdFolderAccessDropIn.Path}" : "";
        var settings = FileExists(DaemonConfigSources.SystemFile) ? $", {DaemonConfigSources.SystemFile}" : "";
        log($"kept {SystemdServiceUnit.StateFolder}, every donated folder{grants}{settings} and the user '{User}'");
    }

    /// <summary>
    /// Removes the program files that <see cref="InstallAsync"/> installed. Call this last: this process may be running
    /// from them, and cannot load further assemblies afterwards.
    /// </summary>
    public void RemoveProgram() => _program.RemoveCopy();

    /// <summary>Runs a systemctl query such as <c>is-active</c>; returns <c>unknown</c> without systemd.</summary>
    public async Task<string> QueryAsync(string query)
    {
        if (!machine.HasSystemd) return "unknown";
        var result = await machine.Run("systemctl", [query, SystemdServiceUnit.Name], cancellation);
        // The output is a single word, or an error message.
        return result.Output.Length == 0 || result.Output.Contains(' ') ? "unknown" : result.Output.Split('\n')[0];
    }

    /// <summary>Whether the program was installed by a package that includes its own systemd unit.</summary>
    private bool UsesPackagedUnit => _program.IsPackaged && FileExists(SystemdServiceUnit.PackagedPath);

    private bool FileExists(string path) => File.Exists(machine.ResolvePath(path));

    private Task<string> GetUnitAsync() => UsesPackagedUnit
        ? File.ReadAllTextAsync(machine.ResolvePath(SystemdServiceUnit.PackagedPath), cancellation)
        : Task.FromResult(SystemdServiceUnit.Render(_program.ExecutablePath));

    private async Task WriteUnitAsync()
    {
        if (!UsesPackagedUnit)
        {
            WorldReadableFileWriter.Write(machine.ResolvePath(SystemdServiceUnit.Path), await GetUnitAsync());
            log($"wrote {SystemdServiceUnit.Path}");
        }
        else if (FileExists(SystemdServiceUnit.Path))
        {
            // It would override the package's unit and program, including future upgrades.
            File.Delete(machine.ResolvePath(SystemdServiceUnit.Path));
            _program.RemoveCopy();
            log($"removed {SystemdServiceUnit.Path}: the package's unit takes its place");
        }
    }

    private async Task WriteGrantsAsync(
        IEnumerable<FolderWriteGrant> writable, IEnumerable<FolderReadGrant> readable)
    {
        var grants = await ReadGrantsAsync();
        foreach (var folder in writable)
        {
            await _folders.CreateAsync(folder);
            grants.Add(folder.Line);
        }
        foreach (var line in readable.SelectMany(_folders.GrantRead)) grants.Add(line);
        if (!grants.IsEmpty)
            WorldReadableFileWriter.Write(machine.ResolvePath(SystemdFolderAccessDropIn.Path), grants.ToString());
    }

    private async Task<SystemdFolderAccessDropIn> ReadGrantsAsync()
    {
        var grants = SystemdFolderAccessDropIn.Parse(FileExists(SystemdFolderAccessDropIn.Path)
            ? await File.ReadAllTextAsync(machine.ResolvePath(SystemdFolderAccessDropIn.Path), cancellation) : "");
        if (FileExists(SystemdServiceUnit.Path))
            grants.AddFromUnit(await File.ReadAllTextAsync(machine.ResolvePath(SystemdServiceUnit.Path), cancellation));
        return grants;
    }

    private void RequireRoot(string command)
    {
        if (machine.IsRoot) return;
        throw new CommandException(
            ErrorCode.NeedsRoot, $"'service {command}' requires root: run 'sudo weightswarm service {command}'");
    }

    private async Task RunSystemctlAsync(params string[] arguments)
    {
        if (!machine.HasSystemd)
        {
            log($"skipped 'systemctl {string.Join(' ', arguments)}': systemd is not running on this machine");
            return;
        }
        await machine.RequireAsync("systemctl", arguments, cancellation);
    }
}
