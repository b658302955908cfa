namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>
/// Detects correlated failures: groups of nodes that went offline together, presumably from one cause. <para> A home
/// machine that is switched off at night comes back, so waiting for it saves traffic. When a provider, a power grid or
/// a software release takes down many nodes at once, it is unknown which will return, and a slice with one reachable
/// replica cannot wait a day for repair. Outages that started within one online window are correlated if they affect at
/// least <see cref="MinNodes"/> nodes, and at least one in <see cref="MinShareDivisor"/> of the nodes present at the
/// time. Evening shutdowns stay below that: if six in ten of 2,000 nodes go offline within four hours, about one in
/// thirty does so per quarter of an hour. </para> <para>Correlated failures are the main cause of loss: Haeberlen,
/// Mislove, Druschel, "Glacier", NSDI 2005.</para>
/// </summary>
internal static class CorrelatedFailureDetector
{
    /// <summary>Minimum nodes in a correlated failure; high enough that one household does not trigger it.</summary>
    public const int MinNodes = 5;

    /// <summary>At least one in this many online nodes must go offline for a failure to count as correlated.</summary>
    public const int MinShareDivisor = 8;

    /// <summary>Flags the offline nodes whose outage is part of a correlated failure.</summary>
    /// <param name="sinceMs">Monotonic start times of all recent absences, ascending.</param>
    /// <param name="present">Number of nodes that are present now.</param>
    /// <param name="windowMs">Maximum spread of the start times within one correlated failure.</param>
    /// <param name="correlated">Parallel to <paramref name="sinceMs"/>. Correlated entries are set to true; others are
    /// left unchanged.</param>
    public static void Mark(ReadOnlySpan<long> sinceMs, int present, long windowMs, Span<bool> correlated)
    {
        var first = 0;
        for (var last = 0; last < sinceMs.Length; last++)
        {
            while (sinceMs[last] - sinceMs[first] > windowMs) first++;
            var together = last - first + 1;
            // The population at that time excludes nodes that left earlier and includes those that left later.
            if (together >= MinNodes && together * MinShareDivisor >= present + sinceMs.Length - first)
                correlated[first..(last + 1)].Fill(true);
        }
    }
}
