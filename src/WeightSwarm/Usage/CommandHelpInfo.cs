using System.CommandLine.Completions;

namespace WeightSwarm.Cli.Usage;

/// <summary>
/// Describes a command for help, the completion scripts and the man page. <c>CommandPath</c> has a space before each
/// word, as in <c> network create</c>, and is empty for the root. <c>Description</c> is one sentence without a full
/// stop, <c>Options</c> are the command's own, and <c>Arguments</c> are in order.
/// </summary>
internal sealed record CommandHelpInfo(
    string CommandPath, string Description, IReadOnlyList<OptionHelpInfo> Options,
    IReadOnlyList<ArgumentHelpInfo> Arguments, IReadOnlyList<CommandHelpInfo> Subcommands)
{
    /// <summary>The command's other names.</summary>
    public IReadOnlyList<string> Aliases { get; private init; } = [];

    /// <summary>The command's own guide, or the part of its parent's that applies; null if there is neither.</summary>
    public CommandGuide? Guide { get; private init; }

    /// <summary>The last word of the command path.</summary>
    public string Name => CommandPath[(CommandPath.LastIndexOf(' ') + 1)..];

    /// <summary>The form of the command, such as <c>restore [OPTION]... [MODEL] [DIR]</c>.</summary>
    public string Synopsis => CommandPath.TrimStart() + (Options.Count > 0 ? " [OPTION]..." : "")
        + (Subcommands.Count == 0 ? ArgumentSynopsis : NeedsSubcommand ? " COMMAND" : " [COMMAND]");

    /// <summary>The arguments' placeholders, each with a space before it.</summary>
    public string ArgumentSynopsis => string.Concat(Arguments.Select(argument => $" {argument.Synopsis}"));

    /// <summary>This command and all its descendants.</summary>
    public IEnumerable<CommandHelpInfo> All => Subcommands.SelectMany(subcommand => subcommand.All).Prepend(this);

    private bool NeedsSubcommand { get; init; }

    /// <summary>Describes a command, omitting hidden subcommands, options and arguments.</summary>
    public static CommandHelpInfo From(Command command)
    {
        var guided = command as GuidedCommand;
        var options = command.Options.Where(option => !option.Hidden)
            .Select(option => OptionHelpInfo.From(option) with { Heading = guided?.FindHeading(option) });
        return new(
            GetPath(command), TrimFullStop(command.Description), [.. options], DescribeArguments(command),
            [.. command.Subcommands.Where(subcommand => !subcommand.Hidden).Select(From)])
        {
            Aliases = [.. command.Aliases],
            Guide = FindGuide(command),
            NeedsSubcommand = command.Action is null,
        };
    }

    /// <summary>
    /// Returns the tree as a shell completes it: each alias is a command of its own, and so is <c>help</c>.
    /// </summary>
    public CommandHelpInfo ForCompletion()
    {
        var commands = Subcommands.SelectMany(
            command => command.Aliases.Prepend(command.Name).Select(name => command.MoveTo($" {name}"))).ToList();
        var help = new CommandHelpInfo("", "Show a command's options and examples", [], [], commands);
        var all = new OptionHelpInfo(["--all"], Value: null, "List all commands", IsGlobal: false);
        return this with { Subcommands = [.. commands, help.WithoutSyntax().MoveTo(" help") with { Options = [all] }] };
    }

    internal static string TrimFullStop(string? description) => (description ?? "").TrimEnd('.');

    private CommandHelpInfo MoveTo(string path) => this with
    {
        CommandPath = path,
        Subcommands = [.. Subcommands.Select(command => command.MoveTo($"{path} {command.Name}"))],
    };

    private CommandHelpInfo WithoutSyntax() => this with
    {
        Options = [],
        Arguments = [],
        Subcommands = [.. Subcommands.Select(command => command.WithoutSyntax())],
    };

    private static Command? FindParent(Command command) => command.Parents.OfType<Command>().FirstOrDefault();

    private static string GetPath(Command command) =>
        FindParent(command) is { } parent ? $"{GetPath(parent)} {command.Name}" : "";

    private static CommandGuide? FindGuide(Command command)
    {
        if (command is GuidedCommand guided) return guided.Guide;
        return FindParent(command) is { } parent ? FindGuide(parent)?.ForSubcommand(GetPath(command)) : null;
    }

    private static List<ArgumentHelpInfo> DescribeArguments(Command command)
    {
        List<ArgumentHelpInfo> described = [];
        foreach (var argument in command.Arguments.Where(argument => !argument.Hidden))
            described.Add(ArgumentHelpInfo.From(argument, described.LastOrDefault()));
        return described;
    }
}

