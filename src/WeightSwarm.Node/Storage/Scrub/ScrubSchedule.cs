namespace WeightSwarm.Node.Storage.Scrub;

/// <summary>
/// Pure functions that decide when each slice is scrubbed and how fast. Every byte is re-read 5/6 to 7/6 of a period
/// (25 to 35 days) after its last read, oldest first. Jitter per slice and round keeps data fetched on one day from all
/// falling due on one day. Each read is followed by a pause four times as long, so scrubbing takes at most a fifth of
/// the disk's time.
/// </summary>
internal static class ScrubSchedule
{
    /// <summary>Minimum read rate while a slice is due, in bytes per second.</summary>
    public const long MinRate = 1_000_000;

    /// <summary>The pause after a read, as a multiple of its duration.</summary>
    public const int PauseFactor = 4;

    /// <summary>The factor by which a volume with faults is read faster and more often.</summary>
    public const int SuspectFactor = 4;

    /// <summary>Returns the minimum time between two reads of a slice, in milliseconds.</summary>
    public static long GetMinIntervalMs(long periodMs) => periodMs / 6 * 5;

    /// <summary>Returns the maximum time between two reads of a slice if the disk keeps up, in milliseconds.</summary>
    public static long GetMaxIntervalMs(long periodMs) => periodMs / 6 * 7;

    /// <summary>
    /// Returns how long a volume is scrubbed faster after a fault, in milliseconds: one day if the scrub period is 30
    /// days.
    /// </summary>
    public static long GetSuspectPeriodMs(long periodMs) => periodMs / 30;

    /// <summary>
    /// Returns when a slice is due, in Unix milliseconds. A slice last read after <paramref name="nowMs"/> has an
    /// unknown age and is due now. <paramref name="suspect"/> means that its volume had faults recently.
    /// </summary>
    public static long GetDueMs(ScrubItem item, long periodMs, long nowMs, bool suspect)
    {
        if (item.ReadMs == 0) return 0;
        if ((item.ReadMs ?? item.VerifiedMs) > nowMs) return nowMs;
        var last = item.VerifiedMs > nowMs ? item.ReadMs!.Value : item.LastMs;
        // The first read falls anywhere in the period; later ones preserve that spread.
        var (from, width) = item.ReadMs is null ? (0, periodMs) : (GetMinIntervalMs(periodMs), periodMs / 4);
        var wait = from + GetJitter(item, width);
        return last + (suspect ? wait / SuspectFactor : wait);
    }

    /// <summary>Returns the slice that is due first, and its due time; null if there are no slices.</summary>
    public static (ScrubItem Item, long DueMs)? FindFirstDue(
        IEnumerable<ScrubItem> items, long periodMs, long nowMs, bool suspect)
    {
        (ScrubItem Item, long DueMs)? first = null;
        foreach (var item in items)
        {
            var due = GetDueMs(item, periodMs, nowMs, suspect);
            if (first is null || due < first.Value.DueMs) first = (item, due);
        }
        return first;
    }

    /// <summary>Whether a scrub is so overdue that it runs faster and does not pause for a busy machine.</summary>
    public static bool IsLate(long dueMs, long periodMs, long nowMs) => dueMs > 0 && nowMs - dueMs > periodMs / 24;

    /// <summary>Returns the read rate for a volume of the given size, in bytes per second.</summary>
    public static long GetRate(long volumeBytes, long periodMs, bool accelerated)
    {
        var needed = (long)((Int128)volumeBytes * 1000 / Math.Max(1, GetMinIntervalMs(periodMs)));
        return Math.Max(MinRate, needed) * (accelerated ? SuspectFactor : 1);
    }

    /// <summary>
    /// Returns the pause in milliseconds after a read of <paramref name="bytes"/> that took <paramref name="busyMs"/>,
    /// for a <paramref name="rate"/> in bytes per second.
    /// </summary>
    public static long GetPauseMs(long bytes, long busyMs, long rate) =>
        Math.Max(busyMs * PauseFactor, bytes * 1000 / rate - busyMs);

    private static long GetJitter(ScrubItem item, long width) => new SplitMix64(
        item.Key.Model.Prefix ^ SplitMix64.Mix((ulong)item.Slice + 1) ^ SplitMix64.Mix((ulong)item.LastMs))
        .NextBelow(Math.Max(1, width));
}
