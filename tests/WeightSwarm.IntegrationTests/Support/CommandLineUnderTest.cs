using WeightSwarm.Cli;
using WeightSwarm.Cli.Daemon;
using WeightSwarm.Cli.Service;

namespace WeightSwarm.IntegrationTests.Support;

/// <summary>
/// Runs the CLI in-process against real daemons. Output and exit codes are the same, without the process startup cost
/// that would dominate tests that poll.
/// </summary>
internal static class CommandLineUnderTest
{
    private static readonly TimeSpan _deadline = TimeSpan.FromMinutes(2);

    /// <summary>Runs a command to completion, and fails the test if it times out.</summary>
    /// <param name="arguments">The command-line arguments.</param>
    /// <param name="environment">Reads an environment variable; null for an empty environment.</param>
    /// <param name="isTerminal">Whether standard output is a terminal.</param>
    /// <param name="answers">What the user types at the prompts; null if the command cannot ask.</param>
    /// <param name="interrupt">Simulates Ctrl-C.</param>
    public static async Task<RunResult> RunAsync(
        string[] arguments, Func<string, string?>? environment = null, bool isTerminal = false,
        string? answers = null, CancellationToken interrupt = default)
    {
        using var output = new StringWriter { NewLine = "\n" };
        using var error = new StringWriter { NewLine = "\n" };
        using var input = new StringReader(answers ?? "");
        var terminal = new Terminal
        {
            Out = TextWriter.Synchronized(output),
            Error = TextWriter.Synchronized(error),
            OutIsTerminal = isTerminal,
            In = input,
            InIsTerminal = answers is not null,
            ErrorIsTerminal = answers is not null,
            Environment = environment ?? (_ => null),
            Clock = TimeProvider.System,
        };
        using var timeout = new CancellationTokenSource(_deadline);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, interrupt);
        var code = await Task.Run(
            () => new CommandLine(terminal, HostMachine.Current, DaemonHost.RunAsync)
                .RunAsync(arguments, linked.Token));
        var result = new RunResult(
            $"weightswarm {string.Join(' ', arguments)}", code, output.ToString(), error.ToString());
        Assert.False(
            timeout.IsCancellationRequested,
            $"the command did not finish within {_deadline.TotalSeconds:0} s: {result}");
        return result;
    }
}
