using Microsoft.Data.Sqlite;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.State.Durability;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Computes statistics on how long peers stay in the network. A peer's first day is ignored, since many join only
/// briefly. A peer has departed after 30 days of absence, so observation ends at a cut-off 30 days before the last
/// contact with any peer. The statistics therefore do not advance while this node is off. Thread-safe.
/// </summary>
public sealed class PeerChurnStatisticsStore(Database database)
{
    private const long DayMs = 86_400_000;

    /// <summary>
    /// SQL for the milliseconds that a peer was observed, without its first day and up to <c>$until</c>.
    /// </summary>
    private const string ObservedMsSql = "max(0, min(last_ms, $until) - first_ms - $day)";

    /// <summary>
    /// Loads the totals of observed node lifetimes. For two lease renewal intervals after startup, not all peers have
    /// been heard from, so observation ends where it did in the previous run. Times are Unix milliseconds.
    /// </summary>
    public NodeLifetimeObservations Load(long startedMs, long nowMs)
    {
        var isSettled = nowMs - startedMs >= 2 * TimingProfile.Real.LeaseRenewMs;
        return database.Read(session =>
        {
            var until = GetLastContactMs(session, isSettled ? nowMs + 1 : startedMs) - TimingProfile.Real.LostMs;
            var seen = session.Query(
                $"SELECT count(*), coalesce(sum(last_ms < $until), 0), coalesce(sum({ObservedMsSql}), 0), "
                    + $"coalesce(min(first_ms), $until) FROM acquaintance WHERE {ObservedMsSql} > 0",
                ReadTotals, ("$until", until), ("$day", DayMs))[0];
            var gone = session.Query("SELECT nodes, departed, watched_ms, first_ms FROM departure", ReadTotals)[0];
            var first = gone.Nodes > 0 ? Math.Min(seen.First, gone.First) : seen.First;
            return new NodeLifetimeObservations(
                seen.Nodes + gone.Nodes, seen.Departed + gone.Departed, (double)(seen.Ms + gone.Ms) / DayMs,
                Math.Max(0, (double)(until - first) / DayMs));
        });
    }

    /// <summary>Deletes nodes not heard from for 30 days, after adding them to the all-time totals.</summary>
    internal static void Prune(Database database, long nowMs) => database.Write(session =>
    {
        var beforeMs = nowMs - TimingProfile.Real.LostMs;
        var until = GetLastContactMs(session, nowMs + 1) - TimingProfile.Real.LostMs;
        session.Execute(
            $"UPDATE departure SET nodes = nodes + (SELECT count(*) {ExpiredRowsSql}), departed = departed + "
                + $"(SELECT coalesce(sum(last_ms < $until), 0) {ExpiredRowsSql}), watched_ms = watched_ms + "
                + $"(SELECT coalesce(sum({ObservedMsSql}), 0) {ExpiredRowsSql}), "
                + $"first_ms = min(first_ms, (SELECT coalesce(min(first_ms), departure.first_ms) {ExpiredRowsSql}))",
            ("$until", until), ("$day", DayMs), ("$before", beforeMs));
        return session.Execute("DELETE FROM acquaintance WHERE last_ms < $before", ("$before", beforeMs));
    });

    private static (int Nodes, int Departed, long Ms, long First) ReadTotals(SqliteDataReader row) =>
        (row.GetInt32(0), row.GetInt32(1), row.GetInt64(2), row.GetInt64(3));

    private static string ExpiredRowsSql => $"FROM acquaintance WHERE last_ms < $before AND {ObservedMsSql} > 0";

    private static long GetLastContactMs(SqlSession session, long beforeMs) => session.Scalar(
        "SELECT coalesce(max(last_ms), 0) FROM acquaintance WHERE last_ms < $before", ("$before", beforeMs)) ?? 0;
}
