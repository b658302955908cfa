namespace WeightSwarm.Core.Common.Policies;

/// <summary>
/// The times when this node was recently off, asleep or paused. It publishes how long it is usually away, so that other
/// nodes can tell a laptop's night from a server's death. An absence is a gap between two calls of
/// <see cref="Observe"/>, so call that every few minutes while the node serves. Machines sleep in real time, so the
/// limits are those of <see cref="TimingProfile.Real"/> in every network.
/// </summary>
/// <param name="AliveMs">Unix time at which the node last served; 0 if never.</param>
/// <param name="Absences">The Unix time at which each absence ended, and its length; oldest first.</param>
public sealed record AbsenceHistory(long AliveMs, ImmutableArray<(long EndedMs, long LengthMs)> Absences)
{
    private const long HourMs = 3_600_000, MemoryMs = 30 * 24 * HourMs;

    /// <summary>The history of a machine that has not run the daemon before.</summary>
    public static AbsenceHistory Empty { get; } = new(0, []);

    /// <summary>
    /// The length up to which an absence is usual: a quarter more than the longest in the last 30 days, in whole hours
    /// and at most the grace period. An absence longer than a night must have happened twice, so that one long outage
    /// does not hide the next.
    /// </summary>
    public long UsualMs
    {
        get
        {
            var longest = Absences.Select(absence => absence.LengthMs).OrderDescending().Take(2).ToList();
            var ms = Math.Max(Math.Min(longest.ElementAtOrDefault(0), Timings.NightMs), longest.ElementAtOrDefault(1));
            return Math.Min((ms + ms / 4 + HourMs - 1) / HourMs * HourMs, Timings.GraceMs);
        }
    }

    private static TimingProfile Timings => TimingProfile.Real;

    /// <summary>
    /// Returns the history given that the node serves at this Unix time. Reboots are too short to count, and
    /// holidays too long: after the grace period, the node's replicas are replaced anyway.
    /// </summary>
    public AbsenceHistory Observe(long unixMs)
    {
        // Entries from the future were made under a wrong clock.
        var kept = Absences.RemoveAll(absence => Math.Abs(unixMs - absence.EndedMs) > MemoryMs);
        var gapMs = unixMs - AliveMs;
        return new AbsenceHistory(
            unixMs, gapMs > 2 * Timings.OnlineMs && gapMs <= Timings.GraceMs ? kept.Add((unixMs, gapMs)) : kept);
    }
}
