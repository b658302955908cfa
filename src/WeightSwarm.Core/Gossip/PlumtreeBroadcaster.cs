using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Exchange;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip;

/// <summary>
/// Broadcasts records using Plumtree (Leitão, Pereira and Rodrigues, Epidemic Broadcast Trees, SRDS 2007). Eager links
/// carry complete records, and lazy links carry ids. A duplicate makes its link lazy; an announced record that fails to
/// arrive makes the announcing link eager. The eager links form a self-repairing tree.
/// </summary>
internal sealed class PlumtreeBroadcaster(
    GossipSessionTable sessions, GossipRecordSet records, RecordSender sender, CoreOutbox outbox)
{
    /// <summary>Maximum number of records, or of record ids, in one broadcast frame.</summary>
    public const int MaxIds = 1024;

    private const int MaxMissing = 1 << 14, MaxAnnouncers = 8;

    private readonly SortedDictionary<ulong, MissingRecord> _missing = [];

    // Requested records that are late. On a slow line, thousands of them take many times the retry delay.
    private readonly SortedDictionary<ulong, (long DueMs, List<SessionId> From)> _late = [];
    private long _lateDueMs = long.MaxValue;
    private long _announceDueMs = long.MaxValue, _announcedMs = long.MinValue, _graftDueMs = long.MaxValue;

    /// <summary>An announced record that has not arrived: when to request it, and from whom.</summary>
    private sealed class MissingRecord(long dueMs)
    {
        public long DueMs { get; set; } = dueMs;
        public List<SessionId> From { get; } = [];
        public SessionId? RequestedFrom { get; set; }
    }

    /// <summary>
    /// Monotonic time of the next batched announcement or request for a missing record. May be early but never late;
    /// <see cref="long.MaxValue"/> if nothing is pending.
    /// </summary>
    public long NextDueMs => Math.Min(_announceDueMs, _graftDueMs);

    private TimingProfile Timings => records.Timings;

    /// <summary>Forwards an accepted record. <paramref name="from"/> is null for this node's own records.</summary>
    public void Forward(Record record, SessionId? from, Instant now)
    {
        foreach (var session in sessions.All)
        {
            if (!session.Active || session.Id == from) continue;
            // Push own records to every neighbour, so that a single peer cannot censor this node. The link stays eager
            // until it is pruned, because a peer that receives the record here first prunes its other link.
            session.Tree.Eager |= from is null;
            if (from is not null && IsOldRecord(record, now)) AnnounceOld(session, record, now);
            else if (session.Tree.Eager) sender.Broadcast(session, record, now);
            else Announce(session, record, now);
        }
    }

    /// <summary>
    /// Whether a record was issued longer ago than clock skew can explain, and so presumably came through
    /// reconciliation. Only its id is forwarded, so that a new node does not push all it learns to every neighbour.
    /// </summary>
    public bool IsOldRecord(Record record, Instant now) => record.IssuedMs + Timings.ClockSkewMs < now.UnixMs;

    /// <summary>Cancels any pending request for a record that has arrived, new or not.</summary>
    public void OnRecordArrived(Record record)
    {
        _missing.Remove(record.Id.Prefix);
        _late.Remove(record.Id.Prefix);
    }

    public ProtocolViolationReport? OnIHave(GossipSession session, V1.IHave have, Instant now)
    {
        if (ProtocolViolationReport.CheckLength("list of announced ids", have.Ids.Count, MaxIds) is { } tooLong)
            return tooLong;
        foreach (var id in have.Ids)
        {
            if (records.FindShort(id) is not null) continue;
            if (!_missing.TryGetValue(id, out var missing))
            {
                // Leave the overflow to reconciliation.
                if (_missing.Count >= MaxMissing) return null;
                _missing.Add(id, missing = new MissingRecord(now.MonotonicMs + Timings.GraftMs));
                _graftDueMs = Math.Min(_graftDueMs, missing.DueMs);
            }
            if (missing.From.Count < MaxAnnouncers && !missing.From.Contains(session.Id)) missing.From.Add(session.Id);
        }
        return null;
    }

    /// <summary>Handles a graft, with which a peer requests records by id and makes the link eager.</summary>
    public ProtocolViolationReport? OnGraft(GossipSession session, V1.Graft graft, Instant now)
    {
        if (ProtocolViolationReport.CheckLength("list of grafted ids", graft.Ids.Count, MaxIds) is { } tooLong)
            return tooLong;
        MakeEager(session);
        sender.Push(session, graft.Ids.Select(records.FindShort).OfType<Record>(), now);
        return null;
    }

    /// <summary>
    /// Makes a link lazy because it delivered a duplicate, and sends the peer a prune message. On a link that is
    /// already lazy the message is repeated after a delay, because crossed messages may have left the two ends in
    /// different states.
    /// </summary>
    public void Prune(GossipSession session, Instant now)
    {
        if (!session.Tree.Eager && !PeriodicSchedule.IsDue(session.Tree.PrunedMs, Timings.GraftMs, now)) return;
        (session.Tree.Eager, session.Tree.PrunedMs) = (false, now.MonotonicMs);
        outbox.Send(session.Id, new V1.Frame { Prune = new V1.Prune() });
    }

    /// <summary>
    /// Handles a peer's request to send it only record ids (a prune). If no link is left that carries whole records,
    /// the fastest other link is switched back to them immediately.
    /// </summary>
    public void OnPrune(GossipSession session)
    {
        var wasEager = session.Tree.Eager;
        session.Tree.Eager = false;
        if (!wasEager || !session.Active) return;
        GossipSession? nearest = null;
        foreach (var other in sessions.All)
        {
            if (!other.Active) continue;
            if (other.Tree.Eager) return;
            if (other != session && (nearest is null || GetRttMs(other) < GetRttMs(nearest))) nearest = other;
        }
        if (nearest is not null) MakeEager(nearest);
    }

    /// <summary>
    /// Makes a lazy link eager, and sends a graft so that the peer does the same. Without the graft, the peer could
    /// still act on an earlier prune, and the next duplicate could leave this node with no eager link.
    /// </summary>
    public void MakeEager(GossipSession session)
    {
        if (session.Tree.Eager) return;
        session.Tree.Eager = true;
        outbox.Send(session.Id, new V1.Frame { Graft = new V1.Graft() });
    }

    /// <summary>
    /// Switches all links to carrying whole records. Call when such a link is lost, so that no broadcast is delayed.
    /// The next broadcast prunes the redundant ones.
    /// </summary>
    public void Reroute()
    {
        foreach (var session in sessions.All)
            if (session.Active)
                MakeEager(session);
    }

    public void SendAnnouncements(Instant now)
    {
        if (_announceDueMs > now.MonotonicMs) return;
        (_announceDueMs, _announcedMs) = (long.MaxValue, now.MonotonicMs);
        foreach (var session in sessions.All)
        {
            if (session.Tree.PendingAnnouncements.Count == 0) continue;
            foreach (var ids in session.Tree.PendingAnnouncements.Chunk(MaxIds))
                outbox.Send(session.Id, new V1.Frame { IHave = new V1.IHave { Ids = { ids } } });
            session.Tree.PendingAnnouncements.Clear();
        }
    }

    /// <summary>Requests each missing record from its announcers in turn, until it arrives or none are left.</summary>
    public void GraftMissing(Instant now)
    {
        if (_graftDueMs > now.MonotonicMs) return;
        SortedDictionary<SessionId, V1.Graft> grafts = [];
        foreach (var (id, missing) in _missing.Where(m => m.Value.DueMs <= now.MonotonicMs).Take(MaxIds).ToList())
        {
            if (missing.RequestedFrom is { } asked) MarkLate(id, asked, now);
            missing.From.RemoveAll(from => sessions.Find(from) is null);
            if (missing.From.Count == 0)
            {
                _missing.Remove(id);
                continue;
            }
            var next = missing.From[0];
            missing.From.RemoveAt(0);
            missing.RequestedFrom = next;
            missing.DueMs = now.MonotonicMs + Timings.GraftRetryMs;
            grafts.GetOrAdd(next).Ids.Add(id);
        }
        foreach (var (from, graft) in grafts)
        {
            var session = sessions.Find(from)!;
            session.Tree.Eager = true;
            session.Budget.AllowRequested(graft.Ids.Count);
            outbox.Send(from, new V1.Frame { Graft = graft });
        }
        _graftDueMs = _missing.Count == 0 ? long.MaxValue : _missing.Values.Min(m => m.DueMs);
    }

    /// <summary>Returns the sessions that have not delivered a requested record in time, once per record.</summary>
    public IReadOnlyList<SessionId> TakeBrokenPromises(Instant now)
    {
        // A flood of ids must not fill the memory before it is judged.
        var dueMs = _late.Count > MaxMissing ? long.MaxValue : now.MonotonicMs;
        if (_lateDueMs > dueMs) return [];
        var broken = _late.Where(late => late.Value.DueMs <= dueMs).ToList();
        foreach (var (id, _) in broken) _late.Remove(id);
        _lateDueMs = _late.Count == 0 ? long.MaxValue : _late.Values.Min(late => late.DueMs);
        return [.. broken.SelectMany(late => late.Value.From)];
    }

    private void MarkLate(ulong id, SessionId asked, Instant now)
    {
        if (!_late.TryGetValue(id, out var late)) _late[id] = late = (now.MonotonicMs + 2 * Timings.ProbeMs, []);
        late.From.Add(asked);
        _lateDueMs = Math.Min(_lateDueMs, late.DueMs);
    }

    /// <summary>Announces an old record's id, or schedules a reconciliation instead if there is a backlog.</summary>
    private void AnnounceOld(GossipSession session, Record record, Instant now)
    {
        var isBacklogged = session.ReconcileState.RepeatScheduled || session.Tree.PendingAnnouncements.Count >= MaxIds;
        if (isBacklogged) session.ReconcileState.RepeatSoon(Timings, now);
        else Announce(session, record, now);
    }

    /// <summary>
    /// Queues a record id for announcement. The first after an idle period is sent immediately; later ones are batched.
    /// </summary>
    private void Announce(GossipSession session, Record record, Instant now)
    {
        if (!sender.TryAnnounce(session, record, now)) return;
        session.Tree.PendingAnnouncements.Add(record.Id.Prefix);
        if (_announceDueMs == long.MaxValue)
            _announceDueMs = Math.Max(now.MonotonicMs, PeriodicSchedule.GetNextDueMs(_announcedMs, Timings.AnnounceMs));
    }

    private static long GetRttMs(GossipSession session) => session.RttMs < 0 ? long.MaxValue : session.RttMs;
}

/// <summary>The state that <see cref="PlumtreeBroadcaster"/> keeps for one link.</summary>
internal sealed class BroadcastLinkState
{
    /// <summary>Whether complete records are pushed on this link, rather than only their ids.</summary>
    public bool Eager { get; set; } = true;

    /// <summary>Monotonic time at which a Plumtree prune message was last sent on this link.</summary>
    public long PrunedMs { get; set; } = long.MinValue;

    /// <summary>Short record ids queued for the next announcement to the peer.</summary>
    public SortedSet<ulong> PendingAnnouncements { get; } = [];
}
