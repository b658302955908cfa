using System.CommandLine.Completions;
using System.CommandLine.Help;

namespace WeightSwarm.Cli.Usage;

/// <summary>
/// Describes a command for the completion scripts and the manual page. <c>CommandPath</c> has a space before each word,
/// as in <c> network create</c>, and is empty for the root. <c>Description</c> is one sentence without a full stop,
/// <c>Options</c> are the command's own, and <c>Arguments</c> are in order.
/// </summary>
internal sealed record CommandHelpInfo(
    string CommandPath, string Description, IReadOnlyList<OptionHelpInfo> Options,
    IReadOnlyList<ArgumentHelpInfo> Arguments, IReadOnlyList<CommandHelpInfo> Subcommands)
{
    /// <summary>The last word of the command path.</summary>
    public string Name => CommandPath[(CommandPath.LastIndexOf(' ') + 1)..];

    /// <summary>This command and all its descendants.</summary>
    public IEnumerable<CommandHelpInfo> All => Subcommands.SelectMany(subcommand => subcommand.All).Prepend(this);

    /// <summary>Describes a command, omitting hidden subcommands, options and arguments.</summary>
    public static CommandHelpInfo From(Command command, string commandPath = "") => new(
        commandPath, TrimFullStop(command.Description),
        [.. command.Options.Where(option => !option.Hidden).Select(OptionHelpInfo.From)],
        [.. command.Arguments.Where(argument => !argument.Hidden).Select(ArgumentHelpInfo.From)],
        [.. command.Subcommands.Where(subcommand => !subcommand.Hidden)
            .Select(subcommand => From(subcommand, $"{commandPath} {subcommand.Name}"))]);

    internal static string TrimFullStop(string? description) => (description ?? "").TrimEnd('.');
}

/// <summary>Describes a command-line option for the completion scripts and the manual page.</summary>
/// <param name="Names">The names, longest first.</param>
/// <param name="Value">The option's value; null for a switch.</param>
/// <param name="Description">One sentence without a full stop.</param>
/// <param name="IsGlobal">Whether every command accepts it.</param>
internal sealed record OptionHelpInfo(
    IReadOnlyList<string> Names, ArgumentHelpInfo? Value, string Description, bool IsGlobal)
{
    public static OptionHelpInfo From(Option option) => new(
        // Omit aliases from other platforms, such as /h and -?.
        [.. option.Aliases.Prepend(option.Name).Distinct().Where(name => name[0] == '-' && name != "-?")
            .OrderByDescending(name => name.Length)],
        option is HelpOption || option.ValueType == typeof(bool) ? null : ArgumentHelpInfo.From(option),
        CommandHelpInfo.TrimFullStop(option.Description), option.Recursive);
}

/// <summary>Describes a positional argument or option value for completion scripts and the manual page.</summary>
/// <param name="Name">The placeholder shown in the help, such as <c>SIZE</c>.</param>
/// <param name="Description">One sentence without a full stop.</param>
/// <param name="Choices">The allowed values; empty if unrestricted.</param>
/// <param name="IsOptional">Whether it may be omitted.</param>
/// <param name="Repeats">Whether it may be repeated.</param>
internal sealed record ArgumentHelpInfo(
    string Name, string Description, IReadOnlyList<string> Choices, bool IsOptional, bool Repeats)
{
    private static readonly string[] _paths = ["PATH", "DIR", "FILE"];

    /// <summary>Whether the value can be a path, judging by its name or description.</summary>
    public bool IsPath => _paths.Contains(Name)
        || Description.Split(' ', ',', ';', ':').Any(word => _paths.Contains(word));

    /// <summary>Whether this argument takes a catalogued model's name, which the shell can then complete.</summary>
    public bool IsModel => Name == "MODEL" && !IsPath;

    public static ArgumentHelpInfo From(Argument argument) => new(
        argument.HelpName ?? argument.Name, CommandHelpInfo.TrimFullStop(argument.Description),
        GetLabels(argument.GetCompletions(CompletionContext.Empty)),
        argument.Arity.MinimumNumberOfValues == 0, argument.Arity.MaximumNumberOfValues > 1);

    public static ArgumentHelpInfo From(Option option)
    {
        var choices = GetLabels(option.GetCompletions(CompletionContext.Empty));
        var name = choices.Length > 0 ? string.Join('|', choices) : option.Name.TrimStart('-').ToUpperInvariant();
        return new(
            option.HelpName ?? name, "", choices, IsOptional: false, Repeats: option.Arity.MaximumNumberOfValues > 1);
    }

    private static string[] GetLabels(IEnumerable<CompletionItem> items) => [.. items.Select(item => item.Label)];
}
