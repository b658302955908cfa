using System.Net;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Admission;
using WeightSwarm.Core.Gossip.Buckets;
using WeightSwarm.Core.Gossip.Dialling;
using WeightSwarm.Core.Gossip.Exchange;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip;

/// <summary>
/// The gossip of one node. This class says which part does what, in which order; each part keeps its own state. A part
/// never calls back: it returns what it found (a complaint about a peer, streams to be closed, a new record), and what
/// follows from it is written here. No I/O: inputs come in, outputs go to the outbox, the time is an argument,
/// randomness comes from the seed.
/// </summary>
internal sealed class GossipState
{
    /// <summary>No dial takes longer: it gives up at 10 s, and the hellos have as long again.</summary>
    private const long MaxDialMs = 20_000;

    private readonly GossipParts _parts;
    private readonly Outbox _outbox;
    private readonly RecordSet _records;
    private readonly Sessions _sessions = new();
    private readonly Probes _probes;
    private readonly IdleStreams _idle;
    private readonly Broadcast _broadcast;
    private readonly Overlay _overlay;
    private readonly Anchors _anchors;
    private readonly Dialler _dialler;
    private readonly RecordSender _sender;
    private readonly AntiEntropy _antiEntropy;
    private readonly BucketComparisons _bucketComparisons;
    private readonly BucketLinks _bucketLinks;
    private readonly GossipTimes _times;

    public GossipState(GossipParts parts)
    {
        var (self, records, outbox, random, secret, members, _, clocks, patience) = parts;
        (_parts, _outbox, _records) = (parts, outbox, records);
        Handshake = new Handshake(self, records, outbox);
        Admission = new AdmissionControl(records, _sessions, members, outbox, secret);
        Addresses = new Addresses(self, records, members, outbox, random, secret);
        Reachability = new Reachability(_sessions, outbox);
        _probes = new Probes(_sessions, records, patience, clocks, outbox, random);
        _idle = new IdleStreams(_sessions, records, members);
        _sender = new RecordSender(records, outbox);
        _broadcast = new Broadcast(_sessions, records, parts.Buckets, _sender, outbox);
        _overlay = new Overlay(_sessions, _broadcast, Admission, members, parts.Buckets, records, outbox, random);
        _anchors = new Anchors(_sessions, _overlay, outbox);
        _dialler = new Dialler(_sessions, Addresses, Admission, _overlay, members, records, random);
        var comparisons = new Comparisons(records, _sender, outbox, secret, parts.TrustsPeers);
        _antiEntropy = new AntiEntropy(records, _sessions, comparisons);
        _bucketComparisons = new BucketComparisons(records, _sessions, parts.Buckets, comparisons);
        _bucketLinks = new BucketLinks(
            self, records, _sessions, parts.Buckets, _overlay, Addresses, _dialler, random);
        _times = new GossipTimes(_sessions, records, _probes, _idle, _antiEntropy, _bucketComparisons, _overlay,
            _dialler, Addresses);
    }

    /// <summary>The first frames of a stream.</summary>
    public Handshake Handshake { get; }
    /// <summary>Scores and bans.</summary>
    public AdmissionControl Admission { get; }
    /// <summary>The addresses that may be dialled.</summary>
    public Addresses Addresses { get; }
    /// <summary>Whether this node can be dialled, and where.</summary>
    public Reachability Reachability { get; }

    /// <summary>Everybody with a greeted stream.</summary>
    public IEnumerable<PeerSession> Peers =>
        _sessions.All.Where(s => s.Greeted).Select(s => new PeerSession(s.Peer, s.Remote, s.Active, s.RttMs));

    public int SessionCount => _sessions.Count;

    /// <summary>Whether there is a greeted stream to a peer.</summary>
    public bool HasSessionWith(NodeId peer) => _sessions.With(peer) is not null;

    /// <summary>Whether a comparison with some peer is to follow sooner than its turn comes.</summary>
    public bool ComparesSoon => Array.Exists(_sessions.All, static s => s.Comparison.AgainSoon);

    /// <summary>When (monotonic) <see cref="UpdateBroadcast"/> is due; <see cref="long.MaxValue"/> for never.</summary>
    public long NextBroadcastMs => _broadcast.NextDueMs;

    /// <inheritdoc cref="GossipTimes.NextDueMs"/>
    public long NextDueMs(Instant now, bool isPutOff = false) => _times.NextDueMs(now, isPutOff);

