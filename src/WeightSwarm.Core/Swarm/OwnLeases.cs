using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Publishing;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Holdings;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// What keeps this node's own node record and holdings: as long as they say what is so, none is written anew for its
/// lease, but all are listed in one renewal (more than 1,024 of them in several).
/// </summary>
internal sealed class OwnLeases(
    NodeId self, RecordSet records, Publisher publisher, OwnNode node, ReplicationState replication,
    CloneWatch clones, SelfTrust trust)
{
    private long _renewedMs = long.MinValue;
    private bool _renewsAgain;

    /// <summary>When (monotonic) the oldest of this node's leases is so old that all are renewed.</summary>
    public long NextDueMs()
    {
        if (_renewsAgain) return long.MinValue;
        var oldestMs = Math.Min(node.PublishedMs, replication.OldestPublishedMs);
        return oldestMs == long.MaxValue ? oldestMs : Math.Max(_renewedMs, oldestMs) + records.Pace.LeaseRenewMs;
    }

    /// <summary>Renews at the next tick, if others may have renewals of this node.</summary>
    public void PublishAgain() =>
        _renewsAgain |= Enumerable.Range(0, Renewals.MaxPages).Any(page => Find(page) is not null);

    /// <summary>Renews if that is due.</summary>
    public void Update(Instant now)
    {
        if (now.MonotonicMs < NextDueMs()) return;
        if (clones.IsCloned(now))
        {
            // Two that share a key would take each other's renewals away, and with them what only those keep.
            _renewsAgain = false;
            node.PublishAgain();
            replication.PublishAgain();
            return;
        }
        (_renewedMs, _renewsAgain) = (now.MonotonicMs, false);
        List<Record> standing = [];
        // Only what this run has said: it vouches for nothing else, unless it has yet to speak.
        if (node.Standing() is { } own) standing.Add(own);
        standing.AddRange(replication.Standing(
            Renewals.MaxPages * Renewals.MaxListed - standing.Count, trust.TakesUp(now)));
        Publish(standing);
    }

    private void Publish(IReadOnlyList<Record> standing)
    {
        var pages = standing.Select(r => r.Id.Prefix).Chunk(Renewals.MaxListed).ToList();
        for (var page = 0; page < Renewals.MaxPages; page++)
            if (page < pages.Count) Publish(page, pages[page]);
            // What an earlier renewal lists and this one does not is to end.
            else if (Find(page) is { } old && !Renewals.Listed(old).IsEmpty)
                Publish(page, []);
    }

    private void Publish(int page, ulong[] listed) => publisher.Publish(
        RecordKind.Renewal, Renewals.Subject(page), Renewals.Write(listed), records.Pace.LeaseTtlMs);

    private Record? Find(int page) => records.Find(Renewals.Key(self, page));
}
