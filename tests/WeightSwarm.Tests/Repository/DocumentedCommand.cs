using System.Text.RegularExpressions;
using WeightSwarm.Cli;
using WeightSwarm.Cli.Usage;
using WeightSwarm.Tests.Cli;

namespace WeightSwarm.Tests.Repository;

/// <summary>The arguments of a <c>weightswarm</c> command in a page or a message.</summary>
internal sealed record DocumentedCommand(string Arguments)
{
    private static readonly Dictionary<string, string> _samples = new()
    {
        ["SIZE"] = "1GB",
        ["N"] = "3",
        ["TIME"] = "7d",
        ["DURATION"] = "1h",
        ["TOOL"] = "ollama",
    };

    /// <summary>Finds the commands in a line of a shell script. The word as an argument is not one.</summary>
    public static IEnumerable<DocumentedCommand> FindAll(string line) => Regex
        .Matches(line, @"(?:^|^\$|\$\(|&&|;| --)\s*(?:sudo )?(?:\S*/)?weightswarm ((?:'[^']*'|""[^""]*""|[^#<>|&;)])*)")
        .Select(match => new DocumentedCommand(match.Groups[1].Value.Trim()));

    /// <summary>Returns the parser's error, or null. Placeholders such as SIZE get a sample value.</summary>
    public string? FindError()
    {
        using var recording = new RecordingTerminal();
        var commandLine = new CommandLine(
            recording.Terminal, FakeMachine.CreateEmpty(), (_, _, _) => Task.FromResult(0));
        var words = Regex.Matches(Arguments, @"(?:'[^']*'|""[^""]*""|\S)+").Select(word => word.Value.Trim('\'', '"'));
        var parsed = commandLine.Parse([.. words.Select(word => _samples.GetValueOrDefault(word, word))]);
        return TopLevelHelpAction.AsksForAll(parsed) ? null : ParseErrorFormatter.Describe(parsed);
    }

    /// <summary>
    /// Like <see cref="FindError"/>, for a command in a sentence, which may leave out arguments and values.
    /// </summary>
    public string? FindUnknownWord() =>
        FindError() is { } error && error.StartsWith("unknown ", StringComparison.Ordinal) ? error : null;
}
