using System.CommandLine.Parsing;

namespace WeightSwarm.Cli.Commands;

/// <summary>
/// Declares options and arguments. The parameters come in the order that help shows them: the name, the placeholder
/// for the value, and the description.
/// </summary>
internal static class Syntax
{
    /// <summary>Creates an option that is on or off. A <c>true</c> or <c>false</c> after it is its value.</summary>
    public static Option<bool> Flag(string name, string description, string? alias = null) =>
        new(name, alias is null ? [] : [alias]) { Description = description };

    /// <summary>Creates a flag that never takes a value, so the next word is always a separate argument.</summary>
    public static Option<bool> BareFlag(string name, string description) =>
        new(name) { Description = description, Arity = ArgumentArity.Zero };

    /// <summary>Creates an option whose value is null or zero if it is omitted.</summary>
    public static Option<T> Value<T>(
        string name, string placeholder, string description, Func<ArgumentResult, T?>? parse = null) =>
        new(name) { Description = description, HelpName = placeholder, CustomParser = parse };

    /// <summary>Creates an option whose text is empty if it is omitted.</summary>
    public static Option<string> TextOrEmpty(string name, string placeholder, string description) =>
        new(name) { Description = description, HelpName = placeholder, DefaultValueFactory = _ => "" };

    /// <summary>Creates an option that may be repeated, with one value each time.</summary>
    public static Option<string[]> Repeated(string name, string placeholder, string description) =>
        new(name) { Description = description, HelpName = placeholder, Arity = ArgumentArity.OneOrMore };

    /// <summary>Creates an option that takes one of the given words.</summary>
    public static Option<string> Choice(string name, string[] choices, string description) =>
        new Option<string>(name) { Description = description }.AcceptOnlyFromAmong(choices);

    /// <summary>Creates an option for a size such as 500GB, in bytes; 0 if omitted.</summary>
    public static Option<ulong> Size(string name, string description) =>
        Value(name, "SIZE", description, CommonOptions.ParseSize);

    /// <summary>Creates an option for a duration such as 36h, in seconds; 0 if omitted.</summary>
    public static Option<ulong> Duration(string name, string description) =>
        Value(name, "DURATION", description, CommonOptions.ParseDuration);

    /// <summary>Creates a required argument.</summary>
    public static Argument<string> Argument(string name, string description) => new(name) { Description = description };

    /// <summary>Creates an argument that is null if it is omitted.</summary>
    public static Argument<string?> OptionalArgument(string name, string description) =>
        new(name) { Description = description, Arity = ArgumentArity.ZeroOrOne };

    /// <summary>Creates an argument that takes one or more words.</summary>
    public static Argument<string[]> Arguments(string name, string description) =>
        new(name) { Description = description, Arity = ArgumentArity.OneOrMore };

    /// <summary>Creates an argument that takes any number of words, including none.</summary>
    public static Argument<string[]> OptionalArguments(string name, string description) =>
        new(name) { Description = description, Arity = ArgumentArity.ZeroOrMore };
}
