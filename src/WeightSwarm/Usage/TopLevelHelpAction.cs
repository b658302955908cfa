using System.CommandLine.Help;
using System.CommandLine.Invocation;
using WeightSwarm.Cli.Service;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Usage;

/// <summary>
/// The top-level help: the everyday commands, on a screen of 80 by 24 characters, or with <c>--all</c> the full list.
/// <see cref="CommandHelpWriter"/> writes the help of a command.
/// </summary>
internal sealed class TopLevelHelpAction(Terminal terminal, HostMachine machine) : SynchronousCommandLineAction
{
    private static readonly (string Command, string Comment)[] _examples =
    [
        ("sudo weightswarm setup", "join a network, donate a disk"),
        ("weightswarm add Qwen/Qwen3-8B", "preserve a model"),
        ("weightswarm restore Qwen/Qwen3-8B ~/qwen", "get it back"),
    ];

    /// <summary>Replaces the parser's default help.</summary>
    public static void Attach(RootCommand root, Terminal terminal, HostMachine machine)
    {
        root.Options.OfType<HelpOption>().Single().Action = new TopLevelHelpAction(terminal, machine);
        root.Options.OfType<VersionOption>().Single().Description = "Print the version, like 'weightswarm version'";
    }

    /// <summary>Whether the command line is <c>help --all</c>. No other use of the root accepts that option.</summary>
    public static bool AsksForAll(ParseResult parsed) =>
        parsed is { Action: TopLevelHelpAction, UnmatchedTokens: ["--all"], CommandResult.Parent: null };

    /// <summary>Lets help be shown even if required arguments are missing.</summary>
    public override bool ClearsParseErrors => true;

    public override int Invoke(ParseResult parseResult)
    {
        var command = parseResult.CommandResult.Command;
        var globalOptions = parseResult.RootCommandResult.Command.Options.Where(option => option.Recursive);
        if (command is RootCommand root) Write(root, terminal);
        else
            new CommandHelpWriter(terminal, machine)
                .Write(CommandHelpInfo.From(command), globalOptions.Select(OptionHelpInfo.From));
        return (int)ExitCode.Ok;
    }

    public static void Write(RootCommand root, Terminal terminal)
    {
        var text = terminal.CreateOutput(isWide: false);
        text.Line(root.Description ?? "");
        text.Line();
        foreach (var command in root.Subcommands.Where(CliCommandFactory.IsEveryday))
            text.Hanging($"  {command.Name,-9} ", GetShortDescription(command));
        text.Line();
        foreach (var (command, comment) in _examples) text.Line($"  {command,-42} # {comment}");
        text.Line();
        text.Line("More: 'weightswarm help COMMAND', 'weightswarm help --all', 'man weightswarm'");
        terminal.Out.Flush();
    }

    public static void WriteAll(RootCommand root, Terminal terminal)
    {
        var text = terminal.CreateOutput(isWide: false);
        text.Line(root.Description ?? "");
        foreach (var group in root.Subcommands.GroupBy(CliCommandFactory.GetHeading))
        {
            text.Line();
            text.Line($"{group.Key}:");
            foreach (var command in group)
                text.Hanging(
                    $"  {string.Join(", ", command.Aliases.Prepend(command.Name)),-13} ", GetShortDescription(command));
        }
        text.Line();
        text.Line("Global options:");
        foreach (var option in root.Options.Where(option => option.Recursive || option is VersionOption))
            text.Hanging($"  {OptionHelpInfo.From(option).Label,-13} ", option.Description ?? "");
        text.Line();
        text.Line("More: 'weightswarm help COMMAND', 'man weightswarm'");
        terminal.Out.Flush();
    }

    /// <summary>Returns the description up to the first semicolon; the command's own help shows the rest.</summary>
    private static string GetShortDescription(Command command) => (command.Description ?? "").Split("; ")[0];
}