    /// <summary>A stream was opened, by this node or by a peer.</summary>
    public void Opened(CoreInput.SessionOpened input, Instant now)
    {
        if (input.Outbound) Addresses.Answered(input.Remote, input.Peer);
        if (input.Outbound && input.Peer == _parts.Self) Addresses.IsMine(input.Remote);
        if (WhyRefused(input, now) is { } reason)
        {
            if (input.Outbound) Addresses.DialFailed(input.Remote, now);
            _outbox.Close(input.Session, reason);
            return;
        }
        Handshake.Start(_sessions.Add(input, now), input.PeerAcceptsProof);
    }

    /// <summary>A stream was closed, by whomever.</summary>
    public void Closed(SessionId id)
    {
        if (_sessions.Find(id) is not { } session) return;
        if (_sessions.Remove(session)) _parts.Clocks.Forget(session.Peer);
        if (session.Outbound) Addresses.Ended(session);
        if (session.Active && session.Tree.Eager) _broadcast.Reroute();
    }

    /// <summary>
    /// A frame came. The new records that it brings are returned one by one, and nothing is done before the caller
    /// takes them: it makes use of each before it takes the next, since whether that one is welcome may depend on it.
    /// </summary>
    public IEnumerable<NewRecord> Arrived(SessionId id, V1.Frame frame, Instant now)
    {
        if (_sessions.Find(id) is not { } session || !Admit(session, frame, now)) yield break;
        session.LastHeardMs = now.MonotonicMs;
        if (session.Pulse is { } pulse) _parts.Liveness.Seen(pulse, now.MonotonicMs);
        if (frame.KindCase == V1.Frame.KindOneofCase.Push)
            foreach (var record in TakePush(session, frame.Push, now))
                yield return record;
        else if (Handle(session, frame, now) is { } complaint) Blame(session, complaint, now);
        _broadcast.SendAnnouncements(now);
    }

    /// <summary>Does what is due by itself.</summary>
    public void Tick(Instant now)
    {
        var soon = _times.SoonAt(now);
        foreach (var silent in _probes.Update(now, soon)) Drop(silent, "silent");
        _overlay.Update(now);
        _dialler.Update(now);
        _anchors.Update();
        foreach (var idle in _idle.Find(now)) Drop(idle, "idle");
        UpdateBroadcast(now);
        _antiEntropy.Update(now, soon);
        VisitSomebody(now);
        _bucketComparisons.ForgetScopes(now);
    }

    /// <summary>Does what is due by <see cref="NextBroadcastMs"/>.</summary>
    public void UpdateBroadcast(Instant now)
    {
        _broadcast.SendAnnouncements(now);
        foreach (var id in _broadcast.GraftMissing(now))
            if (_sessions.Find(id) is { } session && Admission.AboutBrokenPromise(session, now) is { } complaint)
                Blame(session, complaint, now);
    }

    /// <summary>Compares the own buckets, and looks for links to others who have them.</summary>
    /// <returns>Whether there are too few of these.</returns>
    public bool UpdateBuckets(Instant now)
    {
        if (!_records.IsParted) return false;
        _bucketComparisons.Update(now);
        return _bucketLinks.Update(now);
    }

    /// <summary>All has been heard of again: links that there were for buckets are given up.</summary>
    public void UnlinkBuckets() => _bucketLinks.UnlinkAll();

    /// <summary>Spreads a record of this node's own.</summary>
    public void Spread(Record record, Instant now) => _broadcast.Spread(record, from: null, now);

    /// <summary>The rules changed: what was refused under the old ones, or before any were known, is asked for
    /// again.</summary>
    public void CharterChanged(Instant now) => _antiEntropy.CompareWithAll(now);

    /// <summary>The clock was set: compares it with the peers' now, instead of up to a probe period later.</summary>
    public void OnClockSet(Instant now) => _probes.PingAll(now);

    /// <summary>The clock was corrected: records rejected for their date, here or by peers, are sent again.</summary>
    public void OnClockCorrected(Instant now)
    {
        // Not only neighbours: a wrong clock costs the overlay links.
        foreach (var session in _sessions.All)
            if (session.Greeted)
                session.Comparison.RepeatSoon(_records.Pace, now);
    }

    /// <summary>Whether a reconciliation with a connected peer had completed by a monotonic time.</summary>
    public bool HasReconciledBy(long monotonicMs) =>
        Array.Exists(_sessions.All, s => s.Comparison.FirstCompletedMs <= monotonicMs);

    /// <summary>This node hears of other buckets than before: sets are compared anew.</summary>
    public void ScopeChanged(Instant now)
    {
        foreach (var session in _sessions.All) session.Comparison.Forget();
        _antiEntropy.CompareWithAll(now);
    }

    /// <summary>The driver saw an offence on a stream, open or just closed.</summary>
    public void Offended(CoreInput.Offended input, Instant now)
    {
        var complaint = new Complaint(input.Offence, input.What);
        if (_sessions.Find(input.Session) is { } session) Blame(session, complaint, now);
        else Blame(input.Peer, input.Remote, complaint, now);
    }

