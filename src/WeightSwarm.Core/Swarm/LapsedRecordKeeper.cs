using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// Removes expired records from the view and the database, but keeps those that describe an offline node and its
/// replicas until the node's grace period ends. A lease runs from the last renewal, which may be a day before the node
/// went offline, and peers reject longer leases. Lapsed records are no longer in the record set, so they are never
/// sent. The records with which nodes have left are kept too, so that those nodes keep their names.
/// </summary>
internal sealed class LapsedRecordKeeper(SwarmComponents parts)
{
    /// <summary>The most expired departures that are kept. The oldest is dropped first.</summary>
    internal const int MaxDepartures = 128;

    private readonly List<Record> _departures = [];

    // By author: the lapsed records, and the monotonic time by which any grace period must have ended.
    private readonly SortedDictionary<NodeId, (List<Record> Records, long LatestMs)> _kept = [];

    /// <summary>Monotonic time at which <see cref="Update"/> is next due, unless a node's liveness changes.</summary>
    public long NextDueMs { get; private set; } = long.MaxValue;

    public void Update(Instant now)
    {
        foreach (var record in Keep(parts.Records.Expire(now), now)) parts.Updater.OnRemoved(record, now);
        DropOldDepartures(now);
        NextDueMs = long.MaxValue;
        if (_kept.Count == 0) return;
        foreach (var (author, (records, latestMs)) in _kept.ToList())
        {
            var untilMs = Math.Min(latestMs, GetGraceEndMs(author));
            if (now.MonotonicMs < untilMs)
            {
                NextDueMs = Math.Min(NextDueMs, untilMs);
                continue;
            }
            _kept.Remove(author);
            foreach (var record in records.Where(record => parts.Records.Find(record.Key) is null))
                parts.Updater.OnRemoved(record, now);
        }
    }

    /// <summary>
    /// Handles the stored records that expired before this run. Puts back in the view those that
    /// <see cref="Update"/> must decide on, and deletes the others. Returns the leases among the former.
    /// </summary>
    public List<Record> Restore(IReadOnlyList<Record> expired, Instant now)
    {
        var authentic = expired.ToLookup(parts.Records.IsAuthentic);
        List<Record> dropped = [.. authentic[false], .. Keep([.. authentic[true]], now)];
        foreach (var record in dropped) parts.Outbox.Add(new CoreOutput.DeleteRecordRequest(record));
        List<Record> kept = [.. expired.Except(dropped)];
        foreach (var record in kept) parts.Updater.OnAccepted(record, now);
        return kept.FindAll(IsLease);
    }

    /// <summary>Keeps departures, and leases that may still be within a grace period; returns the others.</summary>
    private List<Record> Keep(IReadOnlyList<Record> expired, Instant now)
    {
        if (expired.Count == 0) return [];
        foreach (var departure in expired.Where(IsDeparture).OrderBy(record => record.IssuedMs))
        {
            _departures.RemoveAll(earlier => earlier.Author == departure.Author);
            _departures.Add(departure);
        }
        var timings = parts.Records.Timings;
        var extraMs = timings.GraceMs + timings.LeaseRenewMs - timings.LeaseTtlMs;
        var leases = expired.Where(IsLease).ToLookup(record => record.Author);
        SortedSet<NodeId> kept = [];
        foreach (var records in leases)
        {
            // A renewal expires together with the records that it lists, and has the later date.
            var overdueMs = parts.Records.GetLeaseCutoffMs(now) - records.Max(record => record.IssuedMs + record.TtlMs);
            var leftMs = extraMs - Math.Max(0, overdueMs);
            if (leftMs <= 0) continue;
            kept.Add(records.Key);
            var earlier = _kept.GetValueOrDefault(records.Key).Records ?? [];
            _kept[records.Key] = ([.. records.Concat(earlier).DistinctBy(r => r.Key)], now.MonotonicMs + leftMs);
        }
        return [.. expired.Where(record => IsLease(record) ? !kept.Contains(record.Author) : !IsDeparture(record))];
    }

    private void DropOldDepartures(Instant now)
    {
        var surplus = _departures.Count - MaxDepartures;
        if (surplus <= 0) return;
        // A node that has returned has replaced its record.
        foreach (var record in _departures.Take(surplus))
            if (parts.Views.Departed.ContainsKey(record.Author) && parts.Records.Find(record.Key) is null)
                parts.Updater.OnRemoved(record, now);
        _departures.RemoveRange(0, surplus);
    }

    private bool IsDeparture(Record record) =>
        record is { Kind: RecordKind.Node, IsRetraction: true } && record.Author != parts.Self;

    private bool IsLease(Record record) => record.Author != parts.Self && !record.IsRetraction
        && (record.Kind == RecordKind.Renewal || LeaseRenewalCodec.MayRenew(record.Kind));

    /// <summary>
    /// Returns when an author's grace period ends. If the author seems online, this node may have just woken up and not
    /// know better yet, or the author may have just returned and be about to publish new records.
    /// </summary>
    private long GetGraceEndMs(NodeId author) => parts.View.GetAbsentSinceMs(author) is { } sinceMs
        ? sinceMs + parts.Records.Timings.GraceMs + 1
        : Math.Max(parts.Liveness.AwakeSinceMs, parts.Liveness.GetUpSinceMs(author)) + parts.Records.Timings.OnlineMs;
}
