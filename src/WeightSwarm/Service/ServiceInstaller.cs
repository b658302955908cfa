using WeightSwarm.Cli.Output;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Cli.Service;

/// <summary>
/// Installs and removes the system service. Never changes state, donated data, or the owner and mode of an existing
/// folder.
/// </summary>
internal sealed class ServiceInstaller(Machine machine, Action<string> say, CancellationToken cancellation)
{
    /// <summary>The system user and group that the daemon runs as.</summary>
    public const string User = StateFolder.SystemUser;

    private readonly ProgramFiles _program = new(machine, say);
    private readonly OwnerFolders _folders = new(machine, say, cancellation);

    /// <summary>The effective unit: the one written by <c>service install</c>, or else the package's.</summary>
    public string UnitPath => !IsThere(ServiceUnit.Path) && IsThere(ServiceUnit.PackagedPath)
        ? ServiceUnit.PackagedPath
        : ServiceUnit.Path;

    /// <summary>Whether a unit file exists.</summary>
    public bool IsInstalled => IsThere(UnitPath);

    /// <summary>Returns what would be installed, without changing anything.</summary>
    /// <param name="writable">Absolute paths to grant write access to, as for <see cref="InstallAsync"/>.</param>
    /// <param name="readable">Absolute paths to grant read access to.</param>
    /// <returns>The unit and the folder drop-in, which is empty if no folders are granted.</returns>
    public async Task<(string Unit, string Folders)> PreviewAsync(
        IReadOnlyCollection<string> writable, IReadOnlyCollection<string> readable)
    {
        var grants = await GrantedAsync();
        foreach (var path in writable) grants.Add((await _folders.ChooseAsync(path)).Line);
        foreach (var path in readable) grants.Add(FolderGrants.Readable(path));
        return (await UnitAsync(), grants.ToString());
    }

    /// <summary>Installs the program, creates the user, grants the folders, writes the unit and starts it.</summary>
    /// <param name="writable">Absolute paths at which the service gets a writable folder.</param>
    /// <param name="readable">Absolute paths of folders or files that the service may read.</param>
    /// <param name="start">Whether to enable and start the service.</param>
    public async Task InstallAsync(
        IReadOnlyCollection<string> writable, IReadOnlyCollection<string> readable, bool start)
    {
        NeedRoot("install");
        var chosen = new List<WritableFolder>();
        foreach (var path in writable) chosen.Add(await _folders.ChooseAsync(path));
        await MakeUserAsync();
        await RunAsync("install", "-d", "-o", User, "-g", User, "-m", "0750", machine.At(ServiceUnit.StateFolder));
        var grants = await GrantedAsync();
        foreach (var folder in chosen)
        {
            await _folders.MakeAsync(folder);
            grants.Add(folder.Line);
        }
        foreach (var path in readable)
            foreach (var line in await _folders.ReadableAsync(path)) grants.Add(line);
        _program.Copy();
        await WriteUnitAsync();
        WriteSettings();
        if (!grants.IsEmpty) PublicFiles.Write(machine.At(FolderGrants.Path), grants.ToString());
        await SystemctlAsync("daemon-reload");
        if (!start) return;
        await SystemctlAsync("enable", ServiceUnit.Name);
        // Restart rather than start, so that reinstalling over a running service uses the new program.
        await SystemctlAsync("restart", ServiceUnit.Name);
    }

    /// <summary>
    /// Stops the service and removes the unit. Keeps the state, donated folders, folder grants and user. Call
    /// <see cref="RemoveProgram"/> afterwards.
    /// </summary>
    public async Task RemoveServiceAsync()
    {
        NeedRoot("uninstall");
        if (IsInstalled) await SystemctlAsync("disable", "--now", ServiceUnit.Name);
        if (IsThere(ServiceUnit.Path))
        {
            File.Delete(machine.At(ServiceUnit.Path));
            say($"removed {ServiceUnit.Path}");
            await SystemctlAsync("daemon-reload");
        }
        if (IsThere(ServiceUnit.PackagedPath))
            say($"{ServiceUnit.PackagedPath} belongs to a package: 'apt remove weightswarm' removes it");
        var grants = IsThere(FolderGrants.Path) ? $", {FolderGrants.Path}" : "";
        var settings = IsThere(SettingInput.FileOfSystem) ? $", {SettingInput.FileOfSystem}" : "";
        say($"kept {ServiceUnit.StateFolder}, every donated folder{grants}{settings} and the user '{User}'");
    }

