namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Guards against flushed data being lost in a power cut, since disks may acknowledge writes early and a controller
/// without a battery loses its cache. Model slices verified shortly before the cut are marked suspect, so that they are
/// re-verified before they are advertised again.
/// </summary>
/// <remarks>
/// Killing the process loses nothing already passed to the kernel, so nothing is suspect unless the system has
/// rebooted. The user's own files stay advertised, because this program did not write them, but their recent slices
/// move to the front of the scrub queue.
/// </remarks>
internal static class PowerCutRecovery
{
    /// <summary>
    /// Slices verified within this many milliseconds before a power cut are suspect. The time of the cut is unknown, so
    /// the window is measured back from the last recorded verification, which errs on the safe side.
    /// </summary>
    internal const long SuspectWindowMs = 10 * 60_000;

    // Times after $now mean that the clock was ahead then or is behind now, as after any power cut on a board without
    // a clock. The last slices under both readings are suspect, but not all those in between.
    private const string RecentSlicesSql =
        "FROM local_slice s JOIN local_model m ON m.id = s.local_model " +
        "WHERE (s.verified_ms >= (SELECT max(verified_ms) FROM local_slice) - $doubt OR s.verified_ms " +
        "BETWEEN (SELECT max(verified_ms) FROM local_slice WHERE verified_ms <= $now) - $doubt AND $now)";

    private const string BootFile = "/proc/sys/kernel/random/boot_id";

    /// <summary>Returns the kernel's boot id, or an empty string if it is unavailable.</summary>
    internal static string ReadBootId() => File.Exists(BootFile) ? File.ReadAllText(BootFile).Trim() : "";

    /// <summary>
    /// Marks model slices for re-verification after a possible power cut, in one transaction, and returns their number.
    /// Call once per run, before the store is used, with the current boot id and Unix time.
    /// </summary>
    internal static int Run(Database database, bool closedCleanly, string bootId, long nowMs) =>
        database.Write(session =>
        {
            var sameBoot = bootId.Length > 0 && session.GetMetaText(MetaKey.Boot) == bootId;
            var suspectCount = closedCleanly || sameBoot ? 0 : MarkSuspect(session, nowMs);
            session.SetMeta(MetaKey.Boot, bootId);
            return suspectCount;
        });

    private static int MarkSuspect(SqlSession session, long nowMs)
    {
        (string, object?)[] values = [("$doubt", SuspectWindowMs), ("$now", nowMs)];
        session.Execute(
            "INSERT INTO doubted_slice (local_model, slice, since_ms) SELECT s.local_model, s.slice, $now " +
            $"{RecentSlicesSql} AND m.donation IS NOT NULL ON CONFLICT DO NOTHING", values);
        session.Execute(
            "INSERT INTO scrub_read (local_model, slice, read_ms) SELECT s.local_model, s.slice, 0 " +
            $"{RecentSlicesSql} ON CONFLICT DO UPDATE SET read_ms = 0", values);
        return session.Execute(
            "DELETE FROM local_slice WHERE (local_model, slice) IN " +
            $"(SELECT s.local_model, s.slice {RecentSlicesSql} AND m.donation IS NOT NULL)", values);
    }
}
