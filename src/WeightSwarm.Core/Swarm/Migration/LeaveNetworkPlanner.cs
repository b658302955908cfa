using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Swarm.Migration;

/// <summary>Prepares this node to leave by retracting its announcements.</summary>
public static class LeaveNetworkPlanner
{
    /// <summary>
    /// Creates unsigned records that retract what this node has announced: its stored slices, its running fetches, its
    /// requests to add models and its addresses.
    /// </summary>
    public static IEnumerable<UnsignedRecord> DraftRetractions(SwarmCore core)
    {
        if (core.Charter?.Policy.Timings.LeaseTtlMs is not { } leaseMs) return [];
        // Peers rate-limit proposals, so none is spent on a model that is already decided.
        var open = core.Proposals.Where(p => p.Proposer == core.Self && p.RejectionReason is null)
            .Select(p => p.Entry.ModelId).ToList();
        return core.Records.Where(record => record.Author == core.Self)
            .Where(record => record.Kind != RecordKind.Proposal || open.Contains(RecordBodyCodec.GetModel(record)))
            .Select(record => DraftRetraction(record, leaseMs)).OfType<UnsignedRecord>();
    }

    // An empty holding gets a full lease, so that a node which is offline now cannot bring the old one back.
    private static UnsignedRecord? DraftRetraction(Record record, long leaseMs)
    {
        var (kind, subject) = (record.Kind, record.Subject.ToArray());
        return kind switch
        {
            RecordKind.Holding => new(kind, subject, new V1.Holding(), leaseMs),
            RecordKind.Claim => new(kind, subject, new V1.Claim { Cancelled = true }, record.TtlMs),
            RecordKind.Renewal => new(kind, subject, LeaseRenewalCodec.Write([]), leaseMs),
            RecordKind.Node => new(kind, subject, DescribeLeaving(record), GossipRecordSet.RetractionTtlMs),
            RecordKind.Proposal =>
                new(kind, subject, V1.Proposal.Parser.ParseFrom(record.Body), GossipRecordSet.RetractionTtlMs),
            _ => null,
        };
    }

    private static V1.Node DescribeLeaving(Record record)
    {
        var node = RecordBodyCodec.ReadNode(record).Clone();
        (node.Draining, node.DonatedBytes, node.FreeBytes) = (true, 0, 0);
        node.Endpoints.Clear();
        node.HostName = "";
        return node;
    }
}
