using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>dashboard</c>: manages access to the dashboard and the metrics from other machines.</summary>
internal static class DashboardCommand
{
    public static Command Create(CommandLine commandLine)
    {
        var address = Syntax.OptionalArgument(
            "ADDRESS", $"IP address, port or both to listen on (default: {SettingTable.DashboardListen.Example})");
        var command = new Command("dashboard", "Show, turn on or turn off access from other machines")
        {
            commandLine.Bind(
                new Command("on", "Open the dashboard to your local network, and ask for a password if it has none")
                {
                    address,
                },
                parsed => parsed.GetValue(address), TurnOnAsync),
            commandLine.Bind(new Command("off", "Close the dashboard to other machines"), TurnOffAsync),
            CreateCredentialCommand(
                commandLine, "password",
                "Set the dashboard's password, typed or from standard input, and sign everyone out",
                "Remove the password, which closes the dashboard to other machines", SetPasswordAsync),
            CreateCredentialCommand(
                commandLine, "token", "Print a new token for reading /metrics from other machines, replacing the old",
                "Revoke the /metrics token without creating another", SetTokenAsync),
        };
        return commandLine.Bind(command, ShowAsync);
    }

    private static async Task<ExitCode> ShowAsync(CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        var request = new ShowDashboardRequest { User = RemoteAccessReport.LocateUser(session) };
        return await PrintAsync(await daemon.Client.ShowDashboardAsync(request, daemon.Unary()), daemon, session);
    }

    private static async Task<ExitCode> PrintAsync(DashboardReply reply, DaemonConnection daemon, CliSession session)
    {
        var listen = reply.Listen.Length > 0 ? null : await FindListenAsync(daemon);
        RemoteAccessReport.Print(session, reply, listen?.Problem ?? "");
        return ExitCode.Ok;
    }

    private static async Task<SettingInfo?> FindListenAsync(DaemonConnection daemon) =>
        (await daemon.Client.ShowSettingsAsync(new(), daemon.Unary())).Settings
            .FirstOrDefault(info => info.Name == SettingTable.DashboardListen.Name);

    private static async Task<ExitCode> TurnOnAsync(string? address, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        var state = await daemon.Client.ShowDashboardAsync(new(), daemon.Unary());
        // An address that is unavailable now, such as a VPN's, must not be replaced with all addresses.
        var isOn = state.Listen.Length > 0 || await FindListenAsync(daemon) is { Value.Length: > 0 };
        using var edit = address is null && isOn ? null
            : await PrepareListenAsync([address ?? SettingTable.DashboardListen.Example], daemon, session);
        if (state is { HasPassword: false, PasswordFile: "" })
            await daemon.Client.SetDashboardPasswordAsync(
                new() { Password = await PasswordPrompt.ReadNewAsync(session) }, daemon.Unary());
        if (edit is not null) await ConfigSetCommand.ApplyAsync(edit, daemon, session);
        await ShowAsync(session);
        session.PrintHint("The port uses plain HTTP and is for your local network: do not forward it on your router.");
        return ExitCode.Ok;
    }

    private static async Task<ExitCode> TurnOffAsync(CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        using var edit = await PrepareListenAsync([], daemon, session);
        await ConfigSetCommand.ApplyAsync(edit, daemon, session);
        return await ShowAsync(session);
    }

    private static async Task<ConfigFileEdit> PrepareListenAsync(
        string[] values, DaemonConnection daemon, CliSession session)
    {
        var settings = await daemon.Client.ShowSettingsAsync(new(), daemon.Unary());
        var listen = settings.Settings.First(info => info.Name == SettingTable.DashboardListen.Name);
        return listen.Source is "flag" or "environment" ? throw new CommandException(
                ErrorCode.Overridden,
                $"nothing was changed: the daemon was started with {listen.Place}={listen.Value}. Restart it without " +
                "that, or lock everyone out now with `weightswarm dashboard password --remove`")
            : ConfigFileEdit.Prepare(
                ConfigSetCommand.Trust(settings.File, daemon, session), settings.SharedFile,
                SettingTable.DashboardListen, _ => values);
    }

    private static async Task<ExitCode> SetPasswordAsync(bool remove, CliSession session)
    {
        // Connect first, so that nobody types a password twice for a daemon that is not running.
        using var daemon = await session.ConnectAsync();
        var request = new SetDashboardPasswordRequest
        {
            User = RemoteAccessReport.LocateUser(session),
            Remove = remove,
            Password = remove ? "" : await PasswordPrompt.ReadNewAsync(session),
        };
        var reply = await daemon.Client.SetDashboardPasswordAsync(request, daemon.Unary());
        return await PrintAsync(reply, daemon, session);
    }

    private static async Task<ExitCode> SetTokenAsync(bool remove, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        var request = new SetMetricsTokenRequest
        {
            User = RemoteAccessReport.LocateUser(session),
            Remove = remove,
        };
        var reply = await daemon.Client.SetMetricsTokenAsync(request, daemon.Unary());
        if (remove) return await PrintAsync(reply, daemon, session);
        RemoteAccessReport.PrintToken(session, reply);
        return ExitCode.Ok;
    }

    private static Command CreateCredentialCommand(
        CommandLine commandLine, string name, string description, string removal,
        Func<bool, CliSession, Task<ExitCode>> run)
    {
        var remove = Syntax.Flag("--remove", removal);
        var command = new Command(name, description) { remove };
        return commandLine.Bind(command, parsed => parsed.GetValue(remove), run);
    }
}
