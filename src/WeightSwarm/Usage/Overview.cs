using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;

namespace WeightSwarm.Cli.Usage;

/// <summary>The help of the program itself: its verbs, ordered by what somebody wants to do.</summary>
/// <param name="terminal">Where it goes.</param>
/// <param name="others">The help of each verb.</param>
internal sealed class Overview(Terminal terminal, HelpAction others) : SynchronousCommandLineAction
{
    private static readonly (string Heading, string[] Verbs)[] _groups =
    [
        ("Begin", ["network", "invite", "donate", "add"]),
        ("Look after it",
            ["open", "status", "doctor", "notify", "health", "ls", "show", "jobs", "peers", "donations"]),
        ("Get models back, and check them", ["restore", "env", "export", "find", "verify"]),
        ("Share more, or less",
            ["adopt", "unshare", "limits", "pause", "resume", "decline", "declined", "accept", "drain"]),
        ("Decide what the network keeps", ["proposals", "withdraw"]),
        ("Understand what it does", ["why", "plan", "labels"]),
        ("Set this machine up", ["daemon", "service", "config", "completion", "manual", "version"]),
    ];

    /// <summary>Puts it in place of the list that the parser makes.</summary>
    public static void Attach(RootCommand root, Terminal terminal)
    {
        var help = root.Options.OfType<HelpOption>().Single();
        help.Action = new Overview(terminal, (HelpAction)help.Action!);
    }

    /// <summary>Whoever asks for help need not give what the verb takes.</summary>
    public override bool ClearsParseErrors => true;

    /// <inheritdoc/>
    public override int Invoke(ParseResult parseResult)
    {
        if (parseResult.CommandResult.Command is not RootCommand root) return others.Invoke(parseResult);
        Write(root, terminal);
        return (int)ExitCode.Ok;
    }

    /// <summary>Prints it.</summary>
    public static void Write(RootCommand root, Terminal terminal)
    {
        var text = terminal.Text(isWide: false);
        text.Line(root.Description ?? "");
        var others = root.Subcommands.Select(verb => verb.Name).Except(_groups.SelectMany(group => group.Verbs));
        foreach (var (heading, verbs) in _groups.Append(("More", [.. others])))
        {
            var known = root.Subcommands.Where(verb => verbs.Contains(verb.Name) && !verb.Hidden).ToList();
            if (known.Count == 0) continue;
            text.Line();
            text.Line($"{heading}:");
            foreach (var verb in known.OrderBy(verb => Array.IndexOf(verbs, verb.Name)))
                text.Hanging($"  {string.Join(", ", verb.Aliases.Prepend(verb.Name)),-13} ", Brief(verb));
        }
        text.Line();
        text.Line("With every verb:");
        foreach (var option in root.Options.Where(option => option.Recursive || option is VersionOption))
            text.Hanging($"  {option.Name,-13} ", option.Description ?? "");
        text.Line();
        text.Line("'weightswarm VERB --help' explains a verb. The manual: man weightswarm, or weightswarm manual");
        terminal.Out.Flush();
    }

    /// <summary>What it does; the help of the verb itself says more behind a semicolon.</summary>
    private static string Brief(Command verb) => (verb.Description ?? "").Split("; ")[0];
}