    /// <summary>
    /// Removes the copy made by <see cref="InstallAsync"/>. Call this last: the program may be running from that copy
    /// and cannot load further assemblies afterwards.
    /// </summary>
    public void RemoveProgram() => _program.RemoveCopy();

    /// <summary>Runs a systemctl query such as <c>is-active</c>; returns <c>unknown</c> without systemd.</summary>
    public async Task<string> AskAsync(string question)
    {
        if (!machine.HasSystemd) return "unknown";
        var answer = await machine.Run("systemctl", [question, ServiceUnit.Name], cancellation);
        // The output is a single word, or an error message.
        return answer.Output.Length == 0 || answer.Output.Contains(' ') ? "unknown" : answer.Output.Split('\n')[0];
    }

    /// <summary>A packaged program is started by the package's unit, if it has one.</summary>
    private bool UsesPackagedUnit => _program.IsPackaged && IsThere(ServiceUnit.PackagedPath);

    private bool IsThere(string path) => File.Exists(machine.At(path));

    private Task<string> UnitAsync() => UsesPackagedUnit
        ? File.ReadAllTextAsync(machine.At(ServiceUnit.PackagedPath), cancellation)
        : Task.FromResult(ServiceUnit.Render(_program.ToStart));

    /// <summary>Writes a sample configuration file unless one exists.</summary>
    private void WriteSettings()
    {
        if (IsThere(SettingInput.FileOfSystem)) return;
        PublicFiles.Write(machine.At(SettingInput.FileOfSystem), SampleFile.Text());
        say($"wrote {SettingInput.FileOfSystem}, which documents every setting");
    }

    private async Task WriteUnitAsync()
    {
        if (!UsesPackagedUnit)
        {
            PublicFiles.Write(machine.At(ServiceUnit.Path), await UnitAsync());
            say($"wrote {ServiceUnit.Path}");
        }
        else if (IsThere(ServiceUnit.Path))
        {
            // It would override the package's unit and program, including future upgrades.
            File.Delete(machine.At(ServiceUnit.Path));
            _program.RemoveCopy();
            say($"removed {ServiceUnit.Path}: the package's unit takes its place");
        }
    }

    /// <summary>Reads the folders already granted to the service.</summary>
    private async Task<FolderGrants> GrantedAsync()
    {
        var grants = FolderGrants.Parse(IsThere(FolderGrants.Path)
            ? await File.ReadAllTextAsync(machine.At(FolderGrants.Path), cancellation) : "");
        if (IsThere(ServiceUnit.Path))
            grants.AddFromUnit(await File.ReadAllTextAsync(machine.At(ServiceUnit.Path), cancellation));
        return grants;
    }

    private void NeedRoot(string verb)
    {
        if (machine.IsRoot) return;
        throw new CliException(ExitCode.Refused, "needs-root",
            $"'service {verb}' requires root: run 'sudo weightswarm service {verb}'");
    }

    private async Task MakeUserAsync()
    {
        if ((await machine.Run("getent", ["passwd", User], cancellation)).Code == 0) return;
        await RunAsync("useradd", "--system", "--user-group", "--no-create-home",
            "--home-dir", ServiceUnit.StateFolder, "--shell", "/usr/sbin/nologin", User);
        say($"created the system user '{User}'; members of its group can control the daemon");
    }

    private async Task SystemctlAsync(params string[] arguments)
    {
        if (!machine.HasSystemd)
        {
            say($"skipped 'systemctl {string.Join(' ', arguments)}': systemd is not running on this machine");
            return;
        }
        await RunAsync("systemctl", arguments);
    }

    private async Task RunAsync(string program, params string[] arguments)
    {
        var result = await machine.Run(program, arguments, cancellation);
        if (result.Code == 0) return;
        throw new CliException(ExitCode.Failure, "program-failed",
            $"'{program} {string.Join(' ', arguments)}' exited with code {result.Code}: {result.Output}");
    }
}
