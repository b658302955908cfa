using WeightSwarm.Cli;
using WeightSwarm.Cli.Service;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Cli;

/// <summary>Exit code and output of a CLI run.</summary>
internal sealed record CliResult(int Code, string Out, string Error);

/// <summary>Runs the CLI in this process.</summary>
internal sealed class CliRun
{
    public bool IsTerminal { get; init; }

    /// <summary>Terminal width in columns.</summary>
    public int Width { get; init; } = 80;

    /// <summary>Text typed at prompts, or null if standard input is not a terminal.</summary>
    public string? Answers { get; init; }

    public Dictionary<string, string> Variables { get; init; } = [];

    public HostMachine Machine { get; init; } = FakeMachine.CreateEmpty();

    public Func<DaemonOptions, CancellationToken, Task<int>> Daemon { get; init; } = (_, _) => Task.FromResult(0);

    public static Task<CliResult> ExecuteAsync(params string[] args) => new CliRun().RunAsync(args);

    public async Task<CliResult> RunAsync(string[] args, CancellationToken cancellation = default)
    {
        using var recording = new RecordingTerminal(IsTerminal, Answers, Width);
        foreach (var (name, value) in Variables) recording.Variables[name] = value;
        var code = await new CommandLine(recording.Terminal, Machine, (options, _, token) => Daemon(options, token))
            .RunAsync(args, cancellation);
        return new CliResult(code, recording.Out, recording.Error);
    }
}
