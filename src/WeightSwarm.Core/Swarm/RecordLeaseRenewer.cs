using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Publishing;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Holdings;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// Keeps the gossip records that describe this node and its stored model slices from expiring. Instead of republishing
/// unchanged records, it publishes a renewal record that lists them, or several if there are more than 1,024.
/// </summary>
internal sealed class RecordLeaseRenewer(
    GossipRecordSet records, OwnRecordPublisher publisher, NodeRecordPublisher node,
    ReplicationState replication, ClonedNodeDetector clones, LocalNodeHealthMonitor health)
{
    // All pages at once would exceed a peer's limit for this author.
    private const int MaxRenewed = (LeaseRenewalCodec.MaxPages - 1) * LeaseRenewalCodec.MaxListed;

    private long _renewedMs = long.MinValue;
    private bool _forceRenewal;

    /// <summary>
    /// Returns the monotonic time at which this node must next renew its published records so that they do not expire.
    /// All are renewed together, when the oldest is due.
    /// </summary>
    public long GetNextDueMs()
    {
        if (_forceRenewal) return long.MinValue;
        var oldestMs = Math.Min(node.PublishedMs, replication.Holdings.OldestPublishedMs);
        return oldestMs == long.MaxValue ? oldestMs : Math.Max(_renewedMs, oldestMs) + records.Timings.LeaseRenewMs;
    }

    /// <summary>Renews this node's records on the next tick, if it has renewed any before.</summary>
    public void Republish() =>
        _forceRenewal |= Enumerable.Range(0, LeaseRenewalCodec.MaxPages).Any(page => Find(page) is not null);

    public void Update(Instant now)
    {
        if (now.MonotonicMs < GetNextDueMs()) return;
        if (clones.IsCloned(now))
        {
            // Clones would overwrite each other's renewals, expiring the records that depend on them.
            _forceRenewal = false;
            node.Republish();
            replication.Holdings.Republish(isCloned: true);
            return;
        }
        (_renewedMs, _forceRenewal) = (now.MonotonicMs, false);
        List<Record> current = [];
        // Renew only records published by this run, or earlier ones that it has not replaced yet.
        if (node.GetCurrentRecord() is { } own) current.Add(own);
        current.AddRange(replication.Holdings.SelectForRenewal(MaxRenewed - current.Count, !health.HasRecovered));
        Publish(current);
    }

    private void Publish(IReadOnlyList<Record> current)
    {
        var pages = current.Select(r => r.Id.Prefix).Chunk(LeaseRenewalCodec.MaxListed).ToList();
        for (var page = 0; page < LeaseRenewalCodec.MaxPages; page++)
            if (page < pages.Count) Publish(page, pages[page]);
            // Clear the page, so that records which are no longer listed expire.
            else if (Find(page) is { } old && !LeaseRenewalCodec.GetListedIds(old).IsEmpty)
                Publish(page, []);
    }

    private void Publish(int page, ulong[] listed) => publisher.Publish(
        RecordKind.Renewal, LeaseRenewalCodec.GetSubject(page), LeaseRenewalCodec.Write(listed),
        records.Timings.LeaseTtlMs);

    private Record? Find(int page) => publisher.Find(RecordKind.Renewal, LeaseRenewalCodec.GetSubject(page));
}
