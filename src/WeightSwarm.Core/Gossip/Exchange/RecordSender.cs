using Google.Protobuf;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Admission;
using WeightSwarm.Core.Protocol;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Exchange;

/// <summary>
/// Sends a peer the records that it requested or lacks, and requests those that this node lacks. Peers accept an
/// expired record only if they already have its lease renewal, so the renewal is sent first, once. Every record
/// leaves through this class, which keeps within the peer's limits and leaves the excess to a later reconciliation.
/// </summary>
internal sealed class RecordSender(GossipRecordSet records, CoreOutbox outbox)
{
    private const int MaxWanted = 1024;

    // A stream's send queue has 8 MiB, and both ends may be reconciling.
    private const int MaxReplyBytes = 3 << 20;

    private (TimingProfile? Timings, GossipRateLimits? Limits) _cached;

    private GossipRateLimits Limits
    {
        get
        {
            if (!ReferenceEquals(_cached.Timings, records.Timings))
                _cached = (records.Timings, GossipRateLimits.Create(records.Timings));
            return _cached.Limits!;
        }
    }

    /// <summary>Sends a new record that the peer has not requested.</summary>
    public void Broadcast(GossipSession session, Record record, Instant now)
    {
        if (session.Sent.TryPush(record, Limits, now.MonotonicMs)) outbox.Push(session.Id, record);
        else session.ReconcileState.ResumeSoon(records.Timings, now);
    }

    /// <summary>Returns whether a record's id may be announced, and otherwise leaves it to reconciliation.</summary>
    public bool TryAnnounce(GossipSession session, Record record, Instant now)
    {
        if (session.Sent.TryAnnounce(record, Limits, now.MonotonicMs)) return true;
        session.ReconcileState.ResumeSoon(records.Timings, now);
        return false;
    }

    /// <summary>Sends records that the peer has requested or lacks.</summary>
    public void Push(GossipSession session, IEnumerable<Record> toPush, Instant now)
    {
        // Forget sent renewals after a while, so that a lost one is resent in the next reconciliation.
        if (session.Renewals is { } sent && now.MonotonicMs - sent.SinceMs >= records.Timings.ReconcileMs / 2)
            session.Renewals = null;
        var bytes = 0;
        foreach (var record in toPush)
        {
            if ((bytes += record.Bytes.Length) > MaxReplyBytes)
            {
                session.ReconcileState.ResumeSoon(records.Timings, now);
                return;
            }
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
