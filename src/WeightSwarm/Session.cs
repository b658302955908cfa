using System.Text.Json;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;

namespace WeightSwarm.Cli;

/// <summary>One run of one verb: where it prints, in which form, and which daemon it talks to.</summary>
internal sealed class Session(
    Terminal terminal, bool json, bool isWide, string? stateOption, CancellationToken cancellation)
{
    public Terminal Terminal => terminal;

    public bool Json => json;

    /// <summary>Whether all is to be shown, however wide that is.</summary>
    public bool IsWide => isWide;

    /// <summary>What <c>--state</c> said, if it was given.</summary>
    public string? StateOption => stateOption;

    public CancellationToken Cancellation => cancellation;

    /// <summary>Whether somebody is there who can answer a question.</summary>
    public bool CanAsk => terminal is { InIsTerminal: true, ErrorIsTerminal: true } && !json;

    /// <summary>Whether root runs it, as with sudo.</summary>
    public static bool IsRoot => Environment.IsPrivilegedProcess;

    /// <summary>Where a daemon that this user starts keeps its state; absolute.</summary>
    public string StateFolder => StateFolderChoice.Of(stateOption, terminal.Environment, IsRoot);

    /// <summary>The state folder of the daemon that is meant; absolute.</summary>
    public string DaemonFolder =>
        StateFolderChoice.OfDaemon(stateOption, terminal.Environment, IsRoot, Directory.Exists);

    /// <summary>The same run, printing elsewhere.</summary>
    public Session On(Terminal other) => new(other, json, isWide, stateOption, cancellation);

    /// <summary>What a person may do after Ctrl-C; empty: nothing is left to be done.</summary>
    public string AfterInterrupt { get; set; } = "";

    /// <summary>Makes Ctrl-C report that the request about to be sent may still take effect.</summary>
    /// <param name="check">The full command line that shows whether it did.</param>
    public void BeginChange(string check) =>
        AfterInterrupt = $"the daemon may still apply the change; check with '{check}'";

    /// <summary>Connects to the daemon that is meant.</summary>
    /// <exception cref="CliException">None answers.</exception>
    public Task<DaemonConnection> ConnectAsync() =>
        DaemonConnection.OpenAsync(DaemonFolder, terminal.Clock, cancellation);

    /// <summary>Prints data on stdout: as one JSON object with <c>--json</c>, as text for people without.</summary>
    /// <param name="schema">The verb in the name of the schema.</param>
    /// <param name="fields">Writes the fields of the object.</param>
    /// <param name="text">Writes the text.</param>
    public void Print(string schema, Action<Utf8JsonWriter> fields, Action<TextOutput> text)
    {
        if (json) JsonOutput.Write(terminal.Out, schema, fields);
        else
        {
            var output = terminal.Text(isWide);
            text(output);
            output.End();
        }
        terminal.Out.Flush();
    }

    /// <summary>Says what a person may do next, on stderr; programs are not told.</summary>
    public void Hint(string message)
    {
        if (!json) Say(message);
    }

    /// <summary>Says something beside the data, on stderr.</summary>
    public void Say(string message) => terminal.Aside().Line(message);
}
