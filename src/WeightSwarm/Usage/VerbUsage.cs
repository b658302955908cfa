using System.CommandLine;
using System.CommandLine.Completions;
using System.CommandLine.Help;

namespace WeightSwarm.Cli.Usage;

/// <summary>Describes a command and its syntax, as input for the completion scripts and the manual page.</summary>
/// <param name="Words">The command path with a space before each word, such as <c> network create</c>; empty for the
/// root.</param>
/// <param name="Description">One sentence without a full stop.</param>
/// <param name="Options">This command's own options.</param>
/// <param name="Arguments">The arguments, in order.</param>
/// <param name="Verbs">The subcommands.</param>
internal sealed record VerbUsage(
    string Words, string Description, IReadOnlyList<OptionUsage> Options, IReadOnlyList<ValueUsage> Arguments,
    IReadOnlyList<VerbUsage> Verbs)
{
    /// <summary>The last word of the command path.</summary>
    public string Name => Words[(Words.LastIndexOf(' ') + 1)..];

    /// <summary>This command and all its descendants.</summary>
    public IEnumerable<VerbUsage> All => Verbs.SelectMany(verb => verb.All).Prepend(this);

    /// <summary>Describes a command, omitting hidden subcommands, options and arguments.</summary>
    public static VerbUsage Of(Command command, string words = "") => new(
        words, Sentence(command.Description),
        [.. command.Options.Where(option => !option.Hidden).Select(OptionUsage.Of)],
        [.. command.Arguments.Where(argument => !argument.Hidden).Select(ValueUsage.Of)],
        [.. command.Subcommands.Where(verb => !verb.Hidden).Select(verb => Of(verb, $"{words} {verb.Name}"))]);

    internal static string Sentence(string? description) => (description ?? "").TrimEnd('.');
}

/// <summary>Describes an option.</summary>
/// <param name="Names">The names, longest first.</param>
/// <param name="Value">The option's value; null for a switch.</param>
/// <param name="Description">One sentence without a full stop.</param>
/// <param name="IsCommon">Whether every command accepts it.</param>
internal sealed record OptionUsage(IReadOnlyList<string> Names, ValueUsage? Value, string Description, bool IsCommon)
{
    public static OptionUsage Of(Option option) => new(
        // Omit aliases from other platforms, such as /h and -?.
        [.. option.Aliases.Prepend(option.Name).Distinct().Where(name => name[0] == '-' && name != "-?")
            .OrderByDescending(name => name.Length)],
        option is HelpOption || option.ValueType == typeof(bool) ? null : ValueUsage.Of(option),
        VerbUsage.Sentence(option.Description), option.Recursive);
}

/// <summary>Describes an argument or an option's value.</summary>
/// <param name="Name">The placeholder shown in the help, such as <c>SIZE</c>.</param>
/// <param name="Description">One sentence without a full stop.</param>
/// <param name="Choices">The allowed values; empty if unrestricted.</param>
/// <param name="IsOptional">Whether it may be omitted.</param>
/// <param name="Repeats">Whether it may be repeated.</param>
internal sealed record ValueUsage(
    string Name, string Description, IReadOnlyList<string> Choices, bool IsOptional, bool Repeats)
{
    private static readonly string[] _paths = ["PATH", "DIR", "FILE"];

    /// <summary>Whether the value can be a path, judging by its name or description.</summary>
    public bool IsPath => _paths.Contains(Name)
        || Description.Split(' ', ',', ';', ':').Any(word => _paths.Contains(word));

    /// <summary>Whether the value is a catalogued model.</summary>
    public bool IsModel => Name == "MODEL" && !IsPath;

    public static ValueUsage Of(Argument argument) => new(
        argument.HelpName ?? argument.Name, VerbUsage.Sentence(argument.Description),
        Labels(argument.GetCompletions(CompletionContext.Empty)),
        argument.Arity.MinimumNumberOfValues == 0, argument.Arity.MaximumNumberOfValues > 1);

    public static ValueUsage Of(Option option)
    {
        var choices = Labels(option.GetCompletions(CompletionContext.Empty));
        var name = choices.Length > 0 ? string.Join('|', choices) : option.Name.TrimStart('-').ToUpperInvariant();
        return new(
            option.HelpName ?? name, "", choices, IsOptional: false, Repeats: option.Arity.MaximumNumberOfValues > 1);
    }

    private static string[] Labels(IEnumerable<CompletionItem> items) => [.. items.Select(item => item.Label)];
}
