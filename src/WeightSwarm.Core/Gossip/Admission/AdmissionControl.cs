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
/// What is let in: which streams, how much on each, and how many records of one author. Every frame is measured and
/// paid for before anything is done with it. What no honest node does costs points, and too few points cost first the
/// links, then the ear, then the streams.
/// </summary>
internal sealed class AdmissionControl(
    RecordSet records, Sessions sessions, IMembers members, Outbox outbox, ReadOnlyMemory<byte> secret)
{
    private const int MaxStreamsOfPeer = 4;

    /// <summary>When so many streams are open, another one that a peer opens takes the place of one; that of a monitor
    /// comes in anyway.</summary>
    private const int MaxStreams = 80;

    private readonly PeerBook _book = new();
    private readonly BanList _bans = new();
    private readonly AuthorBudget _authors = new();
    private readonly ulong _evictionSecret =
        SplitMix64.Mix(BinaryPrimitives.ReadUInt64BigEndian(secret.Span) ^ 0x65766963745F7631);
    private AdmissionLimits _limits = AdmissionLimits.Of(Pace.Real);
    private Pace _limitsOf = Pace.Real;

    /// <summary>Offences of all peers since the start.</summary>
    public IReadOnlyDictionary<Offence, long> Offences => _book.Offences;

    /// <summary>The bans in force.</summary>
    public IEnumerable<Ban> Bans(Instant now) => _bans.InForce(now.MonotonicMs);

    /// <summary>Points of a peer.</summary>
    public int ScoreOf(NodeId peer, Instant now) => _book.PointsOf(peer, now.MonotonicMs);

    /// <summary>Peers with a score below zero, and it.</summary>
    public IEnumerable<(NodeId Peer, int Points)> BadScores(Instant now) => _book.Bad(now.MonotonicMs);

    /// <summary>Takes over the bans and scores of an earlier run.</summary>
    public void Remember(IReadOnlyList<Ban> bans, IReadOnlyList<(NodeId Peer, int Points)> scores, Instant now)
    {
        foreach (var ban in bans)
        {
            _bans.Put(ban, now.MonotonicMs);
            if (ban.UntilMs > now.MonotonicMs) outbox.Add(new CoreOutput.Ban(ban));
        }
        foreach (var (peer, points) in scores) _book.Recall(peer, points, now.MonotonicMs);
    }

    /// <summary>Why a stream is not to be opened, or null.</summary>
    public string? WhyRefused(NodeId peer, IPAddress remote, Instant now)
    {
        if (_bans.Of(peer, now.MonotonicMs) is { } ban)
            return $"banned for {(ban.UntilMs - now.MonotonicMs) / 1000 + 1} s more: {ban.Reason}";
        if (_bans.Refuses(remote, now.MonotonicMs)) return "banned: others at this address misbehaved";
        return sessions.CountOf(peer) >= MaxStreamsOfPeer ? $"more than {MaxStreamsOfPeer} streams of one node" : null;
    }

    /// <summary>Whether an address is not to be dialled.</summary>
    /// <param name="peer">Who is there; null while that is not known.</param>
    /// <param name="address">Where.</param>
    /// <param name="now">The time.</param>
    public bool IsRefused(NodeId? peer, IPAddress address, Instant now) =>
        peer is { } known && IsBanned(known, now) || _bans.Refuses(address, now.MonotonicMs);

    public bool IsBanned(NodeId peer, Instant now) => _bans.Of(peer, now.MonotonicMs) is not null;

    /// <summary>Whether another stream that a peer opened has room without one going for it.</summary>
    public bool HasRoomFor(NodeId peer) => sessions.Count < MaxStreams || members.IsTied(peer);

    /// <summary>The stream that is to go for another one, or null when all are worth keeping.</summary>
    public Session? ToEvict()
    {
        var guests = sessions.All.Where(s => !s.Outbound && !s.Active && !members.IsTied(s.Peer)).Select(s => new Guest(
            s.Id, AddressGroup.WideOf(s.Remote.Address), s.OpenedMs, s.RttMs, s.BroughtMs)).ToList();
        return Eviction.Choose(guests, _evictionSecret) is { } one ? sessions.Find(one) : null;
    }

    /// <summary>Measures a frame and lets its sender pay for it.</summary>
    /// <param name="session">The stream that it came on.</param>
    /// <param name="frame">The frame.</param>
    /// <param name="now">The time.</param>
    /// <param name="complaint">What is wrong with it; null also for news of a peer that is not listened to.</param>
    /// <returns>Whether it may be read.</returns>
    public bool Admits(Session session, V1.Frame frame, Instant now, out Complaint? complaint)
    {
        var (bytes, max) = (frame.CalculateSize(), SessionBudget.MaxBytes(frame.KindCase));
        complaint = bytes > max
            ? new Complaint(Offence.Oversized, $"a frame {frame.KindCase} of {bytes} bytes is over the limit of {max}")
            : !session.Budget.TryPay(frame, bytes, session.Active, Limits(), now.MonotonicMs)
            ? new Complaint(Offence.OverBudget, $"more {frame.KindCase} than its budget") : null;
        if (complaint is not null) return false;
        return frame.KindCase is not (V1.Frame.KindOneofCase.Push or V1.Frame.KindOneofCase.IHave) ||
            _book.StandingOf(session.Peer, now.MonotonicMs) < Standing.Ignored;
    }

    /// <summary>Whether a record may be looked at, by what its author has said lately.</summary>
    public bool Allows(Record record, Instant now) =>
        _authors.Allows(record, members.IsMember(record.Author), Limits(), now.MonotonicMs);

    /// <summary>A peer was the first to bring a record: that is to its credit, and at its author's cost.</summary>
    public void Credit(Session session, Record record, Instant now)
    {
        _authors.Charge(record, members.IsMember(record.Author), Limits(), now.MonotonicMs);
        _book.Commend(session.Peer, now.MonotonicMs);
        session.BroughtMs = now.MonotonicMs;
    }

    /// <summary>Whether a peer may be a neighbour, by its points.</summary>
    public bool MayLink(NodeId peer, Instant now) => _book.StandingOf(peer, now.MonotonicMs) < Standing.Unlinked;

    /// <summary>Takes points from a peer.</summary>
    /// <returns>The ban, when it has too few left.</returns>
    public Ban? Punish(NodeId peer, IPAddress remote, Complaint complaint, Instant now)
    {
        if (_book.Blame(peer, complaint.Offence, now.MonotonicMs) < Standing.Banned) return null;
        var ban = _bans.Add(peer, remote, $"{complaint.What} ({complaint.Offence})", now.MonotonicMs);
        _book.Settle(peer, now.MonotonicMs);
        outbox.Add(new CoreOutput.Ban(ban));
        return ban;
    }

    /// <summary>A peer announced a record and did not send it. Some were replaced meanwhile: a few are
    /// forgiven.</summary>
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