    private string? WhyRefused(CoreInput.SessionOpened input, Instant now)
    {
        if (input.Peer == _parts.Self) return "this is my own address";
        if (Admission.WhyRefused(input.Peer, input.Remote.Address, now) is { } reason) return reason;
        if (input.Outbound || Admission.HasRoomFor(input.Peer)) return null;
        if (Admission.ToEvict() is not { } guest) return "no room for another stream";
        Drop(guest, "room is needed for another stream");
        return null;
    }

    private bool Admit(Session session, V1.Frame frame, Instant now)
    {
        Complaint? complaint = new Complaint(Offence.OutOfTurn, "the first frame must be a hello");
        var isInTurn = session.Greeted ||
            frame.KindCase is V1.Frame.KindOneofCase.Hello or V1.Frame.KindOneofCase.Close
                or V1.Frame.KindOneofCase.Membership;
        if (isInTurn && Admission.Admits(session, frame, now, out complaint)) return true;
        if (complaint is { } known) Blame(session, known, now);
        return false;
    }

    private Complaint? Handle(Session session, V1.Frame frame, Instant now)
    {
        switch (frame.KindCase)
        {
            case V1.Frame.KindOneofCase.Hello: return OnHello(session, frame.Hello, now);
            case V1.Frame.KindOneofCase.Membership: return OnMembership(session, frame.Membership);
            case V1.Frame.KindOneofCase.Neighbour: _overlay.OnNeighbour(session, frame.Neighbour, now); break;
            case V1.Frame.KindOneofCase.IHave: return _broadcast.OnIHave(session, frame.IHave, now);
            case V1.Frame.KindOneofCase.Graft: return _broadcast.OnGraft(session, frame.Graft, now);
            case V1.Frame.KindOneofCase.Prune: _broadcast.OnPrune(session); break;
            case V1.Frame.KindOneofCase.Ping: _probes.OnPing(session, frame.Ping, now); break;
            case V1.Frame.KindOneofCase.Pong: _probes.OnPong(session, frame.Pong, now); break;
            case V1.Frame.KindOneofCase.Reconcile when frame.Reconcile.Scope == _antiEntropy.MainScope:
                return _antiEntropy.OnReconcile(session, frame.Reconcile, now);
            case V1.Frame.KindOneofCase.Reconcile:
                return _bucketComparisons.OnReconcile(session, frame.Reconcile, now);
            case V1.Frame.KindOneofCase.Want: return _sender.OnWant(session, frame.Want, now);
            case V1.Frame.KindOneofCase.ContentGet:
            case V1.Frame.KindOneofCase.ContentPart:
            case V1.Frame.KindOneofCase.Challenge:
            case V1.Frame.KindOneofCase.Call:
            case V1.Frame.KindOneofCase.Answer:
                session.UsedMs = now.MonotonicMs;
                _outbox.Add(new CoreOutput.Content(session.Id, frame));
                break;
            case V1.Frame.KindOneofCase.Reached: Reachability.OnReached(session, frame.Reached); break;
            case V1.Frame.KindOneofCase.Close: Drop(session, "the peer closed"); break;
            // A kind of a later version is none of ours.
            case V1.Frame.KindOneofCase.None: break;
        }
        return null;
    }

    private Complaint? OnMembership(Session session, V1.Membership membership)
    {
        if (session.Outbound || session.Greeted || session.ProofReceived)
            return new Complaint(Offence.OutOfTurn, "a membership proof that is not the dialler's first frame");
        session.ProofReceived = true;
        if (Handshake.IsValid(session, membership)) Handshake.SendHello(session);
        else Drop(session, "another network");
        return null;
    }

    private Complaint? OnHello(Session session, V1.Hello hello, Instant now)
    {
        if (!Handshake.IsOwnNetwork(hello))
        {
            Addresses.Forget(session.Remote);
            Drop(session, "another network");
            return null;
        }
        if (session.Greeted) return new Complaint(Offence.OutOfTurn, "a second hello");
        if (hello.Protocol < 1)
        {
            Drop(session, $"protocol {hello.Protocol} is not spoken here");
            return null;
        }
        Handshake.SendHello(session);
        if (!Settle(session)) return null;
        session.KeepsCatalogue = hello.KeepsCatalogue;
        _sessions.Greet(session);
        if (session.Outbound) Addresses.Greeted(session, now);
        session.Pulse = _parts.Liveness.PulseOf(session.Peer);
        _parts.Liveness.Seen(session.Pulse, now.MonotonicMs);
        if (hello.ObservedIp.Length is 4 or 16) Reachability.SeenAt(new IPAddress(hello.ObservedIp.Span));
        Reachability.Greeted(session, hello);
        _overlay.AskIfWanted(session, now);
        _bucketLinks.Greeted(session, now);
        // One side begins; the other is answered in the same exchange.
        if (session.Outbound) _antiEntropy.CompareInTurn(session, now);
        return null;
    }

