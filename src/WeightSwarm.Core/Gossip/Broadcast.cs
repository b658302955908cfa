using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Buckets;
using WeightSwarm.Core.Gossip.Exchange;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip;

/// <summary>
/// Broadcasts records using Plumtree (Leitão, Pereira and Rodrigues, Epidemic Broadcast Trees, SRDS 2007). Eager links
/// carry complete records, and lazy links carry ids. A duplicate makes its link lazy; an announced record that fails to
/// arrive makes the announcing link eager. The eager links form a self-repairing tree.
/// </summary>
internal sealed class Broadcast(
    Sessions sessions, RecordSet records, BucketBook? buckets, RecordSender sender, Outbox outbox)
{
    /// <summary>Maximum number of records in a push, or of ids in a message.</summary>
    public const int MaxIds = 1024;

    private const int MaxMissing = 1 << 14, MaxAnnouncers = 8;

    private readonly SortedDictionary<ulong, Missing> _missing = [];
    private long _announceDueMs = long.MaxValue, _announcedMs = long.MinValue, _graftDueMs = long.MaxValue;

    /// <summary>An announced record that has not arrived: when to request it, and from whom.</summary>
    private sealed class Missing(long dueMs)
    {
        public long DueMs { get; set; } = dueMs;
        public List<SessionId> From { get; } = [];
        /// <summary>The session from which it was last requested.</summary>
        public SessionId? Asked { get; set; }
    }

    /// <summary>
    /// Monotonic time of the next batched announcement or request for a missing record. May be early but never late;
    /// <see cref="long.MaxValue"/> if nothing is pending.
    /// </summary>
    public long NextDueMs => Math.Min(_announceDueMs, _graftDueMs);

    private Pace Pace => records.Pace;

    /// <summary>Forwards an accepted record. <paramref name="from"/> is null for this node's own records.</summary>
    public void Spread(Record record, SessionId? from, Instant now)
    {
        var bucket = buckets is { IsNeeded: true } ? buckets.Of(record) : Bucket.None;
        foreach (var session in sessions.All)
        {
            if (!session.Active || session.Id == from) continue;
            if (!session.KeepsCatalogue && LeasedIndex.HasLapsed(record, records.GetLeaseCutoffMs(now))) continue;
            if (bucket != Bucket.None && !buckets!.Wants(session.Peer, bucket)) continue;
            // Push own records to every neighbour, so that a single peer cannot censor this node. The link stays eager
            // until it is pruned, because a peer that receives the record here first prunes its other link.
            session.Tree.Eager |= from is null;
            if (from is not null && IsOldNews(record, now)) AnnounceOld(session, record, now);
            else if (session.Tree.Eager) outbox.Push(session.Id, record);
            else Announce(session, record, now);
        }
    }

    /// <summary>
    /// Whether a record is older than the allowed clock skew, and so presumably came through reconciliation. Such
    /// records are only announced; otherwise a new node would push everything it learns to all of its neighbours.
    /// </summary>
    public bool IsOldNews(Record record, Instant now) => record.IssuedMs + Pace.ClockSkewMs < now.UnixMs;

    /// <summary>Cancels any pending request for a record that has arrived, new or not.</summary>
    public void Came(Record record) => _missing.Remove(record.Id.Prefix);

    /// <summary>Handles a peer's announcement of record ids.</summary>
    public Complaint? OnIHave(Session session, V1.IHave have, Instant now)
    {
        if (Complaint.AboutLength("list of announced ids", have.Ids.Count, MaxIds) is { } tooLong) return tooLong;
        foreach (var id in have.Ids)
        {
            if (records.FindShort(id) is not null) continue;
            if (!_missing.TryGetValue(id, out var missing))
            {
                // Leave the overflow to reconciliation.
                if (_missing.Count >= MaxMissing) return null;
                _missing.Add(id, missing = new Missing(now.MonotonicMs + Pace.GraftMs));
                _graftDueMs = Math.Min(_graftDueMs, missing.DueMs);
            }
            if (missing.From.Count < MaxAnnouncers && !missing.From.Contains(session.Id)) missing.From.Add(session.Id);
        }
        return null;
    }

    /// <summary>Handles a graft: sends the requested records and makes the link eager.</summary>
    public Complaint? OnGraft(Session session, V1.Graft graft, Instant now)
    {
        if (Complaint.AboutLength("list of grafted ids", graft.Ids.Count, MaxIds) is { } tooLong) return tooLong;
        MakeEager(session);
        sender.Push(session, graft.Ids.Select(records.FindShort).OfType<Record>(), now);
        return null;
    }

    /// <summary>
    /// Prunes a link that delivered a duplicate. If it is already lazy here, the other end either has not received the
    /// prune yet or has changed state since: a prune and a graft that cross leave the two ends in different states.
    /// </summary>
    public void Prune(Session session, Instant now)
    {
        if (!session.Tree.Eager && !Timing.IsDue(session.Tree.PrunedMs, Pace.GraftMs, now)) return;
        (session.Tree.Eager, session.Tree.PrunedMs) = (false, now.MonotonicMs);
        outbox.Send(session.Id, new V1.Frame { Prune = new V1.Prune() });
    }

    /// <summary>
    /// Handles a prune. Two records in flight concurrently can cause both of a node's eager links to be pruned. It then
    /// grafts the link with the lowest latency, instead of waiting until it misses a record.
    /// </summary>
    public void OnPrune(Session session)
    {
        var was = session.Tree.Eager;
        session.Tree.Eager = false;
        if (!was || !session.Active) return;
        Session? nearest = null;
        foreach (var other in sessions.All)
        {
            if (!other.Active) continue;
            if (other.Tree.Eager) return;
            if (other != session && (nearest is null || Nearness(other) < Nearness(nearest))) nearest = other;
        }
        if (nearest is not null) MakeEager(nearest);
    }

    /// <summary>
    /// Makes a link eager, after it delivered a new record or a graft. If it was lazy, the peer may still act on an
    /// earlier prune, so a graft is sent. Otherwise the two ends would disagree, the link would carry nothing, and the
    /// next duplicate would prune the other link too.
    /// </summary>
    public void MakeEager(Session session)
    {
        if (session.Tree.Eager) return;
        session.Tree.Eager = true;
        outbox.Send(session.Id, new V1.Frame { Graft = new V1.Graft() });
    }

    /// <summary>
    /// Makes all remaining links eager after an eager link is lost, instead of waiting for a missed record. The next
    /// record prunes those that are redundant.
    /// </summary>
    public void Reroute()
    {
        foreach (var session in sessions.All)
            if (session.Active)
                MakeEager(session);
    }

    /// <summary>Sends the batched announcements if they are due.</summary>
    public void SendAnnouncements(Instant now)
    {
        if (_announceDueMs > now.MonotonicMs) return;
        (_announceDueMs, _announcedMs) = (long.MaxValue, now.MonotonicMs);
        foreach (var session in sessions.All)
        {
            if (session.Tree.Announce.Count == 0) continue;
            foreach (var ids in session.Tree.Announce.Chunk(MaxIds))
            {
                var have = new V1.IHave();
                have.Ids.AddRange(ids);
                outbox.Send(session.Id, new V1.Frame { IHave = have });
            }
            session.Tree.Announce.Clear();
        }
    }

    /// <summary>Requests each missing record from its announcers in turn, until it arrives or none are left.</summary>
    /// <returns>The sessions that failed to deliver a requested record, once per record.</returns>
    public IReadOnlyList<SessionId> GraftMissing(Instant now)
    {
        if (_graftDueMs > now.MonotonicMs) return [];
        SortedDictionary<SessionId, V1.Graft> grafts = [];
        List<SessionId> broke = [];
        foreach (var (id, missing) in _missing.Where(m => m.Value.DueMs <= now.MonotonicMs).Take(MaxIds).ToList())
        {
            if (missing.Asked is { } asked) broke.Add(asked);
            missing.From.RemoveAll(from => sessions.Find(from) is null);
            if (missing.From.Count == 0)
            {
                _missing.Remove(id);
                continue;
            }
            var next = missing.From[0];
            missing.From.RemoveAt(0);
            missing.Asked = next;
            missing.DueMs = now.MonotonicMs + Pace.GraftAgainMs;
            if (!grafts.TryGetValue(next, out var graft)) grafts.Add(next, graft = new V1.Graft());
            graft.Ids.Add(id);
        }
        foreach (var (from, graft) in grafts)
        {
            var session = sessions.Find(from)!;
            session.Tree.Eager = true;
            session.Budget.Ordered(graft.Ids.Count);
            outbox.Send(from, new V1.Frame { Graft = graft });
        }
        _graftDueMs = _missing.Count == 0 ? long.MaxValue : _missing.Values.Min(m => m.DueMs);
        return broke;
    }

    /// <summary>
    /// Announces an old record. If there are too many, schedules a reconciliation for when they stop instead.
    /// </summary>
    private void AnnounceOld(Session session, Record record, Instant now)
    {
        var isTooMuch = session.Comparison.AgainSoon || session.Tree.Announce.Count >= MaxIds;
        if (isTooMuch) session.Comparison.RepeatSoon(Pace, now);
        else Announce(session, record, now);
    }

    /// <summary>
    /// Queues an announcement. The first after an idle period is sent with this input; later ones are batched.
    /// </summary>
    private void Announce(Session session, Record record, Instant now)
    {
        session.Tree.Announce.Add(record.Id.Prefix);
        if (_announceDueMs == long.MaxValue)
            _announceDueMs = Math.Max(now.MonotonicMs, Timing.After(_announcedMs, Pace.AnnounceMs));
    }

    /// <summary>Returns the round-trip time in milliseconds; unmeasured sessions sort last.</summary>
    private static long Nearness(Session session) => session.RttMs < 0 ? long.MaxValue : session.RttMs;
}
