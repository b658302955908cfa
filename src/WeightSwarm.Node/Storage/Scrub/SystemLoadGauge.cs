using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Storage.Scrub;

/// <summary>Tells background reads when to slow down.</summary>
public interface ISystemLoadGauge
{
    /// <summary>Whether processes on this machine are waiting for the disk or the CPU. Thread-safe.</summary>
    bool IsBusy { get; }
}

/// <summary>
/// Detects a busy machine: one where some task waited for I/O during more than 40% of the last ten seconds. Scrubbing
/// alone causes at most 20%. If the kernel does not report I/O pressure, the threshold is a load average of two per
/// processor. <c>pressure</c> and <c>loads</c> are the paths of the two /proc files.
/// </summary>
internal sealed class SystemLoadGauge(string pressure, string loads, int processors) : ISystemLoadGauge
{
    private const double MaxStalled = 40, MaxPerProcessor = 2;

    public SystemLoadGauge() : this("/proc/pressure/io", "/proc/loadavg", Environment.ProcessorCount)
    {
    }

    public bool IsBusy => ReadStallPercent() is { } percent
        ? percent > MaxStalled
        : ParseNumber(ReadFirstLine(loads), 0) > MaxPerProcessor * processors;

    // Parses "some avg10=0.13 avg60=…". With measurement disabled, the file exists but cannot be read.
    private double? ReadStallPercent()
    {
        const string prefix = "some avg10=";
        var line = ReadFirstLine(pressure);
        return line.StartsWith(prefix, StringComparison.Ordinal) ? ParseNumber(line, prefix.Length) : null;
    }

    private static string ReadFirstLine(string path) => BoundedFileReader.ReadKernelFile(path).Split('\n')[0];

    private static double? ParseNumber(string line, int from)
    {
        var end = line.IndexOf(' ', from);
        var text = end < 0 ? line.AsSpan(from) : line.AsSpan(from, end - from);
        return double.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;
    }
}
