using Google.Protobuf;
using Grpc.Core;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Cli.Output.Json;
using WeightSwarm.Cli.Service;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli;

/// <summary>The context of one command run: its terminal, output format and daemon.</summary>
internal sealed class CliSession(
    Terminal terminal, bool json, bool isWide, string? stateOption, CancellationToken cancellation)
{
    public Terminal Terminal => terminal;

    /// <summary>The last word of the command's path, such as "join" for <c>network join</c>.</summary>
    public string CommandName { get; init; } = "";

    /// <summary>The command as the user typed it; null outside a command line.</summary>
    public System.CommandLine.Parsing.CommandResult? Typed { get; init; }

    public HostMachine Machine { get; init; } = HostMachine.Current;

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
    /// <exception cref="CommandException">SUDO_UID is not a number.</exception>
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
        StateFolderResolver.ResolveForClient(stateOption, terminal.Environment, IsRoot, StateFolderResolver.IsUsed);

    public CliSession WithTerminal(Terminal other) => new(other, json, isWide, stateOption, cancellation)
    {
        CommandName = CommandName,
        Typed = Typed,
        Machine = Machine,
    };

    /// <summary>A hint to print after Ctrl-C; empty for none.</summary>
    public string AfterInterrupt { get; set; } = "";

    /// <summary>Sets the Ctrl-C message to warn that the daemon may still apply the request about to be sent.</summary>
    /// <param name="check">The full command line that shows whether it did.</param>
    public void BeginChange(string check) =>
        AfterInterrupt = $"the daemon may still apply the change; check with '{check}'";

    /// <exception cref="CommandException">The daemon is unreachable or too old.</exception>
    public async Task<DaemonConnection> ConnectAsync()
    {
        var daemon = await ConnectToAnyVersionAsync();
        try
        {
            await daemon.CheckVersionAsync(
                () => new SystemdServiceCheck(Machine, DaemonFolder, cancellation).RestartRemedy);
            return daemon;
        }
        catch
        {
            daemon.Dispose();
            throw;
        }
    }

    /// <summary>Connects without any call, for the commands that examine an old or unresponsive daemon.</summary>
    /// <exception cref="CommandException">The daemon is unreachable.</exception>
    public Task<DaemonConnection> ConnectToAnyVersionAsync() => DaemonConnection.OpenAsync(
        DaemonFolder, () => ServiceAdvice.Start(Machine), terminal.Clock, cancellation);

    /// <summary>Whether a failure to connect means that this machine has no node, not even a stopped one.</summary>
    public bool LacksNode(CommandException error) => error.Code switch
    {
        ErrorCode.NoStateFolder or ErrorCode.StateFolderPathTooLong => true,
        ErrorCode.DaemonUnreachable => !File.Exists(Path.Combine(DaemonFolder, "node.key")),
        _ => false,
    };

    /// <summary>Connects to the daemon for a single call.</summary>
    /// <exception cref="CommandException">The daemon is unreachable.</exception>
    public async Task<TReply> CallAsync<TReply>(Func<DaemonConnection, AsyncUnaryCall<TReply>> call)
    {
        using var daemon = await ConnectAsync();
        return await call(daemon);
    }

    /// <summary>Makes a single call to the daemon and prints the reply.</summary>
    public async Task<ExitCode> PrintReplyAsync<TReply>(
        Func<DaemonConnection, AsyncUnaryCall<TReply>> call, Action<TextOutput, TReply> writeText)
        where TReply : IMessage
    {
        var reply = await CallAsync(call);
        return Print(reply, text => writeText(text, reply));
    }

    /// <summary>
    /// Prints a result on stdout as text or, with <c>--json</c>, as the message, whose type must have a
    /// <c>json_schema</c> option. Returns <see cref="ExitCode.Ok"/>.
    /// </summary>
    public ExitCode Print(IMessage result, Action<TextOutput> writeText)
    {
        if (json) JsonOutput.Write(terminal.Out, result, CommandName);
        else
        {
            var text = terminal.CreateOutput(isWide);
            writeText(text);
            text.WriteHiddenColumns();
        }
        terminal.Out.Flush();
        return ExitCode.Ok;
    }

    /// <summary>Asks a yes-or-no question on stderr. Enter gives the default, and the end of input means no.</summary>
    public bool Confirm(string question, bool byDefault = false)
    {
        while (true)
        {
            var answer = ReadAnswer($"{question} {(byDefault ? "[Y/n]" : "[y/N]")} ")?.ToLowerInvariant();
            if (answer is "") return byDefault;
            if (answer is "y" or "yes") return true;
            // Where no is the default, anything but yes means no.
            if (answer is null or "n" or "no" || !byDefault) return false;
            PrintMessage("Answer y or n.");
        }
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
