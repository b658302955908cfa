using WeightSwarm.Cli.Output;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>resume</c>: ends a pause.</summary>
internal static class ResumeCommand
{
    public static Command Create(CommandLine commandLine)
    {
        var command = new Command("resume", "Resume after a pause");
        commandLine.Bind(command, RunAsync);
        return command;
    }

    private static async Task<ExitCode> RunAsync(CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        PauseReport.Print(session, "resume", await daemon.Client.ResumeAsync(new ResumeRequest(), daemon.Unary()));
        return ExitCode.Ok;
    }
}
