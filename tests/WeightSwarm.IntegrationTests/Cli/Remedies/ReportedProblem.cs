using System.Text.Json;

namespace WeightSwarm.IntegrationTests.Cli.Remedies;

/// <summary>One problem as <c>doctor --json</c> prints it. Absent fields are empty.</summary>
internal sealed record ReportedProblem(string Name, string About, string Text, string Remedy, string Command)
{
    public static IReadOnlyList<ReportedProblem> ReadAll(JsonElement doctor) =>
    [
        .. doctor.GetProperty("troubles").EnumerateArray().Select(problem => new ReportedProblem(
            Read(problem, "name"), Read(problem, "about"), Read(problem, "text"), Read(problem, "remedy"),
            Read(problem, "command"))),
    ];

    /// <summary>Returns the first command in the remedy that contains the text, and fails if there is none.</summary>
    public string FindCommand(string text)
    {
        var found = Remedy.Split('`').Where((_, index) => index % 2 == 1)
            .FirstOrDefault(command => command.Contains(text, StringComparison.Ordinal));
        Assert.True(found is not null, $"no command with '{text}' in {this}");
        return found;
    }

    private static string Read(JsonElement problem, string field) =>
        problem.TryGetProperty(field, out var value) ? value.GetString() ?? "" : "";
}
