namespace WeightSwarm.Benchmarks.Terabytes;

/// <summary>The sizes and durations of a run. <see cref="BenchList"/> describes each option.</summary>
internal sealed record TerabytesOptions(
    double SmallTerabytes, double LargeTerabytes, int Models, long FileBytes, long PartBytes, TimeSpan Rest,
    TimeSpan IdleWindow, TimeSpan AskWindow, TimeSpan Timeout, int Catalogue, string Pace)
{
    /// <exception cref="BenchUsageException">A size or duration is out of range.</exception>
    public static TerabytesOptions Parse(BenchOptions options)
    {
        TimeSpan GetSeconds(string name, int defaultValue) => options.GetNumber(name, defaultValue) is > 0 and var value
            ? TimeSpan.FromSeconds(value) : throw new BenchUsageException($"--{name} must be at least 1");

        var parsed = new TerabytesOptions(
            options.GetDecimal("small", 2), options.GetDecimal("large", 20), options.GetNumber("models", 2000),
            options.GetBytes("file", 43_000_000_000), options.GetBytes("part", 1L << 30), GetSeconds("rest", 45),
            GetSeconds("seconds", 60), GetSeconds("ask", 120), GetSeconds("cut", 1800),
            options.GetNumber("catalogue", 10_000), options.GetText("pace", "real"));
        if (parsed.Catalogue < 10 || parsed.Catalogue % 10 != 0)
            throw new BenchUsageException("--catalogue must be a positive multiple of 10");
        if (parsed.Pace is not ("real" or "drill")) throw new BenchUsageException("--pace takes real or drill");
        if (parsed.SmallTerabytes <= 0 || parsed.LargeTerabytes <= parsed.SmallTerabytes)
            throw new BenchUsageException("--small must be above 0, and --large above --small");
        if (parsed.Models < 1) throw new BenchUsageException("--models must be at least 1");
        if (parsed.PartBytes < 1 << 20 || parsed.FileBytes < 2 * parsed.PartBytes)
            throw new BenchUsageException("--part must be at least 1M, and --file at least twice --part");
        return parsed;
    }
}
