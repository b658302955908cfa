using System.CommandLine.Parsing;
using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Cli;

/// <summary>Explains command-line parse errors and suggests corrections.</summary>
internal static class ParseErrorFormatter
{
    /// <summary>Returns an error message that ends with a pointer to the help, or null if there is no error.</summary>
    public static string? Describe(ParseResult parsed)
    {
        var command = parsed.CommandResult;
        var help = $"see '{string.Join(' ', GetPath(command).Prepend("weightswarm"))} --help'";
        // The parser reports an unknown command as a missing one, and may take an unknown option for an argument.
        var suspects = parsed.Tokens.TakeWhile(token => token.Type != TokenType.DoubleDash)
            .Where(token => token.Type == TokenType.Argument && token.Value is ['-', _, ..])
            .Select(token => token.Value).Concat(parsed.UnmatchedTokens).ToHashSet();
        var unknown = parsed.Tokens.Select(token => token.Value).FirstOrDefault(suspects.Contains);
        if (unknown is not null)
            return $"unknown command or option '{unknown}': " +
                $"{NameSuggestions.FormatQuestion(Suggest(unknown, command))}{help}";
        if (parsed.Errors.Count == 0) return null;
        var words = parsed.Errors[0].Message.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        return $"{string.Join(' ', words).TrimEnd('.')}: {help}";
    }

    private static IReadOnlyList<string> Suggest(string input, CommandResult at)
    {
        if (input.StartsWith('-')) return NameSuggestions.Find(input.Split('=')[0], ListOptions(at));
        if (at.Command.Subcommands.Count == 0) return [];
        // Subcommands have this name too, but on its own it is almost always meant for a model.
        if (at.Parent is null && input is ("remove" or "delete")) return ["unshare"];
        var here = ListSubcommands(at.Command, GetPath(at), recursive: false).ToList();
        var everywhere = ListSubcommands(GetAncestors(at).Last().Command, [], recursive: true).ToList();
        // Prefer exact matches at any level: "join" more likely means "network join" than "jobs".
        return new[] { FindExactMatches(input, here), FindExactMatches(input, everywhere), here, everywhere }
            .Select(commands => Suggest(input, commands)).FirstOrDefault(near => near.Count > 0) ?? [];
    }

    private static IEnumerable<(string Word, string FullName)> FindExactMatches(
        string input, IEnumerable<(string Word, string FullName)> commands) =>
        commands.Where(group => group.Word.Equals(input, StringComparison.OrdinalIgnoreCase));

    private static IReadOnlyList<string> Suggest(string input, IEnumerable<(string Word, string FullName)> commands)
    {
        var byWord = commands.ToLookup(group => group.Word, group => group.FullName);
        return [.. NameSuggestions.Find(input, byWord.Select(group => group.Key)).SelectMany(word => byWord[word])
            .Distinct()];
    }

    /// <summary>Returns each subcommand's name and aliases, paired with its full command path.</summary>
    private static IEnumerable<(string Word, string FullName)> ListSubcommands(
        Command command, string[] path, bool recursive)
    {
        foreach (var group in command.Subcommands)
        {
            string[] fullPath = [.. path, group.Name];
            foreach (var word in group.Aliases.Prepend(group.Name)) yield return (word, string.Join(' ', fullPath));
            if (!recursive) continue;
            foreach (var below in ListSubcommands(group, fullPath, recursive)) yield return below;
        }
    }

    private static IEnumerable<string> ListOptions(CommandResult at) => GetAncestors(at)
        .SelectMany(result => result.Command.Options.Where(option => result == at || option.Recursive))
        .Select(option => option.Name);

    /// <summary>Returns the command path, without the program name.</summary>
    private static string[] GetPath(CommandResult at) =>
        [.. GetAncestors(at).Select(result => result.Command.Name).SkipLast(1).Reverse()];

    private static IEnumerable<CommandResult> GetAncestors(CommandResult result)
    {
        for (var at = result; at is not null; at = at.Parent as CommandResult) yield return at;
    }
}
