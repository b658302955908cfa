using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;

namespace WeightSwarm.Cli;

/// <summary>The context of one command run: its terminal, output format and daemon.</summary>
internal sealed class CliSession(
    Terminal terminal, bool json, bool isWide, string? stateOption, CancellationToken cancellation)
{
    public Terminal Terminal => terminal;

    public bool Json => json;

    /// <summary>Whether to show everything regardless of the terminal width.</summary>
    public bool IsWide => isWide;

    /// <summary>The value of <c>--state</c>, if given.</summary>
    public string? StateOption => stateOption;

    public CancellationToken Cancellation => cancellation;

    /// <summary>Whether the user can be prompted.</summary>
    public bool CanAsk => terminal is { InIsTerminal: true, ErrorIsTerminal: true } && !json;

    public static bool IsRoot => Environment.IsPrivilegedProcess;

    /// <summary>The user who ran the command through sudo; null if it does not run under sudo.</summary>
    /// <exception cref="CliException">SUDO_UID is not a number.</exception>
    public InvokingSudoUser? SudoUser => field ??= InvokingSudoUser.Find(terminal.Environment, IsRoot);

    /// <summary>
    /// Reads the invoking user's environment variables, even under sudo. Use it to find that user's Hugging Face token,
    /// model caches and desktop session.
    /// </summary>
    public Func<string, string?> CallerEnvironment =>
        SudoUser is { } caller ? caller.GetVariable : terminal.Environment;

    /// <summary>Absolute path of the state folder for a daemon started by this user.</summary>
    public string StateFolder => StateFolderResolver.Resolve(stateOption, terminal.Environment, IsRoot);

    /// <summary>Absolute path of the state folder of the daemon to connect to.</summary>
    public string DaemonFolder =>
        StateFolderResolver.ResolveForClient(stateOption, terminal.Environment, IsRoot, Directory.Exists);

    public CliSession WithTerminal(Terminal other) => new(other, json, isWide, stateOption, cancellation);

    /// <summary>A hint to print after Ctrl-C; empty for none.</summary>
    public string AfterInterrupt { get; set; } = "";

    /// <summary>Sets the Ctrl-C message to warn that the daemon may still apply the request about to be sent.</summary>
    /// <param name="check">The full command line that shows whether it did.</param>
    public void BeginChange(string check) =>
        AfterInterrupt = $"the daemon may still apply the change; check with '{check}'";

    /// <exception cref="CliException">The daemon is unreachable.</exception>
    public Task<DaemonConnection> ConnectAsync() =>
        DaemonConnection.OpenAsync(DaemonFolder, terminal.Clock, cancellation);

    /// <summary>
    /// Prints the result on stdout, as text or, with <c>--json</c>, as one JSON object whose "schema" field is
    /// <c>weightswarm.SCHEMA/1</c>.
    /// </summary>
    public void Print(string schema, Action<Utf8JsonWriter> fields, Action<TextOutput> text)
    {
        if (json) JsonOutput.Write(terminal.Out, schema, fields);
        else
        {
            var output = terminal.CreateOutput(isWide);
            text(output);
            output.WriteHiddenColumns();
        }
        terminal.Out.Flush();
    }

    /// <summary>Asks a yes-or-no question on stderr. Enter gives the default, and the end of input means no.</summary>
    public bool Confirm(string question, bool byDefault = false)
    {
        var answer = ReadAnswer($"{question} {(byDefault ? "[Y/n]" : "[y/N]")} ")?.ToLowerInvariant();
        return answer is "y" or "yes" || byDefault && answer is "";
    }

    /// <summary>Prints a prompt on stderr and returns the trimmed answer; null at the end of input.</summary>
    public string? ReadAnswer(string prompt)
    {
        terminal.Error.Write(prompt);
        terminal.Error.Flush();
        return terminal.In.ReadLine()?.Trim();
    }

    /// <summary>Prints a hint on stderr, except with <c>--json</c>.</summary>
    public void PrintHint(string message)
    {
        if (!json) PrintMessage(message);
    }

    public void PrintMessage(string message) => terminal.CreateErrorOutput().Line(message);
}
