using System.Buffers.Binary;
using System.Net;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Admission;

/// <summary>
/// Admission control: which streams are accepted, how much each may send, and how many records each author may publish.
/// Every frame is size-checked and charged to a rate limit before it is processed. Violations lower a peer's score; as
/// it falls, the peer loses its overlay links, is then ignored, and is finally banned.
/// </summary>
internal sealed class AdmissionControl(
    RecordSet records, Sessions sessions, IMembers members, Outbox outbox, ReadOnlyMemory<byte> secret)
{
    private const int MaxStreamsOfPeer = 4;

    /// <summary>At this many open streams, a new incoming stream must evict another. Monitors are exempt.</summary>
    private const int MaxStreams = 80;

    private readonly PeerBook _book = new();
    private readonly BanList _bans = new();
    private readonly AuthorBudget _authors = new();
    private readonly ulong _evictionSecret =
        SplitMix64.Mix(BinaryPrimitives.ReadUInt64BigEndian(secret.Span) ^ 0x65766963745F7631);
    private AdmissionLimits _limits = AdmissionLimits.Of(Pace.Real);
    private Pace _limitsOf = Pace.Real;

    /// <summary>Violation counts for all peers since startup.</summary>
    public IReadOnlyDictionary<Offence, long> Offences => _book.Offences;

    public IEnumerable<Ban> Bans(Instant now) => _bans.InForce(now.MonotonicMs);

    public int ScoreOf(NodeId peer, Instant now) => _book.PointsOf(peer, now.MonotonicMs);

    /// <summary>Returns the peers with a negative score.</summary>
    public IEnumerable<(NodeId Peer, int Points)> BadScores(Instant now) => _book.Bad(now.MonotonicMs);

    /// <summary>Restores the bans and scores of the previous run.</summary>
    public void Remember(IReadOnlyList<Ban> bans, IReadOnlyList<(NodeId Peer, int Points)> scores, Instant now)
    {
        foreach (var ban in bans)
        {
            _bans.Put(ban, now.MonotonicMs);
            if (ban.UntilMs > now.MonotonicMs) outbox.Add(new CoreOutput.Ban(ban));
        }
        foreach (var (peer, points) in scores) _book.Recall(peer, points, now.MonotonicMs);
    }

    /// <summary>Returns the reason to reject a stream, or null to accept it.</summary>
    public string? WhyRefused(NodeId peer, IPAddress remote, Instant now)
    {
        if (_bans.Of(peer, now.MonotonicMs) is { } ban)
            return $"banned for another {(ban.UntilMs - now.MonotonicMs) / 1000 + 1} s: {ban.Reason}";
        if (_bans.Refuses(remote, now.MonotonicMs)) return "banned: others at this address misbehaved";
        return sessions.CountOf(peer) >= MaxStreamsOfPeer ? $"more than {MaxStreamsOfPeer} streams from one node"
            : null;
    }

    /// <summary>Whether an address, or the peer at it if known, must not be dialled.</summary>
    public bool IsRefused(NodeId? peer, IPAddress address, Instant now) =>
        peer is { } known && IsBanned(known, now) || _bans.Refuses(address, now.MonotonicMs);

    public bool IsBanned(NodeId peer, Instant now) => _bans.Of(peer, now.MonotonicMs) is not null;

    /// <summary>Whether an incoming stream can be accepted without evicting another.</summary>
    public bool HasRoomFor(NodeId peer) => sessions.Count < MaxStreams || members.IsTied(peer);

    /// <summary>Selects a stream to evict; null if all are protected.</summary>
    public Session? ToEvict()
    {
        var guests = sessions.All.Where(s => !s.Outbound && !s.Active && !members.IsTied(s.Peer)).Select(s => new Guest(
            s.Id, AddressGroup.WideOf(s.Remote.Address), s.OpenedMs, s.RttMs, s.BroughtMs)).ToList();
        return Eviction.Choose(guests, _evictionSecret) is { } one ? sessions.Find(one) : null;
    }

    /// <summary>
    /// Checks a frame's size, charges it to the sender's rate limit and returns whether it may be processed.
    /// <paramref name="complaint"/> is the violation, if any; frames dropped from an ignored peer have none.
    /// </summary>
    public bool Admits(Session session, V1.Frame frame, Instant now, out Complaint? complaint)
    {
        var (bytes, max) = (frame.CalculateSize(), SessionBudget.MaxBytes(frame.KindCase));
        complaint = bytes > max
            ? new Complaint(Offence.Oversized, $"a {frame.KindCase} frame of {bytes} bytes is over the limit of {max}")
            : !session.Budget.TryPay(frame, bytes, session.Active, Limits(), now.MonotonicMs)
            ? new Complaint(Offence.OverBudget, $"exceeded the rate limit for {frame.KindCase} frames") : null;
        if (complaint is not null) return false;
        return frame.KindCase is not (V1.Frame.KindOneofCase.Push or V1.Frame.KindOneofCase.IHave) ||
            _book.StandingOf(session.Peer, now.MonotonicMs) < Standing.Ignored;
    }

    /// <summary>Whether a record is within its author's rate limit.</summary>
    public bool Allows(Record record, Instant now) =>
        _authors.Allows(record, members.IsMember(record.Author), Limits(), now.MonotonicMs);

    /// <summary>Credits the peer that first delivered a record, and charges the record's author.</summary>
    public void Credit(Session session, Record record, Instant now)
    {
        _authors.Charge(record, members.IsMember(record.Author), Limits(), now.MonotonicMs);
        _book.Commend(session.Peer, now.MonotonicMs);
        session.BroughtMs = now.MonotonicMs;
    }

    /// <summary>Whether a peer's score allows it to be a neighbour.</summary>
    public bool MayLink(NodeId peer, Instant now) => _book.StandingOf(peer, now.MonotonicMs) < Standing.Unlinked;

    /// <summary>Lowers a peer's score for a violation.</summary>
    /// <returns>The resulting ban, if the score fell far enough.</returns>
    public Ban? Punish(NodeId peer, IPAddress remote, Complaint complaint, Instant now)
    {
        if (_book.Blame(peer, complaint.Offence, now.MonotonicMs) < Standing.Banned) return null;
        var ban = _bans.Add(peer, remote, $"{complaint.What} ({complaint.Offence})", now.MonotonicMs);
        _book.Settle(peer, now.MonotonicMs);
        outbox.Add(new CoreOutput.Ban(ban));
        return ban;
    }

    /// <summary>
    /// Returns the violation for an announced record that was not delivered. Some are tolerated, because a record may
    /// have been replaced in the meantime.
    /// </summary>
    public Complaint? AboutBrokenPromise(Session session, Instant now) =>
        session.Budget.Forgives(Limits(), now.MonotonicMs) ? null
        : new Complaint(Offence.BrokenPromise, "announces records that it does not have");

    private AdmissionLimits Limits()
    {
        var pace = records.Pace;
        if (!ReferenceEquals(_limitsOf, pace)) (_limitsOf, _limits) = (pace, AdmissionLimits.Of(pace));
        return _limits;
    }
}
