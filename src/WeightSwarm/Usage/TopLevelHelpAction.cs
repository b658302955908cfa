using System.CommandLine.Help;
using System.CommandLine.Invocation;

namespace WeightSwarm.Cli.Usage;

/// <summary>The top-level help, which groups commands by task. Subcommands use the default help action.</summary>
internal sealed class TopLevelHelpAction(Terminal terminal, HelpAction others) : SynchronousCommandLineAction
{
    /// <summary>Replaces the parser's default top-level help.</summary>
    public static void Attach(RootCommand root, Terminal terminal)
    {
        var help = root.Options.OfType<HelpOption>().Single();
        help.Action = new TopLevelHelpAction(terminal, (HelpAction)help.Action!);
    }

    /// <summary>Lets help be shown even if required arguments are missing.</summary>
    public override bool ClearsParseErrors => true;

    public override int Invoke(ParseResult parseResult)
    {
        if (parseResult.CommandResult.Command is not RootCommand root) return others.Invoke(parseResult);
        Write(root, terminal);
        return (int)ExitCode.Ok;
    }

    public static void Write(RootCommand root, Terminal terminal)
    {
        var text = terminal.CreateOutput(isWide: false);
        text.Line(root.Description ?? "");
        foreach (var group in root.Subcommands.Where(command => !command.Hidden).GroupBy(CliCommandFactory.GetHeading))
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
            text.Hanging($"  {option.Name,-13} ", option.Description ?? "");
        text.Line();
        text.Line("Run 'weightswarm COMMAND --help' for help on a command, or 'man weightswarm' or 'weightswarm " +
            "manual' for the manual.");
        terminal.Out.Flush();
    }

    /// <summary>Returns the description up to the first semicolon; the command's own help shows the rest.</summary>
    private static string GetShortDescription(Command command) => (command.Description ?? "").Split("; ")[0];
}
