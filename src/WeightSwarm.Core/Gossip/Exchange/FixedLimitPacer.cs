using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Admission;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Exchange;

/// <summary>
/// Keeps this node's records of one kind within the fixed limit per author of daemons before 0.5, which ban an author
/// that exceeds it. Their bucket outlasts this node's restarts and also counts what others forward, so it cannot be
/// mirrored. But it cannot be empty while the peer lacks all except a burst of the records. That many are withheld,
/// and sent one by one, more slowly than the bucket refills. Times are monotonic.
/// </summary>
internal sealed class FixedLimitPacer(
    RecordKind kind, GossipRecordSet records, GossipSessionTable sessions, SavedTimes times)
{
    private readonly string _savedName = FormattableString.Invariant($"refilled:{(int)kind}");
    private long _removed, _paidOffMs = long.MinValue, _savedMs, _turn;

    public long NextDueMs { get; private set; } = long.MaxValue;

    public void OnPublished(TokenBucketRate limit, Instant now)
    {
        CountRecentlyRemoved(limit, now);
        // A current neighbour forwards the record, which takes the token.
        if (NextDueMs != long.MaxValue && Array.Exists(sessions.All, static s => s.Active && s.ScalesLimits))
            NextDueMs = now.MonotonicMs + GetGapMs(limit);
    }

    /// <summary>Returns whether a record that a peer lacks may be sent now, and otherwise queues it.</summary>
    public bool TrySend(GossipSession session, Record record, TokenBucketRate limit, Instant now)
    {
        var charged = records.Census.CountOwn(kind).Live + CountRecentlyRemoved(limit, now);
        var excess = charged - limit.Burst * 63 / 64;
        if (excess <= 0) return true;
        var withheld = (session.Withheld ??= []).GetOrAdd(kind);
        if (!withheld.TryAdd(record, excess, now.MonotonicMs)) return true;
        NextDueMs = Math.Min(NextDueMs, now.MonotonicMs + GetGapMs(limit));
        return false;
    }

    /// <summary>Returns the next withheld record, if due. Peers take turns, as they forward to each other.</summary>
    public (GossipSession Session, Record Record)? TakeDue(TokenBucketRate limit, long nowMs)
    {
        if (nowMs < NextDueMs) return null;
        var waiting = Array.FindAll(sessions.All, s => s.Withheld?.GetValueOrDefault(kind) is { IsEmpty: false });
        NextDueMs = waiting.Length == 0 ? long.MaxValue : nowMs + GetGapMs(limit);
        if (waiting.Length == 0) return null;
        var session = waiting[_turn++ % waiting.Length];
        // A record that two reconciliations have not asked for has arrived another way.
        var key = session.Withheld![kind].TakeNewest(nowMs - 2 * records.Timings.ReconcileMs);
        return key is not null && records.Find(key.Value) is { } record ? (session, record) : null;
    }

    /// <summary>Counts the replaced and expired records for which a peer's bucket may not have refilled yet.</summary>
    private long CountRecentlyRemoved(TokenBucketRate limit, Instant now)
    {
        var (removed, tokenMs, nowMs) = (records.Census.CountOwn(kind).Removed, GetTokenMs(limit), now.MonotonicMs);
        if (_paidOffMs == long.MinValue)
        {
            var leftMs = times.Find(_savedName, now.UnixMs)?.AtMs - now.UnixMs ?? 0;
            _paidOffMs = _savedMs = nowMs + Math.Min(leftMs, limit.Burst * tokenMs);
        }
        _paidOffMs = Math.Max(_paidOffMs, nowMs) + (removed - _removed) * tokenMs;
        (_paidOffMs, _removed) = (Math.Min(_paidOffMs, nowMs + limit.Burst * tokenMs), removed);
        Save(stepMs: (1 + limit.Burst / 128) * tokenMs, now);
        return (_paidOffMs - nowMs) / tokenMs;
    }

    /// <summary>Stores the refill time a step ahead. Less than a step fits in the unused part of the burst.</summary>
    private void Save(long stepMs, Instant now)
    {
        if (_paidOffMs <= Math.Max(_savedMs, now.MonotonicMs + stepMs)) return;
        _savedMs = _paidOffMs + stepMs;
        var unixMs = now.UnixMs + _savedMs - now.MonotonicMs;
        times.Save(new(_savedName, unixMs, unixMs), now.UnixMs);
    }

    private static long GetTokenMs(TokenBucketRate limit) => 1 + 1_000_000 / limit.MilliPerSecond;

    private static long GetGapMs(TokenBucketRate limit) => GetTokenMs(limit) * 9 / 8;
}

/// <summary>The records of one kind that a peer lacks, and when that was last seen.</summary>
internal sealed class WithheldRecords
{
    // After this long, the peer may have received the records from another node.
    private const long CertainMs = 20_000;

    private readonly SortedDictionary<RecordKey, (ulong Seq, long SeenMs)> _records = [];
    private long _certainSinceMs = long.MinValue, _certain;

    public bool IsEmpty => _records.Count == 0;

    /// <summary>Withholds a record, unless the peer is certain to lack <paramref name="needed"/> others.</summary>
    public bool TryAdd(Record record, long needed, long nowMs)
    {
        if (_certainSinceMs < nowMs - CertainMs) (_certainSinceMs, _certain) = (nowMs, 0);
        Remove(record.Key);
        if (_certain >= needed) return false;
        _records[record.Key] = (record.Seq, nowMs);
        _certain++;
        return true;
    }

    /// <summary>Removes the newest record, which may retract a copy, and those not seen since a time.</summary>
    public RecordKey? TakeNewest(long seenSinceMs)
    {
        foreach (var (key, _) in _records.Where(each => each.Value.SeenMs < seenSinceMs).ToList()) Remove(key);
        if (IsEmpty) return null;
        var newest = _records.MaxBy(each => each.Value.Seq).Key;
        Remove(newest);
        return newest;
    }

    private void Remove(RecordKey key)
    {
        if (_records.Remove(key, out var known) && known.SeenMs >= _certainSinceMs) _certain--;
    }
}
