namespace WeightSwarm.Simulation.Churn;

/// <summary>Time that slices spent at each replica count, and how often that ended in a repair.</summary>
internal sealed class ReplicaDurations
{
    /// <summary>Higher replica counts are recorded as this value.</summary>
    public const int MaxCopies = 15;

    private readonly long[] _ms = new long[MaxCopies + 1], _made = new long[MaxCopies + 1];

    /// <summary>Records a period at a replica count that ended with the count changing by one.</summary>
    public void Add(int copies, long ms, int delta)
    {
        var at = Math.Min(copies, MaxCopies);
        _ms[at] += ms;
        if (delta > 0 && ms > 0) _made[at]++;
    }

    public void Add(ReplicaDurations other)
    {
        for (var copies = 0; copies <= MaxCopies; copies++)
        {
            _ms[copies] += other._ms[copies];
            _made[copies] += other._made[copies];
        }
    }

    /// <summary>Returns the total hours at a replica count, over all slices.</summary>
    public long GetHours(int copies) => _ms[Math.Min(copies, MaxCopies)] / ChurnSettings.Hour;

    /// <summary>
    /// Returns the mean days to gain a replica: total time at the count divided by the replicas made.
    /// </summary>
    public double GetMeanRepairDays(int copies) => _made[Math.Min(copies, MaxCopies)] is > 0 and var made
        ? (double)_ms[Math.Min(copies, MaxCopies)] / ChurnSettings.Day / made : double.PositiveInfinity;
}
