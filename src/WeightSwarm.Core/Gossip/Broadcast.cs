using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Buckets;
using WeightSwarm.Core.Gossip.Exchange;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip;

/// <summary>
/// Broadcast by Plumtree (Leitão, Pereira, Rodrigues: Epidemic Broadcast Trees, SRDS 2007). New records go whole over
/// eager links and by id over lazy ones. A duplicate makes its link lazy; an announced record that does not come makes
/// the link that announced it eager. What remains is a tree, mended where it breaks.
/// </summary>
internal sealed class Broadcast(
    Sessions sessions, RecordSet records, BucketBook? buckets, RecordSender sender, Outbox outbox)
{
    /// <summary>Records in one push, or ids in one message.</summary>
    public const int MaxIds = 1024;

    private const int MaxMissing = 1 << 14, MaxAnnouncers = 8;

    private readonly SortedDictionary<ulong, Missing> _missing = [];
    private long _announceDueMs = long.MaxValue, _announcedMs = long.MinValue, _graftDueMs = long.MaxValue;

    /// <summary>A record that was announced and has not come: when to ask, and whom.</summary>
    private sealed class Missing(long dueMs)
    {
        public long DueMs { get; set; } = dueMs;
        public List<SessionId> From { get; } = [];
        /// <summary>Who was asked last.</summary>
        public SessionId? Asked { get; set; }
    }

    /// <summary>
    /// When (monotonic) broadcast has something to do by itself: what it collected is to be announced, or somebody is
    /// to be asked for what has not come. It may be early, never late; <see cref="long.MaxValue"/> for never.
    /// </summary>
    public long NextDueMs => Math.Min(_announceDueMs, _graftDueMs);

    private Pace Pace => records.Pace;

    /// <summary>Spreads a record that the set has accepted; <paramref name="from"/> null for one of this node's
    /// own.</summary>
    public void Spread(Record record, SessionId? from, Instant now)
    {
        var bucket = buckets is { IsNeeded: true } ? buckets.Of(record) : Bucket.None;
        foreach (var session in sessions.All)
        {
            if (!session.Active || session.Id == from) continue;
            if (!session.KeepsCatalogue && LeasedIndex.HasLapsed(record, records.GetLeaseCutoffMs(now))) continue;
            if (bucket != Bucket.None && !buckets!.Wants(session.Peer, bucket)) continue;
            // Own records go to every neighbour: one that would starve this node of a voice does not suffice. Such a
            // link is eager again until it is pruned, for whoever hears it there first prunes the link that comes
            // second.
            session.Tree.Eager |= from is null;
            if (from is not null && IsOldNews(record, now)) AnnounceOld(session, record, now);
            else if (session.Tree.Eager) outbox.Push(session.Id, record);
            else Announce(session, record, now);
        }
    }

    /// <summary>
    /// Older than clocks may differ: it came by reconciliation, and neighbours may well have it. They are told its id
    /// and ask for it if not; pushed, all that a newcomer learns would go to all of its neighbours.
    /// </summary>
    public bool IsOldNews(Record record, Instant now) => record.IssuedMs + Pace.ClockSkewMs < now.UnixMs;

    /// <summary>A record came, new or not: nobody need be asked for it.</summary>
    public void Came(Record record) => _missing.Remove(record.Id.Prefix);

    /// <summary>A peer announces records by id.</summary>
    public Complaint? OnIHave(Session session, V1.IHave have, Instant now)
    {
        if (Complaint.AboutLength("list of announced ids", have.Ids.Count, MaxIds) is { } tooLong) return tooLong;
        foreach (var id in have.Ids)
        {
            if (records.FindShort(id) is not null) continue;
            if (!_missing.TryGetValue(id, out var missing))
            {
                // What does not fit is left to anti-entropy.
                if (_missing.Count >= MaxMissing) return null;
                _missing.Add(id, missing = new Missing(now.MonotonicMs + Pace.GraftMs));
                _graftDueMs = Math.Min(_graftDueMs, missing.DueMs);
            }
            if (missing.From.Count < MaxAnnouncers && !missing.From.Contains(session.Id)) missing.From.Add(session.Id);
        }
        return null;
    }

    /// <summary>A peer asks for announced records, and wants news pushed from now on.</summary>
    public Complaint? OnGraft(Session session, V1.Graft graft, Instant now)
    {
        if (Complaint.AboutLength("list of grafted ids", graft.Ids.Count, MaxIds) is { } tooLong) return tooLong;
        MakeEager(session);
        sender.Push(session, graft.Ids.Select(records.FindShort).OfType<Record>(), now);
        return null;
    }

    /// <summary>
    /// A duplicate came over this link. If it is lazy here already, the other end has not heard so yet, or is of
    /// another mind since: a prune and a graft that cross leave each end with what the other one wanted.
    /// </summary>
    public void Prune(Session session, Instant now)
    {
        if (!session.Tree.Eager && !Timing.IsDue(session.Tree.PrunedMs, Pace.GraftMs, now)) return;
        (session.Tree.Eager, session.Tree.PrunedMs) = (false, now.MonotonicMs);
        outbox.Send(session.Id, new V1.Frame { Prune = new V1.Prune() });
    }

    /// <summary>
    /// The other end has the news from elsewhere. Two records on their way at once can cut a node off from both of
    /// those it has them from: then it asks for the nearest link again and does not wait until it misses something.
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
    /// News came over this link, or its other end asks for it: it belongs to the tree. If it is lazy here, its other
    /// end has been told so or will be: it pushed, or asked, before it knew. With both ends of two minds nothing comes
    /// over the link, and the next duplicate cuts the other one, too.
    /// </summary>
    public void MakeEager(Session session)
    {
        if (session.Tree.Eager) return;
        session.Tree.Eager = true;
        outbox.Send(session.Id, new V1.Frame { Graft = new V1.Graft() });
    }

    /// <summary>
    /// A link of the tree is gone. Rather than wait until a record is missed, all other links are made eager; the next
    /// record prunes those that are not needed.
    /// </summary>
    public void Reroute()
    {
        foreach (var session in sessions.All)
            if (session.Active)
                MakeEager(session);
    }

    /// <summary>Announces what was collected, if that is due.</summary>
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

    /// <summary>Asks those who announced a record for it, one after the other, until it comes or nobody is
    /// left.</summary>
    /// <returns>Who was asked before and did not send one, once for each.</returns>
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

    /// <summary>Of very much old news not even the ids are told: when it has come to an end, sets are
    /// compared.</summary>
    private void AnnounceOld(Session session, Record record, Instant now)
    {
        var isTooMuch = session.Comparison.AgainSoon || session.Tree.Announce.Count >= MaxIds;
        if (isTooMuch) session.Comparison.RepeatSoon(Pace, now);
        else Announce(session, record, now);
    }

    /// <summary>The first announcement after a quiet spell goes out with this input, and what follows soon is
    /// collected.</summary>
    private void Announce(Session session, Record record, Instant now)
    {
        session.Tree.Announce.Add(record.Id.Prefix);
        if (_announceDueMs == long.MaxValue)
            _announceDueMs = Math.Max(now.MonotonicMs, Timing.After(_announcedMs, Pace.AnnounceMs));
    }

    /// <summary>Round trip, ms; whoever was never measured comes last.</summary>
    private static long Nearness(Session session) => session.RttMs < 0 ? long.MaxValue : session.RttMs;
}
