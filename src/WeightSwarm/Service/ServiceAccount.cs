using WeightSwarm.Cli.Output;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Service;

/// <summary>
/// Creates the service's user, group, state folder and configuration file, for <c>service install</c> and the package.
/// An earlier installation may have left any of them behind.
/// </summary>
internal sealed class ServiceAccount(HostMachine machine, Action<string> log, CancellationToken cancellation)
{
    private const string User = StateFolder.SystemUser;

    private readonly string _state = machine.ResolvePath(StateFolder.SystemPath);

    /// <exception cref="CommandException">A system tool failed.</exception>
    public async Task PrepareAsync()
    {
        uint? owner = Directory.Exists(_state) ? FileOwner.GetUserId(SymlinkPathResolver.Resolve(_state)) : null;
        var isNew = !await ExistsAsync("passwd", User);
        if (!await ExistsAsync("group", User)) await RunAsync("groupadd", "--system", User);
        if (isNew) await CreateUserAsync(owner);
        // Otherwise the folder is the user's already, or an administrator runs the service as someone else.
        if (isNew || owner is null or 0) await ClaimStateFolderAsync(owner);
        WriteSettings();
        await CloseSettingsAsync(isNew);
    }

    private async Task CreateUserAsync(uint? formerId)
    {
        // The files on the donated disks still have the former user's id.
        string[] id = formerId > 0 && !await ExistsAsync("passwd", $"{formerId}") ? ["--uid", $"{formerId}"] : [];
        await RunAsync("useradd",
        [
            "--system", .. id, "--gid", User, "--no-create-home", "--home-dir", StateFolder.SystemPath,
            "--shell", "/usr/sbin/nologin", User,
        ]);
        log($"created the system user '{User}'; members of its group can control the daemon");
    }

    private async Task ClaimStateFolderAsync(uint? formerId)
    {
        // The slash follows a state folder that is a link. Links inside it lead to other users' models.
        string[] chown = ["--recursive", "--no-dereference", $"--from={formerId}", $"{User}:{User}", _state + "/"];
        if (formerId is not null && await machine.Run("chown", chown, cancellation) is { Code: not 0 } failure)
            log($"could not give all of {StateFolder.SystemPath} to '{User}': {failure.Output}");
        await RunAsync("install", "-d", "-o", User, "-g", User, "-m", "0750", _state);
    }

    /// <summary>Writes a sample configuration file unless one exists.</summary>
    private void WriteSettings()
    {
        if (File.Exists(machine.ResolvePath(DaemonConfigSources.SystemFile))) return;
        WorldReadableFileWriter.Write(machine.ResolvePath(DaemonConfigSources.SystemFile), SampleConfig.Generate());
        log($"wrote {DaemonConfigSources.SystemFile}, which documents every setting");
    }

    /// <summary>
    /// Restricts the settings, which may hold tokens, to the service's group if every user can read them, or if they
    /// may still have a former account's group.
    /// </summary>
    private async Task CloseSettingsAsync(bool isNewAccount)
    {
        string[] files = [DaemonConfigSources.SystemFile, "/etc/default/weightswarm"];
        foreach (var path in files.Select(machine.ResolvePath).Where(File.Exists))
        {
            var hasFormerGroup = isNewAccount && File.GetUnixFileMode(path).HasFlag(UnixFileMode.GroupRead);
            if (!hasFormerGroup && !SecretFiles.IsOpen(path)) continue;
            if ((await machine.Run("chgrp", [User, path], cancellation)).Code == 0)
                await RunAsync("chmod", "g=r,o=", path);
            else log($"could not restrict {path} to the group '{User}', so other users can read it");
        }
    }

    private async Task<bool> ExistsAsync(string database, string key) =>
        (await machine.Run("getent", [database, key], cancellation)).Code == 0;

    private Task RunAsync(string program, params string[] arguments) =>
        machine.RequireAsync(program, arguments, cancellation);
}
