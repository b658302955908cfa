using System.CommandLine;
using System.Text.RegularExpressions;
using WeightSwarm.Cli;
using WeightSwarm.Tests.Cli;

namespace WeightSwarm.Tests.Repository;

/// <summary>
/// Owners read of copies and of the parts of a model; the terms of those who build the program are in its code, its
/// JSON and its log.
/// </summary>
public sealed partial class EverydayWordsTests
{
    private const string Reason =
        "say it as an owner would: copies, parts, checked, not checked yet, same home or provider, network rules";

    // Where sentences for owners are written.
    private static readonly string[] _rooms =
    [
        "src/WeightSwarm", "src/WeightSwarm.Node/Control", "src/WeightSwarm.Node/Troubles",
        "src/WeightSwarm.Node/Pausing", "src/WeightSwarm.Node/Settings",
        "src/WeightSwarm.Core/Planning/Taking",
    ];

    // The one explains the fields of the JSON; the other takes the verdict off a reason.
    private static readonly string[] _exempt =
        ["src/WeightSwarm.Node/Control/HealthReader.cs", "src/WeightSwarm.Node/Control/WhyReplies.cs"];

    [Fact]
    public void Help_HasNoneOfTheEngineersTerms()
    {
        using var terminal = new RecordingTerminal();
        var root = new CommandLine(terminal.Terminal, FakeMachine.Bare(), (_, _, _) => Task.FromResult(0)).Root;
        RepositoryFiles.AssertNone(Reason, Helps(root).Where(help => Terms().IsMatch(help)));
    }

    [Fact]
    public void Sentences_HaveNoneOfTheEngineersTerms() => RepositoryFiles.AssertNone(
        Reason,
        from room in _rooms
        from path in RepositoryFiles.Below(room, ".cs").Except(_exempt)
        from line in RepositoryFiles.Lines(path).Select((text, index) => (Text: text, Number: index + 1))
        where !line.Text.TrimStart().StartsWith("//", StringComparison.Ordinal) && HasTerm(line.Text)
        select $"{path}:{line.Number}: {line.Text.Trim()}");

    [Theory]
    [InlineData("text.Line(\"a slice\");", true)]
    [InlineData("text.Line($\"{Words.Count(model.Slices, \"slice\")}, all right\");", true)]
    [InlineData("text.Line($\"{Words.Count(model.Slices, \"part\")}, all right\");", false)]
    [InlineData("json.WriteNumber(\"slices\", model.Slices);", false)]
    [InlineData("Hint(\"found one with --pace drill\");", false)]
    public void ATerm_IsFoundInSentencesAlone(string line, bool isFound) => Assert.Equal(isFound, HasTerm(line));

    private static IEnumerable<string> Helps(Command command) =>
    [
        $"{command.Name}: {command.Description}",
        .. command.Options.Select(option => $"{command.Name} {option.Name}: {option.Description}"),
        .. command.Arguments.Select(argument => $"{command.Name} {argument.Name}: {argument.Description}"),
        .. command.Subcommands.SelectMany(Helps),
    ];

    /// <summary>A word alone is a name in JSON, unless it is counted.</summary>
    private static bool HasTerm(string line) => CountedTerms().IsMatch(line) || Literals().Matches(line)
        .Select(literal => Holes().Replace(literal.Groups[1].Value, ""))
        .Any(text => text.Trim().Contains(' ') && Terms().IsMatch(text));

    [GeneratedRegex(@"(?<![-\w])(counted|claim(s|ed)?|slices?|pace|failure domains?|charter|U[0-5])\b")]
    private static partial Regex Terms();

    [GeneratedRegex(@"Count\([^""]*""(slice|claim)")]
    private static partial Regex CountedTerms();

    [GeneratedRegex(@"""((?:[^""\\]|\\.)*)""")]
    private static partial Regex Literals();

    // What stands in the braces of an interpolated text, also where a text in it parts the two.
    [GeneratedRegex(@"^[^{}]*\}|\{[^{}]*\}|\{[^{}]*$")]
    private static partial Regex Holes();
}
