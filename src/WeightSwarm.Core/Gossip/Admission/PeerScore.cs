using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Core.Gossip.Admission;

/// <summary>
/// This node's private score for a peer, based only on its own observations, as in gossipsub 1.1. First deliveries add
/// points up to a cap. Invalid messages subtract points quadratically, and minor violations linearly. All components
/// decay by half every eleven minutes.
/// </summary>
internal sealed class PeerScore
{
    private const long Point = 1024, FadeMs = 60_000;
    private const int LongestFade = 256;
    private const long MaxMerit = 20 * Point, MaxFuture = 15 * Point, MaxLapses = 1000 * Point;
    private const long Delivery = Point / 16;
    private const int InvalidWeight = 10, MaxInvalid = 100;
    private const int UnlinkedAt = -10, IgnoredAt = -20, BannedAt = -40;

    private long _merit, _invalid, _lapses, _future;
    private long _atMs;

    /// <summary>Returns the score, from about -100,000 to 20.</summary>
    public int At(long nowMs)
    {
        Fade(nowMs);
        // Round, or a count that has decayed only slightly would be truncated.
        var invalid = Math.Min((_invalid + Point / 2) / Point, MaxInvalid);
        return (int)((_merit - _lapses - _future) / Point - InvalidWeight * invalid * invalid);
    }

    /// <summary>Maps a score to a status.</summary>
    public static Standing StandingOf(int points) =>
        points <= BannedAt ? Standing.Banned
        : points <= IgnoredAt ? Standing.Ignored
        : points <= UnlinkedAt ? Standing.Unlinked : Standing.Welcome;

    /// <summary>Whether a single violation of this kind ends the stream.</summary>
    public static bool IsInvalid(Offence offence) =>
        offence is Offence.Malformed or Offence.BadSignature or Offence.Oversized or Offence.OutOfTurn
            or Offence.Equivocation;

    /// <summary>Records a first delivery.</summary>
    public void Delivered(long nowMs)
    {
        Fade(nowMs);
        _merit = Math.Min(_merit + Delivery, MaxMerit);
    }

    public void Did(Offence offence, long nowMs)
    {
        Fade(nowMs);
        if (IsInvalid(offence)) _invalid += Point;
        // A wrong clock is not malicious: it can cost the peer its links, but never leads to a ban.
        else if (offence == Offence.Future) _future = Math.Min(_future + Point, MaxFuture);
        else _lapses = Math.Min(_lapses + Point, MaxLapses);
    }

    /// <summary>Restores a negative score from the previous run as minor violations.</summary>
    public void Recall(int points, long nowMs)
    {
        Fade(nowMs);
        _lapses = Math.Clamp(-(long)points, 0, -BannedAt - 1) * Point;
    }

    /// <summary>Clears the score after a ban, except for one invalid message.</summary>
    public void Settle(long nowMs)
    {
        Fade(nowMs);
        (_merit, _invalid, _lapses, _future) = (0, Point, 0, 0);
    }

    private void Fade(long nowMs)
    {
        var steps = Math.Min((nowMs - _atMs) / FadeMs, LongestFade);
        if (steps <= 0) return;
        _atMs = nowMs;
        for (; steps > 0; steps--)
            (_merit, _invalid, _lapses, _future) =
                (_merit * 15 / 16, _invalid * 15 / 16, _lapses * 15 / 16, _future * 15 / 16);
    }
}
