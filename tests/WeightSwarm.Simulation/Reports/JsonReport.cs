using System.Text.Json;

namespace WeightSwarm.Simulation.Reports;

/// <summary>Reads and writes results as JSON, for comparison between runs.</summary>
internal static class JsonReport
{
    private static readonly JsonSerializerOptions _options = new() { WriteIndented = true };

    public static void Write(IReadOnlyList<RunResult> results, string file) =>
        File.WriteAllText(file, JsonSerializer.Serialize(results, _options) + "\n");

    public static List<RunResult> Read(string file) =>
        JsonSerializer.Deserialize<List<RunResult>>(File.ReadAllText(file), _options) ?? [];
}