    /// <summary>
    /// Two nodes may dial each other at once. Both keep the stream that the smaller id opened. Of two in one direction,
    /// or of which one is older than a dial takes, the later one lives: its peer has restarted, or another node runs
    /// with its key and is to be noticed.
    /// </summary>
    private bool Settle(Session session)
    {
        if (_sessions.With(session.Peer) is not { } other) return true;
        var atOnce = session.Outbound != other.Outbound && session.OpenedMs - other.OpenedMs < MaxDialMs;
        var keepOutbound = _parts.Self.CompareTo(session.Peer) < 0;
        var loser = !atOnce || session.Outbound == keepOutbound ? other : session;
        Drop(loser, "a second stream between the same two nodes");
        return loser != session;
    }

    private IEnumerable<NewRecord> TakePush(Session session, V1.Push push, Instant now)
    {
        if (Complaint.AboutLength("push", push.Envelopes.Count, Broadcast.MaxIds) is { } tooLong)
        {
            Blame(session, tooLong, now);
            yield break;
        }
        foreach (var envelope in push.Envelopes)
        {
            var pushed = PushedRecord.Take(envelope.Memory, session, _records, Admission, now);
            if (pushed.Record is { } record)
            {
                _broadcast.Came(record);
                if (pushed.IsNew)
                {
                    if (session.Active) _broadcast.MakeEager(session);
                    yield return new NewRecord(record, session.Remote.Address);
                    if (_broadcast.IsOldNews(record, now)) _antiEntropy.Filled(session, now);
                    // Of who is one too many where it is, the others learn by anti-entropy, if at all.
                    if (_parts.Members.IsAdmitted(record.Author)) _broadcast.Spread(record, session.Id, now);
                }
                // In a comparison a peer sends what it found missing, whoever else has brought it meanwhile.
                else if (pushed.IsDuplicate && session.Active && !session.Comparison.IsOpen)
                    _broadcast.Prune(session, now);
            }
            if (pushed.Complaint is { } complaint) Blame(session, complaint, now);
            if (pushed.Equivocates) BlameAuthor(pushed.Record!, now);
            // A record that ends the stream ends the frame.
            if (_sessions.Find(session.Id) is null) yield break;
        }
    }

    /// <summary>Compares sets with a node drawn from the whole network, over an open stream or a new one.</summary>
    private void VisitSomebody(Instant now)
    {
        if (_antiEntropy.VisitDueMs > now.MonotonicMs || !Addresses.HasPeers) return;
        _overlay.Rotate(now);
        var peer = Addresses.DrawPeer();
        if (_sessions.With(peer) is { } open) _antiEntropy.CompareInTurn(open, now);
        // A new stream begins with a comparison.
        else if (!_dialler.Dial(peer, now)) return;
        _antiEntropy.Visited(now);
    }

    private void Drop(Session session, string reason)
    {
        Closed(session.Id);
        _outbox.Close(session.Id, reason);
    }

    private void Blame(Session session, Complaint complaint, Instant now)
    {
        if (Blame(session.Peer, session.Remote.Address, complaint, now)) return;
        if (PeerScore.IsInvalid(complaint.Offence)) Drop(session, complaint.What);
        else if (session.Active && !Admission.MayLink(session.Peer, now)) _overlay.Unlink(session);
    }

    /// <summary>Scores an offence; true when it was one too many.</summary>
    private bool Blame(NodeId peer, IPAddress remote, Complaint complaint, Instant now)
    {
        if (Admission.IsBanned(peer, now)) return true;
        if (Admission.Punish(peer, remote, complaint, now) is not { } ban) return false;
        foreach (var session in _sessions.All.Where(s => s.Peer == peer).ToList())
            Drop(session, $"banned for {(ban.UntilMs - now.MonotonicMs) / 1000} s: {ban.Reason}");
        return true;
    }

    /// <summary>An author signed two bodies for one number. Whoever brought them did right.</summary>
    private void BlameAuthor(Record record, Instant now)
    {
        // That it has a clone is no reason to ban itself.
        if (record.Author == _parts.Self) return;
        var complaint = new Complaint(
            Offence.Equivocation, $"two {record.Kind} records with the number {record.Seq}");
        if (_sessions.With(record.Author) is { } session) Blame(session, complaint, now);
        else Blame(record.Author, IPAddress.None, complaint, now);
    }
}
