using System.Globalization;

namespace WeightSwarm.Benchmarks.Ingest;

/// <summary>
/// The processor's maximum hashing rate according to <c>openssl speed</c>. Each byte goes through SHA-1 once and
/// SHA-256 twice.
/// </summary>
/// <param name="Cores">Number of processors.</param>
/// <param name="Sha1">SHA-1 bytes per second over all cores, with 16 KiB blocks.</param>
/// <param name="Sha256">SHA-256 bytes per second, measured the same way.</param>
internal sealed record HashLimit(int Cores, double Sha1, double Sha256)
{
    public double BytesPerSecond => 1 / (1 / Sha1 + 2 / Sha256);
    public double CpuSecondsPerGb => 1e9 * Cores / BytesPerSecond;

    public static HashLimit Measure() =>
        new(Environment.ProcessorCount, MeasureSpeed("sha1"), MeasureSpeed("sha256"));

    // With one process openssl measures CPU time, so other load matters little. With several it would measure wall
    // time.
    private static double MeasureSpeed(string algorithm)
    {
        var output =
            Command.GetOutput("/usr/bin/openssl", "speed", "-seconds", "3", "-bytes", "16384", "-evp", algorithm);
        var last = output.Trim().Split('\n')[^1].Split(' ', StringSplitOptions.RemoveEmptyEntries)[^1];
        return Environment.ProcessorCount * 1000 * double.Parse(last.TrimEnd('k'), CultureInfo.InvariantCulture);
    }
}
