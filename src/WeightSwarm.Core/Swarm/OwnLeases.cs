using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Publishing;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Holdings;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// Renews the leases of this node's node record and holdings. Unchanged records are not rewritten, but listed in one
/// renewal, or in several if there are more than 1,024.
/// </summary>
internal sealed class OwnLeases(
    NodeId self, RecordSet records, Publisher publisher, OwnNode node, ReplicationState replication,
    CloneWatch clones, SelfTrust trust)
{
    private long _renewedMs = long.MinValue;
    private bool _renewsAgain;

    /// <summary>
    /// Returns the time (monotonic) at which the oldest lease, and with it all others, is due for renewal.
    /// </summary>
    public long NextDueMs()
    {
        if (_renewsAgain) return long.MinValue;
        var oldestMs = Math.Min(node.PublishedMs, replication.OldestPublishedMs);
        return oldestMs == long.MaxValue ? oldestMs : Math.Max(_renewedMs, oldestMs) + records.Pace.LeaseRenewMs;
    }

    /// <summary>Schedules a renewal for the next tick if other nodes may hold renewals from this node.</summary>
    public void PublishAgain() =>
        _renewsAgain |= Enumerable.Range(0, Renewals.MaxPages).Any(page => Find(page) is not null);

    /// <summary>Renews the leases if they are due.</summary>
    public void Update(Instant now)
    {
        if (now.MonotonicMs < NextDueMs()) return;
        if (clones.IsCloned(now))
        {
            // Clones would overwrite each other's renewals, expiring the records that depend on them.
            _renewsAgain = false;
            node.PublishAgain();
            replication.PublishAgain();
            return;
        }
        (_renewedMs, _renewsAgain) = (now.MonotonicMs, false);
        List<Record> standing = [];
        // Renew only records published by this run, or earlier ones that it has not replaced yet.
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
            // Clear the page, so that records which are no longer listed expire.
            else if (Find(page) is { } old && !Renewals.Listed(old).IsEmpty)
                Publish(page, []);
    }

    private void Publish(int page, ulong[] listed) => publisher.Publish(
        RecordKind.Renewal, Renewals.Subject(page), Renewals.Write(listed), records.Pace.LeaseTtlMs);

    private Record? Find(int page) => records.Find(Renewals.Key(self, page));
}
