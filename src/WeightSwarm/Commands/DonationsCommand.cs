using WeightSwarm.Cli.Output;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>donations</c>: lists the donated folders with their usage and volume status.</summary>
internal static class DonationsCommand
{
    public static Command Create(CommandLine commandLine)
    {
        var command = new Command("donations", "List the donated folders");
        commandLine.Bind(command, RunAsync);
        return command;
    }

    private static async Task<ExitCode> RunAsync(CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        var reply = await daemon.Client.DonationsAsync(new DonationsRequest(), daemon.Unary());
        DonatedFolderReport.Print("donations", session, reply);
        return ExitCode.Ok;
    }
}
