namespace WeightSwarm.Benchmarks;

/// <summary>The time one run took.</summary>
/// <param name="Seconds">Wall clock time.</param>
/// <param name="CpuSeconds">CPU time of all threads and child processes.</param>
internal readonly record struct Cost(double Seconds, double CpuSeconds)
{
    public static Cost operator +(Cost a, Cost b) => new(a.Seconds + b.Seconds, a.CpuSeconds + b.CpuSeconds);

    public static double Median(IEnumerable<double> values)
    {
        var sorted = values.Order().ToArray();
        return (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
    }
}
