using WeightSwarm.Cli.Output;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Cli.Service;

/// <summary>
/// Installs the system service, and takes it off again. Never touches state, donated data, or the owner and mode of a
/// folder that exists.
/// </summary>
internal sealed class ServiceInstaller(Machine machine, Action<string> say, CancellationToken cancellation)
{
    /// <summary>The system user and group that the daemon runs as.</summary>
    public const string User = StateFolder.SystemUser;

    private readonly ProgramFiles _program = new(machine, say);
    private readonly OwnerFolders _folders = new(machine, say, cancellation);

    /// <summary>The unit in force: the one that `service install` wrote, else that of a package.</summary>
    public string UnitPath => !IsThere(ServiceUnit.Path) && IsThere(ServiceUnit.PackagedPath)
        ? ServiceUnit.PackagedPath
        : ServiceUnit.Path;

    /// <summary>Whether there is a unit.</summary>
    public bool IsInstalled => IsThere(UnitPath);

    /// <summary>What would be installed; changes nothing.</summary>
    /// <param name="writable">As for <see cref="InstallAsync"/>, like the next.</param>
    /// <param name="readable">Absolute paths.</param>
    /// <returns>The unit, and the drop-in with the folders, which is empty when there are none.</returns>
    public async Task<(string Unit, string Folders)> PreviewAsync(
        IReadOnlyCollection<string> writable, IReadOnlyCollection<string> readable)
    {
        var grants = await GrantedAsync();
        foreach (var path in writable) grants.Add((await _folders.ChooseAsync(path)).Line);
        foreach (var path in readable) grants.Add(FolderGrants.Readable(path));
        return (await UnitAsync(), grants.ToString());
    }

    /// <summary>Puts the program in place, makes the user, opens the folders, writes the unit, and starts it.</summary>
    /// <param name="writable">Absolute paths where the service gets a folder that it may write to.</param>
    /// <param name="readable">Absolute paths of folders, or files, that it may read.</param>
    /// <param name="start">Whether to enable and start it; else it stays as it is.</param>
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
        // Restart, and not start: installing over a running service puts the new program to work.
        await SystemctlAsync("restart", ServiceUnit.Name);
    }

    /// <summary>
    /// Stops the service and removes the unit; state, donated folders, what was said of them, and the user stay.
    /// <see cref="RemoveProgram"/> is to follow.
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
    /// Removes the copy of the program that <see cref="InstallAsync"/> made. The last thing to be done: this program
    /// may run from there, and could not load another part of itself afterwards.
    /// </summary>
    public void RemoveProgram() => _program.RemoveCopy();

    /// <summary>systemd's word on the unit, as <c>is-active</c> has it; <c>unknown</c> without systemd.</summary>
    public async Task<string> AskAsync(string question)
    {
        if (!machine.HasSystemd) return "unknown";
        var answer = await machine.Run("systemctl", [question, ServiceUnit.Name], cancellation);
        // One word, or a sentence on what is wrong.
        return answer.Output.Length == 0 || answer.Output.Contains(' ') ? "unknown" : answer.Output.Split('\n')[0];
    }

    /// <summary>A program that a package brought is started by the package's unit, when there is one.</summary>
    private bool UsesPackagedUnit => _program.IsPackaged && IsThere(ServiceUnit.PackagedPath);

    private bool IsThere(string path) => File.Exists(machine.At(path));

    private Task<string> UnitAsync() => UsesPackagedUnit
        ? File.ReadAllTextAsync(machine.At(ServiceUnit.PackagedPath), cancellation)
        : Task.FromResult(ServiceUnit.Render(_program.ToStart));

    /// <summary>A file to begin with, which sets nothing; the owner's stays as it is.</summary>
    private void WriteSettings()
    {
        if (IsThere(SettingInput.FileOfSystem)) return;
        PublicFiles.Write(machine.At(SettingInput.FileOfSystem), SampleFile.Text());
        say($"wrote {SettingInput.FileOfSystem}, where every setting is explained");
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
            // It would hide the package's, with every upgrade of that; and so would its program.
            File.Delete(machine.At(ServiceUnit.Path));
            _program.RemoveCopy();
            say($"removed {ServiceUnit.Path}: the package's unit takes its place");
        }
    }

    /// <summary>The folders that the service may use already.</summary>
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
            $"'service {verb}' changes the system and needs root: run 'sudo weightswarm service {verb}'");
    }

    private async Task MakeUserAsync()
    {
        if ((await machine.Run("getent", ["passwd", User], cancellation)).Code == 0) return;
        await RunAsync("useradd", "--system", "--user-group", "--no-create-home",
            "--home-dir", ServiceUnit.StateFolder, "--shell", "/usr/sbin/nologin", User);
        say($"made the system user '{User}'; members of its group may use the daemon");
    }

    private async Task SystemctlAsync(params string[] arguments)
    {
        if (!machine.HasSystemd)
        {
            say($"skipped 'systemctl {string.Join(' ', arguments)}': systemd does not run this machine");
            return;
        }
        await RunAsync("systemctl", arguments);
    }

    private async Task RunAsync(string program, params string[] arguments)
    {
        var result = await machine.Run(program, arguments, cancellation);
        if (result.Code == 0) return;
        throw new CliException(ExitCode.Failure, "program-failed",
            $"'{program} {string.Join(' ', arguments)}' ended with {result.Code}: {result.Output}");
    }
}
