using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Core.Gossip.Admission;

/// <summary>
/// This node's private score for a peer, based only on its own observations, as in gossipsub 1.1. First deliveries add
/// points up to a cap. Invalid messages subtract points quadratically, and minor violations linearly. All components
/// decay by half every eleven minutes.
/// </summary>
internal sealed class PeerScore
{
    private const long Point = 1024, DecayIntervalMs = 60_000;
    private const int MaxDecaySteps = 256;
    private const long MaxMerit = 20 * Point, MaxFuture = 15 * Point, MaxMinor = 1000 * Point;
    private const long Delivery = Point / 16;
    private const int InvalidWeight = 10, MaxInvalid = 100;
    private const int UnlinkedAt = -10, IgnoredAt = -20, BannedAt = -40;

    private long _merit, _invalid, _minor, _future;
    private long _atMs;

    /// <summary>Monotonic time of the last update, by which <see cref="PeerScoreTracker"/> evicts scores.</summary>
    public long SeenMs { get; set; }

    /// <summary>Returns the score, from about -100,000 to 20.</summary>
    public int GetPoints(long nowMs)
    {
        Decay(nowMs);
        // Round, or a count that has decayed only slightly would be truncated.
        var invalid = Math.Min((_invalid + Point / 2) / Point, MaxInvalid);
        return (int)((_merit - _minor - _future) / Point - InvalidWeight * invalid * invalid);
    }

    public static PeerRestrictionLevel GetStatus(int points) =>
        points <= BannedAt ? PeerRestrictionLevel.Banned
        : points <= IgnoredAt ? PeerRestrictionLevel.Ignored
        : points <= UnlinkedAt ? PeerRestrictionLevel.Unlinked : PeerRestrictionLevel.Normal;

    /// <summary>Whether a single protocol violation of this kind is enough to close the peer's gossip stream.</summary>
    public static bool IsInvalid(ProtocolViolation violation) =>
        violation is ProtocolViolation.Malformed or ProtocolViolation.BadSignature or ProtocolViolation.Oversized
            or ProtocolViolation.OutOfTurn or ProtocolViolation.Equivocation;

    /// <summary>Raises the score because the peer was the first to deliver a record.</summary>
    public void RecordDelivery(long nowMs)
    {
        Decay(nowMs);
        _merit = Math.Min(_merit + Delivery, MaxMerit);
    }

    public void RecordViolation(ProtocolViolation violation, long nowMs)
    {
        Decay(nowMs);
        if (IsInvalid(violation)) _invalid += Point;
        // A wrong clock is not malicious: it can cost the peer its links, but never leads to a ban.
        else if (violation == ProtocolViolation.Future) _future = Math.Min(_future + Point, MaxFuture);
        else _minor = Math.Min(_minor + Point, MaxMinor);
    }

    /// <summary>Restores a negative score after a restart, clamped to just above the level that causes a ban.</summary>
    public void Restore(int points, long nowMs)
    {
        Decay(nowMs);
        _minor = Math.Clamp(-(long)points, 0, -BannedAt - 1) * Point;
    }

    /// <summary>Resets the score after a ban, but leaves a penalty equal to one invalid message.</summary>
    public void ResetAfterBan(long nowMs)
    {
        Decay(nowMs);
        (_merit, _invalid, _minor, _future) = (0, Point, 0, 0);
    }

    private void Decay(long nowMs)
    {
        var steps = Math.Min((nowMs - _atMs) / DecayIntervalMs, MaxDecaySteps);
        if (steps <= 0) return;
        _atMs = nowMs;
        for (; steps > 0; steps--)
            (_merit, _invalid, _minor, _future) =
                (_merit * 15 / 16, _invalid * 15 / 16, _minor * 15 / 16, _future * 15 / 16);
    }
}

/// <summary>How a peer is treated, based on its score. Each level adds to the earlier levels' restrictions.</summary>
public enum PeerRestrictionLevel
{
    /// <summary>No restrictions.</summary>
    Normal,
    /// <summary>The peer cannot be a neighbour in the overlay.</summary>
    Unlinked,
    /// <summary>The records that the peer sends, and the record ids that it announces, are dropped unread.</summary>
    Ignored,
    /// <summary>The peer's streams are temporarily rejected.</summary>
    Banned,
}
