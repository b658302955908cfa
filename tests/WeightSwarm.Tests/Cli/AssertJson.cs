using System.Text.Json.Nodes;

namespace WeightSwarm.Tests.Cli;

internal static class AssertJson
{
    /// <summary>
    /// Compares a command's JSON output, including its indentation and the spelling of its values, which scripts match
    /// line by line. The keys after "schema" may come in any order.
    /// </summary>
    public static void Equal(string expected, string actual)
    {
        Assert.Equal(GetLines(expected).Take(2), GetLines(actual).Take(2));
        Assert.Equal(GetLines(expected).Order(StringComparer.Ordinal), GetLines(actual).Order(StringComparer.Ordinal));
        Assert.True(
            JsonNode.DeepEquals(JsonNode.Parse(expected), JsonNode.Parse(actual)),
            $"expected:\n{expected}\nactual:\n{actual}");
    }

    private static IEnumerable<string> GetLines(string json) => json.Split('\n').Select(line => line.TrimEnd(','));
}
