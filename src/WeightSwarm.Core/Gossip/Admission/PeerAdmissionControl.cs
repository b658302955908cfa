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
internal sealed class PeerAdmissionControl(
    GossipRecordSet records, GossipSessionTable sessions, IMembershipQueries members, CoreOutbox outbox,
    ReadOnlyMemory<byte> secret)
{
    private const int MaxStreamsPerPeer = 4, MaxPerWideRange = 3;

    /// <summary>
    /// Maximum number of gossip connections. At this limit, accepting a new one closes an existing one. Connections
    /// used for liveness monitoring are exempt.
    /// </summary>
    private const int MaxStreams = 80;

    private readonly PeerScoreTracker _scores = new();
    private readonly SortedDictionary<ProtocolViolation, long> _violations = [];
    private readonly BanList _bans = new();
    private readonly RecordAuthorRateLimiter _authors = new();
    private readonly ulong _evictionSecret =
        SplitMix64.Mix(BinaryPrimitives.ReadUInt64BigEndian(secret.Span) ^ 0x65766963745F7631);
    private GossipRateLimits _limits = GossipRateLimits.Create(TimingProfile.Real);
    private TimingProfile _limitsTimings = TimingProfile.Real;
    private long _limitsSlices;

    /// <summary>Violation counts for all peers since startup.</summary>
    public IReadOnlyDictionary<ProtocolViolation, long> Violations => _violations;

    public IEnumerable<PeerBan> GetActiveBans(Instant now) => _bans.GetActive(now.MonotonicMs);

    public int GetScore(NodeId peer, Instant now) => _scores.GetPoints(peer, now.MonotonicMs);

    public IEnumerable<(NodeId Peer, int Points)> GetNegativeScores(Instant now) =>
        _scores.GetNegativeScores(now.MonotonicMs);

    /// <summary>Restores the bans and scores of the previous run.</summary>
    public void Restore(IReadOnlyList<PeerBan> bans, IReadOnlyList<(NodeId Peer, int Points)> scores, Instant now)
    {
        foreach (var ban in bans)
        {
            _bans.Put(ban, now.MonotonicMs);
            if (ban.UntilMs > now.MonotonicMs) outbox.Add(new CoreOutput.BanPeerRequest(ban));
        }
        foreach (var (peer, points) in scores) _scores.GetOrAdd(peer, now.MonotonicMs).Restore(points, now.MonotonicMs);
    }

    /// <summary>Returns the reason to reject a stream, or null to accept it.</summary>
    public string? GetRejectionReason(NodeId peer, IPAddress remote, Instant now)
    {
        if (_bans.Find(peer, now.MonotonicMs) is { } ban)
            return $"banned for another {(ban.UntilMs - now.MonotonicMs) / 1000 + 1} s: {ban.Reason}";
        if (_bans.IsBanned(remote, now.MonotonicMs)) return "banned: others at this address misbehaved";
        return sessions.CountStreams(peer) >= MaxStreamsPerPeer ? $"more than {MaxStreamsPerPeer} streams from one node"
            : null;
    }

    /// <summary>Whether an address, or the peer at it if known, must not be dialled.</summary>
    public bool IsBlocked(NodeId? peer, IPAddress address, Instant now) =>
        (peer is { } known && IsBanned(known, now)) || _bans.IsBanned(address, now.MonotonicMs);

    public bool IsBanned(NodeId peer, Instant now) => _bans.Find(peer, now.MonotonicMs) is not null;

    public bool HasCapacityFor(NodeId peer) => sessions.Count < MaxStreams || members.HasMonitoringLink(peer);

    /// <summary>Selects a stream to close so that a new one can be accepted; null if none may be closed.</summary>
    public GossipSession? SelectForEviction()
    {
        var candidates = sessions.All.Where(s => !s.Outbound && !s.Active && !members.HasMonitoringLink(s.Peer))
            .Select(s => new StreamEvictionCandidate(
            s.Id, IpAddressPrefix.GetWideRange(s.Remote.Address), s.OpenedMs, s.RttMs, s.LastDeliveryMs)).ToList();
        return StreamEvictionPolicy.Choose(candidates, _evictionSecret) is { } one ? sessions.Find(one) : null;
    }

    /// <summary>
    /// Checks a frame's size, charges it to the sender's rate limit and returns whether it may be processed.
    /// <paramref name="violation"/> is the violation, if any; frames dropped from an ignored peer have none.
    /// </summary>
    public bool TryAdmit(GossipSession session, V1.Frame frame, Instant now, out ProtocolViolationReport? violation)
    {
        var (bytes, max) = (frame.CalculateSize(), SessionRateLimiter.GetMaxBytes(frame.KindCase));
        violation = bytes > max
            ? new ProtocolViolationReport(
                ProtocolViolation.Oversized, $"a {frame.KindCase} frame of {bytes} bytes is over the limit of {max}")
            : !session.Budget.TryCharge(frame, bytes, session.Active, GetLimits(), now.MonotonicMs)
            ? new ProtocolViolationReport(
                ProtocolViolation.OverBudget, $"exceeded the rate limit for {frame.KindCase} frames") : null;
        if (violation is not null) return false;
        return frame.KindCase is not (V1.Frame.KindOneofCase.Push or V1.Frame.KindOneofCase.IHave) ||
            _scores.GetStatus(session.Peer, now.MonotonicMs) < PeerRestrictionLevel.Ignored;
    }

    public bool Allows(Record record, Instant now) => _authors.Allows(
        record, members.IsMember(record.Author), GetLimits(), now.MonotonicMs, records.Census.IsAboutCatalogue(record));

    /// <summary>
    /// Raises the score of the peer that first delivered a record, and counts the record against its author's rate
    /// limit.
    /// </summary>
    public void Credit(GossipSession session, Record record, Instant now)
    {
        var catalogued = records.Census.IsAboutCatalogue(record);
        _authors.Charge(record, members.IsMember(record.Author), GetLimits(), now.MonotonicMs, catalogued);
        _scores.GetOrAdd(session.Peer, now.MonotonicMs).RecordDelivery(now.MonotonicMs);
        session.LastDeliveryMs = now.MonotonicMs;
    }

    /// <summary>Whether a peer's score is high enough for it to be a gossip neighbour.</summary>
    public bool MayLink(NodeId peer, Instant now) =>
        _scores.GetStatus(peer, now.MonotonicMs) < PeerRestrictionLevel.Unlinked;

    /// <summary>Whether this node dialled the peer itself and the peer is not on probation.</summary>
    public bool IsTrustedOutbound(GossipSession session) => session.Outbound && !members.IsOnProbation(session.Peer);

    /// <summary>
    /// Whether this node can accept a peer as a neighbour. Nodes on probation get at most half of the slots, and each
    /// IPv4 /16 or IPv6 /32 only a few, so an attacker with many nodes cannot crowd out honest peers.
    /// </summary>
    public bool HasNeighbourSlot(GossipSession session, int max)
    {
        if (sessions.Links >= max) return false;
        if (members.IsOnProbation(session.Peer) &&
            sessions.All.Count(s => s.Active && members.IsOnProbation(s.Peer)) >= max / 2) return false;
        return IpAddressPrefix.GetWideRange(session.Remote.Address) is not { } wide ||
            sessions.All.Count(
                s => s.Active && IpAddressPrefix.GetWideRange(s.Remote.Address) == wide) < MaxPerWideRange;
    }

    /// <summary>Lowers a peer's score for a violation, and returns the resulting ban, if any.</summary>
    public PeerBan? Penalise(NodeId peer, IPAddress remote, ProtocolViolationReport violation, Instant now)
    {
        _violations[violation.Violation] = _violations.GetValueOrDefault(violation.Violation) + 1;
        var score = _scores.GetOrAdd(peer, now.MonotonicMs);
        score.RecordViolation(violation.Violation, now.MonotonicMs);
        if (_scores.GetStatus(peer, now.MonotonicMs) < PeerRestrictionLevel.Banned) return null;
        var ban = _bans.Add(peer, remote, $"{violation.Detail} ({violation.Violation})", now.MonotonicMs);
        score.ResetAfterBan(now.MonotonicMs);
        outbox.Add(new CoreOutput.BanPeerRequest(ban));
        return ban;
    }

    /// <summary>
    /// Counts a record that a peer announced but did not deliver, and returns a violation if there are too many. Some
    /// are tolerated, because a record may have been replaced in the meantime.
    /// </summary>
    public ProtocolViolationReport? CheckBrokenPromise(GossipSession session, Instant now) =>
        session.Budget.TryChargeBrokenPromise(GetLimits(), now.MonotonicMs) ? null
        : new ProtocolViolationReport(ProtocolViolation.BrokenPromise, "announces records that it does not have");

    private GossipRateLimits GetLimits()
    {
        var (timings, slices) = (records.Timings, records.Census.Slices);
        if (!ReferenceEquals(_limitsTimings, timings) || slices != _limitsSlices)
            (_limitsTimings, _limitsSlices, _limits) = (timings, slices, GossipRateLimits.Create(timings, slices));
        return _limits;
    }
}
