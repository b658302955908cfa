using System.CommandLine;
using System.Text.Json;
using WeightSwarm.Tests.Repository;

namespace WeightSwarm.IntegrationTests.Cli.Golden;

/// <summary>
/// Compares each command's exit code, piped output and JSON with the .golden files in this folder. Run with
/// RECORD_GOLDEN=1 to rewrite them, then review the diff.
/// </summary>
/// <remarks>
/// A line "$ COMMAND" is a case, and all other lines are recorded. A case runs with every <see cref="ReplyVariant"/>,
/// unless it lists some after " # ". There, "~KEY" marks a JSON value that varies, and "~stdout" the piped output.
/// </remarks>
public sealed class GoldenTests
{
    private const string Prompt = "$ ";

    private static readonly string _folder = RepositoryFiles.Absolute("tests/WeightSwarm.IntegrationTests/Cli/Golden");

    public static TheoryData<string> Files => [.. ListFiles().Select(path => Path.GetFileName(path))];

    [Theory]
    [MemberData(nameof(Files))]
    public async Task Output_MatchesTheRecording(string file)
    {
        var path = Path.Combine(_folder, file);
        await using var rig = new GoldenRig();
        await rig.StartAsync();
        List<string> lines = [];
        foreach (var line in ReadCases(path)) lines.AddRange([Prompt + line, .. await RunCaseAsync(rig, line), ""]);
        lines.RemoveAt(lines.Count - 1);

        if (Environment.GetEnvironmentVariable("RECORD_GOLDEN") == "1") await File.WriteAllLinesAsync(path, lines);
        var expected = await File.ReadAllLinesAsync(path);
        var same = expected.Zip(lines).TakeWhile(pair => pair.First == pair.Second).Count();
        Assert.True(
            expected.SequenceEqual(lines),
            $"{file}:{same + 1} differs; to see every difference, run with RECORD_GOLDEN=1 and use git diff\n" +
            $"expected: {expected.ElementAtOrDefault(same)}\nactual:   {lines.ElementAtOrDefault(same)}");
    }

    [Fact]
    public async Task EveryCommand_HasACase()
    {
        await using var rig = new GoldenRig();
        var root = rig.CreateCommandLine(TextWriter.Null, TextWriter.Null).Root;
        var covered = ListFiles().SelectMany(ReadCases)
            .Select(line => root.Parse(line.Split(" # ")[0]).CommandResult.Command).ToHashSet();

        IEnumerable<string> FindMissing(Command parent) => parent.Subcommands.SelectMany(command =>
            FindMissing(command).Select(name => $"{command.Name} {name}")
                .Concat(command.Action is null || covered.Contains(command) ? [] : [command.Name]));

        RepositoryFiles.AssertNone(
            "add a line '$ COMMAND' to a .golden file, and run these tests with RECORD_GOLDEN=1", FindMissing(root));
    }

    private static string[] ListFiles() => Directory.GetFiles(_folder, "*.golden");

    private static IEnumerable<string> ReadCases(string path) => File.ReadAllLines(path)
        .Where(line => line.StartsWith(Prompt, StringComparison.Ordinal)).Select(line => line[Prompt.Length..]);

    private static async Task<List<string>> RunCaseAsync(GoldenRig rig, string line)
    {
        var parts = line.Split(" # ");
        var words = parts.Skip(1).SelectMany(part => part.Split(' ')).ToLookup(word => word[0] == '~');
        string[] varying = [.. words[true].Select(word => word[1..])];
        var variants = words[false].Any() ? words[false].Select(Enum.Parse<ReplyVariant>)
            : Enum.GetValues<ReplyVariant>();
        List<string> lines = [];
        foreach (var variant in variants)
        {
            var piped = await rig.RunAsync(parts[0], variant);
            var json = await rig.RunAsync($"{parts[0]} --json", variant);
            lines.AddRange(
            [
                $"-- {variant}, piped: exit {piped.ExitCode}",
                .. Prefix("1|", varying.Contains("stdout") ? "" : piped.Output), .. Prefix("2|", piped.Error),
                $"-- {variant}, --json: exit {json.ExitCode}",
                .. Prefix("1|", Normalise(json.Output, varying)), .. Prefix("2|", Normalise(json.Error, varying)),
            ]);
        }
        return lines;
    }

    private static IEnumerable<string> Prefix(string stream, string text) =>
        (text.Length == 0 || text[^1] == '\n' ? text : $"{text} (no newline)\n")
        .Split('\n').SkipLast(1).Select(line => stream + line);

    private static string Normalise(string text, string[] varying)
    {
        if (!text.StartsWith('{')) return text;
        using var document = JsonDocument.Parse(text);
        return Format(document.RootElement, " ", varying) + text[(text.LastIndexOf('}') + 1)..];
    }

    /// <summary>Formats JSON with sorted keys and one line for each object. Values keep their exact spelling.</summary>
    private static string Format(JsonElement value, string indent, string[] varying)
    {
        string Separate(JsonElement child) => HasObject(child) ? $"\n{indent}" : " ";
        string FormatChild(JsonElement child) => Format(child, indent + " ", varying);
        return value.ValueKind switch
        {
            JsonValueKind.Array =>
                $"[{string.Join(',', value.EnumerateArray().Select(item => Separate(item) + FormatChild(item)))} ]",
            JsonValueKind.Object => "{" + string.Join(',', value.EnumerateObject()
                .OrderBy(member => HasObject(member.Value)).ThenBy(member => member.Name, StringComparer.Ordinal)
                .Select(member => $"{Separate(member.Value)}{member.Name}: "
                    + (varying.Contains(member.Name) ? "~" : FormatChild(member.Value)))) + " }",
            _ => value.GetRawText(),
        };
    }

    private static bool HasObject(JsonElement value) => value.ValueKind == JsonValueKind.Object
        || (value.ValueKind == JsonValueKind.Array && value.EnumerateArray().Any(HasObject));
}
