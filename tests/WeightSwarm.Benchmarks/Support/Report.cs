using System.Text.Json;

namespace WeightSwarm.Benchmarks;

/// <summary>Saves a benchmark's results with a description of the system that does not identify the machine.</summary>
internal static class Report
{
    private static readonly JsonSerializerOptions _layout = new(JsonSerializerOptions.Web) { WriteIndented = true };

    public static string Today => TimeProvider.System.GetUtcNow().ToString("yyyy-MM-dd");

    /// <summary>The kernel version without its build suffix.</summary>
    public static string Kernel =>
        new([.. File.ReadAllText("/proc/sys/kernel/osrelease").TakeWhile(c => char.IsAsciiDigit(c) || c == '.')]);

    public static void Save(string path, string benchmark, object measured) => File.WriteAllText(
        path,
        JsonSerializer.Serialize(new
        {
            Benchmark = benchmark,
            Date = Today,
            Processors = Environment.ProcessorCount,
            Kernel,
            Measured = measured,
        }, _layout) + "\n");
}
