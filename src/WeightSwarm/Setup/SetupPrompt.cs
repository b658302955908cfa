using WeightSwarm.Cli.Connection;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Setup;

/// <summary>Asks the questions of <c>setup</c>. Without a terminal or with <c>--yes</c>, defaults apply.</summary>
internal sealed class SetupPrompt(CliSession session, bool yes)
{
    public const string AfterInterrupt = "the finished steps are kept; run the same command again to continue";

    public bool IsInteractive => session.CanAsk && !yes;

    /// <summary>Whether prompts can be answered, either interactively or with defaults by <c>--yes</c>.</summary>
    public bool HasAnswers => session.CanAsk || yes;

    /// <summary>Prints an empty line and the context of the next question.</summary>
    public void Introduce(string text)
    {
        if (!IsInteractive) return;
        var output = session.Terminal.CreateErrorOutput();
        output.Line();
        output.Hanging("", text);
    }

    /// <summary>Returns the trimmed answer, or <paramref name="fallback"/> for an empty one.</summary>
    /// <exception cref="CommandException">The input has ended.</exception>
    public async Task<string> AskAsync(string question, string fallback = "") =>
        await ReadAsync(fallback.Length == 0 ? $"{question}: " : $"{question} [{fallback}]: ") is { Length: > 0 } answer
            ? answer : fallback;

    /// <exception cref="CommandException">The input has ended.</exception>
    public async Task<bool> ConfirmAsync(string question, bool fallback)
    {
        while (true)
            switch ((await ReadAsync($"{question} [{(fallback ? "Y/n" : "y/N")}] ")).ToLowerInvariant())
            {
                case "": return fallback;
                case "y" or "yes": return true;
                case "n" or "no": return false;
                default:
                    session.PrintMessage("Answer y or n.");
                    break;
            }
    }

    /// <summary>Runs a step that asks questions, and repeats it after showing why the answers were rejected.</summary>
    public async Task RetryAsync(Func<Task> step)
    {
        while (true)
            try
            {
                await step();
                return;
            }
            catch (Exception e) when (IsInteractive && GetRejection(e) is { } rejection)
            {
                session.PrintMessage(rejection);
            }
    }

    private string? GetRejection(Exception e) =>
        DaemonErrorMapper.TryFrom(e) is { ExitCode: not (ExitCode.Interrupted or ExitCode.DaemonUnreachable) } error
        && !session.Cancellation.IsCancellationRequested ? error.Message : null;

    private async Task<string> ReadAsync(string prompt)
    {
        if (!IsInteractive) return "";
        session.AfterInterrupt = AfterInterrupt;
        await session.Terminal.Error.WriteAsync(prompt);
        await session.Terminal.Error.FlushAsync(session.Cancellation);
        // A read from the terminal cannot be cancelled, so Ctrl-C abandons it.
        if (await Task.Run(session.Terminal.In.ReadLine).WaitAsync(session.Cancellation) is { } line)
            return line.Trim();
        await session.Terminal.Error.WriteLineAsync();
        throw new CommandException(ErrorCode.Interrupted, $"interrupted: {AfterInterrupt}");
    }
}
