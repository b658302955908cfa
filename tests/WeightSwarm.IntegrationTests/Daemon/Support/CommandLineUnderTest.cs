using WeightSwarm.Cli;
using WeightSwarm.Cli.Service;
using WeightSwarm.Node.Hosting;

namespace WeightSwarm.IntegrationTests.Daemon.Support;

/// <summary>
/// The program's command line inside this process, against real daemons: the same words and exit codes, without the
/// processor time of starting a process, which tests that ask over and over would spend most of theirs on.
/// </summary>
internal static class CommandLineUnderTest
{
    private static readonly TimeSpan _deadline = TimeSpan.FromMinutes(2);

    /// <summary>Runs a verb to its end; the test fails when it does not end.</summary>
    /// <param name="arguments">Of the program.</param>
    /// <param name="environment">Reads an environment variable; null: there are none.</param>
    /// <param name="interrupt">Ctrl-C.</param>
    public static async Task<RunResult> RunAsync(
        string[] arguments, Func<string, string?>? environment = null, CancellationToken interrupt = default)
    {
        using var output = new StringWriter { NewLine = "\n" };
        using var error = new StringWriter { NewLine = "\n" };
        var terminal = new Terminal
        {
            Out = TextWriter.Synchronized(output),
            Error = TextWriter.Synchronized(error),
            OutIsTerminal = false,
            ErrorIsTerminal = false,
            Environment = environment ?? (_ => null),
            Clock = TimeProvider.System,
        };
        using var late = new CancellationTokenSource(_deadline);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, interrupt);
        var code = await Task.Run(
            () => new CommandLine(terminal, Machine.Current, DaemonHost.RunAsync).RunAsync(arguments, either.Token));
        var result = new RunResult(
            $"weightswarm {string.Join(' ', arguments)}", code, output.ToString(), error.ToString());
        Assert.False(late.IsCancellationRequested, $"it has not ended after {_deadline.TotalSeconds:0} s: {result}");
        return result;
    }
}