/// <summary>Describes a command-line option for help, the completion scripts and the man page.</summary>
/// <param name="Names">The names, longest first.</param>
/// <param name="Value">The option's value; null for a switch.</param>
/// <param name="Description">One sentence without a full stop.</param>
/// <param name="IsGlobal">Whether every command accepts it.</param>
internal sealed record OptionHelpInfo(
    IReadOnlyList<string> Names, ArgumentHelpInfo? Value, string Description, bool IsGlobal)
{
    /// <summary>The heading of the option's group; null if it is in none.</summary>
    public string? Heading { get; init; }

    /// <summary>The names and the placeholder, such as <c>--licence, --license SPDX</c>.</summary>
    public string Label => $"{string.Join(", ", Names)} {Value?.Name}".TrimEnd();

    public static OptionHelpInfo From(Option option) => new(
        // Omit aliases from other platforms, such as /h and -?.
        [.. option.Aliases.Prepend(option.Name).Distinct().Where(name => name[0] == '-' && name != "-?")
            .OrderByDescending(name => name.Length)],
        option.Arity.MaximumNumberOfValues == 0 || option.ValueType == typeof(bool)
            ? null : ArgumentHelpInfo.From(option),
        CommandHelpInfo.TrimFullStop(option.Description) + (option.Required ? " (required)" : ""), option.Recursive);
}

/// <summary>Describes a positional argument or an option's value.</summary>
/// <param name="Name">The placeholder shown in the help, such as <c>SIZE</c>.</param>
/// <param name="Description">One sentence without a full stop.</param>
/// <param name="Choices">The fixed words that it accepts, possibly besides other values.</param>
/// <param name="IsOptional">Whether it may be omitted.</param>
/// <param name="Repeats">Whether it may be repeated.</param>
internal sealed record ArgumentHelpInfo(
    string Name, string Description, IReadOnlyList<string> Choices, bool IsOptional, bool Repeats)
{
    private static readonly string[] _paths = ["PATH", "DIR", "FILE", "DISK"];

    /// <summary>The fixed words that it accepts after certain words of the previous argument.</summary>
    public IReadOnlyList<DependentChoices> DependentChoices { get; private init; } = [];

    /// <summary>The placeholder with its marks for repetition and omission, such as <c>[MODEL...]</c>.</summary>
    public string Synopsis => (IsOptional ? "[" : "") + Name + (Repeats ? "..." : "") + (IsOptional ? "]" : "");

    /// <summary>Whether the value can be a path, judging by its name or description.</summary>
    public bool IsPath => $"{Name} {Description}".Split(' ', ',', ';', ':', '|').Any(word => _paths.Contains(word));

    /// <summary>Whether this argument takes a catalogued model's name, which the shell can then complete.</summary>
    public bool IsModel => Name == "MODEL" && !IsPath;

    public static ArgumentHelpInfo From(Argument argument, ArgumentHelpInfo? previous) => new(
        argument.HelpName ?? argument.Name, CommandHelpInfo.TrimFullStop(argument.Description),
        GetLabels(argument.GetCompletions(CompletionContext.Empty)),
        argument.Arity.MinimumNumberOfValues == 0, argument.Arity.MaximumNumberOfValues > 1)
    {
        DependentChoices = argument is not DependentArgument dependent ? [] :
        [
            .. from word in previous!.Choices
               group word by string.Join(' ', dependent.ListChoicesAfter(word)) into after
               where after.Key.Length > 0
               select new DependentChoices([.. after], after.Key.Split(' ')),
        ],
    };

    public static ArgumentHelpInfo From(Option option)
    {
        var choices = GetLabels(option.GetCompletions(CompletionContext.Empty));
        var name = choices.Length > 0 ? string.Join('|', choices) : option.Name.TrimStart('-').ToUpperInvariant();
        return new(
            option.HelpName ?? name, "", choices, IsOptional: false, Repeats: option.Arity.MaximumNumberOfValues > 1);
    }

    private static string[] GetLabels(IEnumerable<CompletionItem> items) => [.. items.Select(item => item.Label)];
}

/// <summary>The words that an argument accepts if the previous argument is one of <c>After</c>.</summary>
internal sealed record DependentChoices(IReadOnlyList<string> After, IReadOnlyList<string> Choices);
