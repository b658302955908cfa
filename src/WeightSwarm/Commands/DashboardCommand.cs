using WeightSwarm.Cli.Output;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>dashboard</c>: manages access to the dashboard and the metrics from other machines.</summary>
internal static class DashboardCommand
{
    public static Command Create(CommandLine commandLine)
    {
        var command = new Command("dashboard", "Show how other machines can reach the dashboard")
        {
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
        RemoteAccessReport.Print(session, await daemon.Client.ShowDashboardAsync(request, daemon.Unary()));
        return ExitCode.Ok;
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
        RemoteAccessReport.Print(session, await daemon.Client.SetDashboardPasswordAsync(request, daemon.Unary()));
        return ExitCode.Ok;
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
        if (remove) RemoteAccessReport.Print(session, reply);
        else RemoteAccessReport.PrintToken(session, reply);
        return ExitCode.Ok;
    }

    private static Command CreateCredentialCommand(
        CommandLine commandLine, string name, string description, string removal,
        Func<bool, CliSession, Task<ExitCode>> run)
    {
        var remove = new Option<bool>("--remove") { Description = removal };
        var command = new Command(name, description) { remove };
        return commandLine.Bind(command, parsed => parsed.GetValue(remove), run);
    }
}
