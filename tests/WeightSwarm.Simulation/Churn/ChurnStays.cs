namespace WeightSwarm.Simulation.Churn;

/// <summary>Time that slices spent at each replica count, and how often that ended in a repair.</summary>
internal sealed class ChurnStays
{
    /// <summary>Higher replica counts are recorded as this value.</summary>
    public const int Most = 15;

    private readonly long[] _ms = new long[Most + 1], _made = new long[Most + 1];

    /// <summary>Records a period at a replica count that ended with the count changing by one.</summary>
    public void Add(int copies, long ms, int by)
    {
        var at = Math.Min(copies, Most);
        _ms[at] += ms;
        if (by > 0 && ms > 0) _made[at]++;
    }

    public void Add(ChurnStays other)
    {
        for (var copies = 0; copies <= Most; copies++)
        {
            _ms[copies] += other._ms[copies];
            _made[copies] += other._made[copies];
        }
    }

    /// <summary>Returns the total hours at a replica count, over all slices.</summary>
    public long Hours(int copies) => _ms[Math.Min(copies, Most)] / ChurnSetting.Hour;

    /// <summary>
    /// Returns the mean days to gain a replica: total time at the count divided by the replicas made.
    /// </summary>
    public double MeanDays(int copies) => _made[Math.Min(copies, Most)] is > 0 and var made
        ? (double)_ms[Math.Min(copies, Most)] / ChurnSetting.Day / made : double.PositiveInfinity;
}
