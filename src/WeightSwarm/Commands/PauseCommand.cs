using WeightSwarm.Cli.Output;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>pause</c> and <c>resume</c>: suspend and continue transfers and checks; stored data is kept.</summary>
internal static class PauseCommand
{
    public static Command Create(CommandLine commandLine)
    {
        var duration = new Argument<ulong>("DURATION")
        {
            Description = "How long to pause, such as 90min or 8h (default: until 'weightswarm resume')",
            Arity = ArgumentArity.ZeroOrOne,
            CustomParser = CommonOptions.ParseDuration,
        };
        var command = new Command("pause", "Pause uploads, downloads and checks; stored data is kept") { duration };
        return commandLine.Bind(command, parsed => parsed.GetValue(duration), PauseAsync);
    }

    public static Command CreateResume(CommandLine commandLine) =>
        commandLine.Bind(new Command("resume", "Resume after a pause"), ResumeAsync);

    private static async Task<ExitCode> PauseAsync(ulong seconds, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        var request = new PauseRequest { Seconds = seconds };
        PauseReport.Print(session, "pause", await daemon.Client.PauseAsync(request, daemon.Unary()));
        return ExitCode.Ok;
    }

    private static async Task<ExitCode> ResumeAsync(CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        PauseReport.Print(session, "resume", await daemon.Client.ResumeAsync(new ResumeRequest(), daemon.Unary()));
        return ExitCode.Ok;
    }
}
