using Grpc.Core;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Commands;

/// <summary>
/// <c>ping</c>: checks that the daemon responds. It exits with 0 or 1, the only exit codes that container engines
/// define for health checks.
/// </summary>
internal static class PingCommand
{
    private const ulong DefaultSeconds = 5, MaxSeconds = 86_400;

    public static Command Create(CommandLine commandLine)
    {
        var timeout = Syntax.Duration("--timeout", $"How long to wait for the answer (default: {DefaultSeconds}s)");
        var command = new Command("ping", "Check that the daemon responds; exits with 0 if it does, otherwise with 1")
        {
            timeout,
        };
        return commandLine.Bind(command, parsed => parsed.GetValue(timeout), RunAsync);
    }

    private static async Task<ExitCode> RunAsync(ulong requestedSeconds, CliSession session)
    {
        var seconds = requestedSeconds == 0 ? DefaultSeconds : Math.Min(requestedSeconds, MaxSeconds);
        try
        {
            using var daemon = await session.ConnectToAnyVersionAsync();
            var reply = await daemon.Client.PingAsync(new(), daemon.Unary(TimeSpan.FromSeconds(seconds)));
            return session.Print(reply, text => text.Line("The daemon is responding."));
        }
        catch (CommandException e)
        {
            throw ToFailure(e);
        }
        catch (RpcException e) when (!session.Cancellation.IsCancellationRequested)
        {
            throw ToFailure(e.StatusCode != StatusCode.DeadlineExceeded ? DaemonErrorMapper.From(e)
                : new CommandException(
                    ErrorCode.TimedOut, $"the daemon did not respond within {seconds} s: run `weightswarm doctor`"));
        }
    }

    private static CommandException ToFailure(CommandException error) =>
        new(error, error.Message) { ExitCode = ExitCode.Failure };
}
