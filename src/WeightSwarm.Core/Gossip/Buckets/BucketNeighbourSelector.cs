using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Dialling;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Buckets;

/// <summary>
/// Keeps three gossip neighbours among the other subscribers of each bucket that this node subscribes to, in
/// addition to its six general neighbours. It seeks at most 48 such links, so with many buckets each gets fewer.
/// </summary>
internal sealed class BucketNeighbourSelector(
    GossipRecordSet records, GossipSessionTable sessions, BucketSubscriberTracker? subscribers,
    GossipNeighbourManager neighbours, PeerDialler dialler, SplitMix64 random)
{
    private const int LinksPerBucket = 3, MaxBucketLinks = 48;

    /// <summary>
    /// Drops the gossip neighbours that were kept for a bucket and no longer share one with this node. Seeks new ones,
    /// starting with the buckets that have the fewest.
    /// </summary>
    /// <returns>Whether links are still missing.</returns>
    public bool Update(Instant now)
    {
        foreach (var session in sessions.All)
            if (session.Active && session.ForBucket && !ServesBucket(session.Peer)) neighbours.Unlink(session);
        if (FindUnderlinked() is not { Count: > 0 } underlinked) return false;
        foreach (var session in sessions.All)
            if (session.IsEstablished && TryRequestLink(session, underlinked, now))
                underlinked = FindUnderlinked();
        return underlinked.Count > 0 && Dial(underlinked, now);
    }

    /// <summary>Drops all links kept for buckets. Call after leaving sharded mode.</summary>
    public void UnlinkAll()
    {
        foreach (var session in sessions.All)
        {
            if (session.ForBucket && session.Active) neighbours.Unlink(session);
            session.ForBucket = false;
        }
    }

    /// <summary>Requests a link to a new peer if it shares a bucket that has too few links.</summary>
    public void OnHandshakeCompleted(GossipSession session, Instant now)
    {
        if (records.IsSharded && !session.WeWantLink) TryRequestLink(session, FindUnderlinked(), now);
    }

    /// <summary>Marks a link that the peer requested and this node granted, if they share a bucket.</summary>
    public void OnRequestAnswered(GossipSession session) =>
        session.ForBucket = session.WeWantLink && ServesBucket(session.Peer);

    /// <summary>
    /// Whether the peer subscribes to one of this node's buckets of the model catalogue. A gossip link kept for that
    /// reason does not count towards the target of six neighbours.
    /// </summary>
    private bool ServesBucket(NodeId peer) =>
        records.IsSharded && subscribers!.Own.Own.Any(b => subscribers.IsSubscribed(peer, b));

    private bool TryRequestLink(GossipSession session, List<(int Links, int Bucket)> underlinked, Instant now)
    {
        if (session.WeWantLink || !underlinked.Exists(l => subscribers!.IsSubscribed(session.Peer, l.Bucket)))
            return false;
        if (!neighbours.RequestLink(session, now)) return false;
        return session.ForBucket = true;
    }

    private bool Dial(List<(int Links, int Bucket)> underlinked, Instant now)
    {
        var byBucket = subscribers!.GetSubscribers(underlinked.Select(l => l.Bucket));
        var isLacking = false;
        foreach (var (_, bucket) in underlinked)
        {
            var candidates = byBucket[bucket];
            candidates.RemoveAll(node => !dialler.IsCandidate(node));
            isLacking |= candidates.Count > 0;
            if (dialler.HasFreeSlot && candidates.Count > 0)
                dialler.Dial(candidates[(int)random.NextBelow(candidates.Count)], now);
        }
        return isLacking;
    }

    /// <summary>Returns the subscribed buckets that too few gossip neighbours share, fewest first.</summary>
    private List<(int Links, int Bucket)> FindUnderlinked()
    {
        if (sessions.All.Count(static s => s.ForBucket && s.WeWantLink) >= MaxBucketLinks) return [];
        List<(int Links, int Bucket)> underlinked = [];
        foreach (var bucket in subscribers!.Own.Own)
        {
            var links = sessions.All.Count(s => s.WeWantLink && subscribers.IsSubscribed(s.Peer, bucket));
            if (links < LinksPerBucket) underlinked.Add((links, bucket));
        }
        underlinked.Sort();
        return underlinked;
    }
}
