using Google.Protobuf;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Exchange;

/// <summary>
/// Sends a peer the records that it requested or lacks, and requests those that this node lacks. Peers accept an
/// expired record only if they already have its lease renewal, so the renewal is sent first, once.
/// </summary>
internal sealed class RecordSender(GossipRecordSet records, CoreOutbox outbox)
{
    private const int MaxWanted = 1024;

    public void Push(GossipSession session, IEnumerable<Record> toPush, Instant now)
    {
        // Forget sent renewals after a while, so that a lost one is resent in the next reconciliation.
        if (session.Renewals is { } sent && now.MonotonicMs - sent.SinceMs >= records.Timings.ReconcileMs / 2)
            session.Renewals = null;
        foreach (var record in toPush)
        {
            if (LeaseRenewalCodec.IsRequiredFor(record, now)) PushRenewals(session, records.FindRenewals(record), now);
            if (record.Kind != RecordKind.Renewal || !WasSentAhead(session, record)) outbox.Push(session.Id, record);
        }
    }

    /// <summary>Requests records by id, except those that have arrived in the meantime.</summary>
    public void Want(GossipSession session, IReadOnlyList<Hash256> wanted)
    {
        foreach (var ids in wanted.Where(id => records.Find(id) is null).Chunk(MaxWanted))
        {
            session.Budget.AllowRequested(ids.Length);
            var want = new V1.Want { Ids = ByteString.CopyFrom(HashListCodec.Write(ids)) };
            outbox.Send(session.Id, new V1.Frame { Want = want });
        }
    }

    public ProtocolViolationReport? OnWant(GossipSession session, V1.Want want, Instant now)
    {
        if (ProtocolViolationReport.CheckLength(
            "list of wanted ids", want.Ids.Length, MaxWanted * Hash256.Size) is { } tooLong)
            return tooLong;
        Push(session, HashListCodec.Read(want.Ids.Span).Select(records.Find).OfType<Record>(), now);
        return null;
    }

    private void PushRenewals(GossipSession session, IEnumerable<Record> renewals, Instant now)
    {
        foreach (var renewal in renewals)
        {
            session.Renewals ??= new SentLeaseRenewals(now.MonotonicMs);
            if (session.Renewals.SentAhead.TryAdd(renewal.Id.Prefix, true)) outbox.Push(session.Id, renewal);
        }
    }

    /// <summary>Whether a lease renewal was just sent and need not be again. A repeated request is served.</summary>
    private static bool WasSentAhead(GossipSession session, Record renewal)
    {
        if (session.Renewals is not { } sent) return false;
        var wasSent = sent.SentAhead.GetValueOrDefault(renewal.Id.Prefix);
        sent.SentAhead[renewal.Id.Prefix] = false;
        return wasSent;
    }
}

/// <summary>The lease renewals (records that extend other records' lifetimes) recently sent on one stream.</summary>
internal sealed class SentLeaseRenewals(long sinceMs)
{
    /// <summary>Monotonic time at which the first renewal was sent.</summary>
    public long SinceMs { get; } = sinceMs;

    /// <summary>The sent renewals by short id; true if the next request for one is skipped as a duplicate.</summary>
    public SortedDictionary<ulong, bool> SentAhead { get; } = [];
}
