using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Scrub;

/// <summary>
/// A model slice on disk, as input to the scrub schedule. <c>VerifiedMs</c> is when it was fetched or added.
/// <c>ReadMs</c> is when it was last scrubbed: null if never, or 0 to mark it urgent. Times are Unix milliseconds.
/// </summary>
internal sealed record SliceToScrub(LocalModelKey Key, int Slice, long Bytes, long VerifiedMs, long? ReadMs)
{
    /// <summary>When the whole slice was last known to be intact, in Unix milliseconds.</summary>
    public long LastMs => ReadMs is > 0 ? Math.Max(ReadMs.Value, VerifiedMs) : VerifiedMs;
}

/// <summary>
/// Pure functions that decide when each slice is scrubbed and how fast. Every byte is re-read 5/6 to 7/6 of a period
/// (25 to 35 days) after its last read, oldest first. Jitter per slice and round keeps data fetched on one day from all
/// falling due on one day. Slices that have fallen due wait for the daily run, so that the disk can sleep in between.
/// Each read is followed by a pause four times as long, so scrubbing takes at most a fifth of the disk's time.
/// </summary>
internal static class ScrubSchedule
{
    /// <summary>Lower bound for the scrub rate limit on a volume with recent faults, in bytes per second.</summary>
    public const long MinSuspectRate = 4_000_000;

    /// <summary>The pause after a read, as a multiple of its duration.</summary>
    public const int PauseFactor = 4;

    /// <summary>How many times more often a volume with recent faults is scrubbed than a healthy one.</summary>
    public const int SuspectFactor = 4;

    /// <summary>Returns the minimum time between two reads of a slice, in milliseconds.</summary>
    public static long GetMinIntervalMs(long periodMs) => periodMs / 6 * 5;

    /// <summary>Returns the maximum time between two reads of a slice if the disk keeps up, in milliseconds.</summary>
    public static long GetMaxIntervalMs(long periodMs) => periodMs / 6 * 7;

    /// <summary>Returns how long a fault keeps a volume suspect: 1/30 of the scrub period, in milliseconds.</summary>
    public static long GetSuspectPeriodMs(long periodMs) => periodMs / 30;

    /// <summary>
    /// Returns when a slice should next be scrubbed, in Unix milliseconds. If its last read time is in the future, that
    /// time is unreliable and the slice is due now. <paramref name="suspect"/> means that its volume had faults
    /// recently.
    /// </summary>
    public static long GetDueMs(SliceToScrub item, long periodMs, long nowMs, bool suspect)
    {
        if (item.ReadMs == 0) return 0;
        if ((item.ReadMs ?? item.VerifiedMs) > nowMs) return nowMs;
        var last = item.VerifiedMs > nowMs ? item.ReadMs!.Value : item.LastMs;
        // The first read falls anywhere in the period, less the wait for a daily run; later ones preserve that spread.
        var (from, width) = item.ReadMs is null
            ? (0, periodMs - periodMs / 30) : (GetMinIntervalMs(periodMs), periodMs / 4);
        var wait = from + GetJitter(item, width);
        return last + (suspect ? wait / SuspectFactor : wait);
    }

    /// <summary>
    /// Returns a slice's due time if it should be scrubbed now, otherwise null. <paramref name="runMs"/> is the
    /// scheduled start of the latest daily run, and a slice that fell due after it waits for the next. A slice does not
    /// wait if it is urgent, its last read time is in the future or its volume is suspect. Times are Unix milliseconds.
    /// </summary>
    public static long? GetDueMsIfReady(SliceToScrub item, long periodMs, long runMs, long nowMs, bool suspect)
    {
        var dueMs = GetDueMs(item, periodMs, nowMs, suspect);
        var waitsForRun = !suspect && dueMs > 0 && (item.ReadMs ?? item.VerifiedMs) <= nowMs;
        return dueMs <= (waitsForRun ? runMs : nowMs) ? dueMs : null;
    }

    /// <summary>Whether a scrub is so overdue that it does not pause for a busy machine.</summary>
    public static bool IsLate(long dueMs, long periodMs, long nowMs) => dueMs > 0 && nowMs - dueMs > periodMs / 24;

    /// <summary>
    /// Returns the scrub rate limit for a volume with recent faults, in bytes per second. A fault shortens the scrub
    /// interval, which makes most of the volume's data overdue; reading it all at full speed would strain a failing
    /// disk.
    /// </summary>
    public static long GetSuspectRate(long volumeBytes, long periodMs) => Math.Max(
        MinSuspectRate, (long)((Int128)volumeBytes * 1000 / Math.Max(1, GetMinIntervalMs(periodMs))) * SuspectFactor);

    /// <summary>
    /// Returns the pause in milliseconds after a read of <paramref name="bytes"/> that took <paramref name="busyMs"/>,
    /// for a <paramref name="rate"/> in bytes per second.
    /// </summary>
    public static long GetPauseMs(long bytes, long busyMs, long rate) =>
        Math.Max(busyMs * PauseFactor, bytes * 1000 / rate - busyMs);

    private static long GetJitter(SliceToScrub item, long width) => new SplitMix64(
        item.Key.Model.Prefix ^ SplitMix64.Mix((ulong)item.Slice + 1) ^ SplitMix64.Mix((ulong)item.LastMs))
        .NextBelow(Math.Max(1, width));
}
