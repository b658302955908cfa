using WeightSwarm.Cli.Service;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>service install|uninstall|status</c>: manages the systemd service.</summary>
internal static class ServiceCommand
{
    /// <param name="Folders">Absolute paths at which to give the daemon a writable folder.</param>
    /// <param name="Reads">Absolute paths that the daemon may read.</param>
    /// <param name="DryRun">Print the unit without changing anything.</param>
    /// <param name="NoStart">Neither enable nor start the service.</param>
    private sealed record InstallOptions(
        IReadOnlyList<string> Folders, IReadOnlyList<string> Reads, bool DryRun, bool NoStart);

    public static Command Create(CommandLine commandLine) =>
        new("service", "Run the daemon as a system service")
        {
            CreateInstall(commandLine), CreateUninstall(commandLine), CreateStatus(commandLine),
            CreatePrepare(commandLine),
        };

    private static async Task<ExitCode> InstallAsync(InstallOptions options, CliSession session, HostMachine machine)
    {
        var installer = CreateInstaller(session, machine);
        if (options.DryRun)
        {
            var (unit, folders) = await installer.PreviewAsync(options.Folders, options.Reads);
            return session.Print(
                new ServicePreviewOutput { Unit = unit, Folders = folders },
                _ => session.Terminal.Out.Write(
                    folders.Length == 0 ? unit : $"{unit}\n# {SystemdFolderAccessDropIn.Path}\n{folders}"));
        }
        var isNew = !installer.IsInstalled;
        await installer.InstallAsync(options.Folders, options.Reads, start: !options.NoStart);
        var code = await PrintStatusAsync(session, installer);
        if (!machine.HasSystemd) session.PrintMessage($"Start the daemon with {ServiceAdvice.Start(machine)}");
        if (isNew) session.PrintHint("To join a network and donate disk space, run `sudo weightswarm setup`");
        return code;
    }

    private static async Task<ExitCode> UninstallAsync(CliSession session, HostMachine machine)
    {
        var installer = CreateInstaller(session, machine);
        await installer.RemoveServiceAsync();
        var code = await PrintStatusAsync(session, installer);
        installer.RemoveProgram();
        return code;
    }

    private static Command CreateInstall(CommandLine commandLine)
    {
        var folders = Syntax.Value<string[]>(
            "--folder", "PATH",
            "Create a folder the daemon can write to at PATH, for example on another volume; may be repeated");
        var reads = Syntax.Value<string[]>(
            "--read", "PATH",
            "Let the daemon read a folder inside a home folder, so you can add models from it; may be repeated");
        var dryRun = Syntax.Flag("--dry-run", "Print the systemd unit without changing anything");
        var noStart = Syntax.Flag("--no-start", "Do not enable, start or restart the service");
        var command = new Command("install", "Install and start the service (requires root)")
        {
            folders, reads, dryRun, noStart,
        };
        return commandLine.Bind(command, parsed => new InstallOptions(
            ToAbsolute(parsed.GetValue(folders)), ToAbsolute(parsed.GetValue(reads)), parsed.GetValue(dryRun),
            parsed.GetValue(noStart)),
            (options, session) => InstallAsync(options, session, commandLine.Machine));
    }

    private static Command CreateUninstall(CommandLine commandLine)
    {
        var command = new Command(
            "uninstall", "Stop and remove the service, keeping its state and donated data (requires root)");
        return commandLine.Bind(command, session => UninstallAsync(session, commandLine.Machine));
    }

    private static Command CreateStatus(CommandLine commandLine) => commandLine.Bind(
        new Command("status", "Show whether the service is installed, enabled and running"),
        session => PrintStatusAsync(session, CreateInstaller(session, commandLine.Machine)));

    // For the package's script, which leaves the unit to Debian's own tools.
    private static Command CreatePrepare(CommandLine commandLine) => commandLine.Bind(
        new Command("prepare", "Create the service's user and folders (requires root)") { Hidden = true },
        async session =>
        {
            await CreateInstaller(session, commandLine.Machine).PrepareAccountAsync();
            return ExitCode.Ok;
        });

    private static string[] ToAbsolute(string[]? paths) =>
        [.. (paths ?? []).Select(path => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)))];

    /// <exception cref="CommandException"><c>--state</c> was given.</exception>
    private static ServiceInstaller CreateInstaller(CliSession session, HostMachine machine)
    {
        if (session.StateOption is not null)
            throw CommandException.Usage(
                $"--state '{session.StateOption}' does not apply to the service, which always uses " +
                $"{SystemdServiceUnit.StateFolder}: leave out --state");
        return new ServiceInstaller(machine, session.PrintMessage, session.Cancellation);
    }

    private static async Task<ExitCode> PrintStatusAsync(CliSession session, ServiceInstaller installer)
    {
        var service = new ServiceOutput
        {
            Installed = installer.IsInstalled,
            UnitPath = installer.UnitPath,
            User = ServiceInstaller.User,
            StateFolder = SystemdServiceUnit.StateFolder,
            Active = await installer.QueryAsync("is-active"),
            Enabled = await installer.QueryAsync("is-enabled"),
        };
        return session.Print(service, text =>
        {
            text.Field("Unit", $"{service.UnitPath}{(service.Installed ? "" : " is not installed")}");
            text.Field("Service", $"{service.Active}, {service.Enabled}");
            text.Field("Runs", $"as user {service.User}, with its state in {service.StateFolder}");
        });
    }
}
