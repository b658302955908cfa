using System.CommandLine.Parsing;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Cli.Commands;

/// <summary>Repeats the user's <c>restore</c> or <c>add</c> command for a commit that was found.</summary>
internal static class PinnedCommandFormatter
{
    /// <summary>Replaces the model and <c>--files</c>, and keeps the folder and the other options.</summary>
    public static string Format(CommandResult typed, NameQuery commit, IEnumerable<string> patterns)
    {
        var folders = typed.Command.Arguments.Skip(1).SelectMany(argument => typed.GetResult(argument)?.Tokens ?? [])
            .Select(token => token.Value.StartsWith('-') ? $"./{token.Value}" : token.Value);
        // The output adds --state to every command that it suggests.
        var options = typed.Children.OfType<OptionResult>()
            .Where(given => !given.Implicit && given.Option.Name is not ("--files" or "--state"));
        string[] words = [typed.Command.Name, commit.ToString(), .. folders, .. options.SelectMany(ListWords)];
        return $"weightswarm {string.Join(' ', words.Select(ShellQuoting.Quote))} {NameQuery.FormatFiles(patterns)}"
            .TrimEnd();
    }

    private static IEnumerable<string> ListWords(OptionResult given) => given.Tokens.Count == 0
        ? [given.Option.Name] : given.Tokens.SelectMany(token => new[] { given.Option.Name, token.Value });
}
