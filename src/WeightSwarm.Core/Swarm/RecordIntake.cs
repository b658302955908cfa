using System.Net;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Swarm;

/// <summary>What a record that the set has accepted means for each part of this node.</summary>
internal sealed class RecordIntake(SwarmParts parts, ClockRecovery clock)
{
    // Stored entries of curators, on a node whose charter a 0.1 daemon dropped when its lease ended.
    private readonly List<Record> _awaitingCharter = [];

    /// <summary>A peer brought a new record.</summary>
    /// <returns>Whether this node must publish all of its own records again: it found that the network knows newer ones
    /// of it than it does itself.</returns>
    public bool Take(NewRecord news, Instant now)
    {
        var record = news.Record;
        parts.Outbox.Add(new CoreOutput.Persist(record));
        Absorb(record, news.Source, now);
        if (record.Kind == RecordKind.Charter)
        {
            foreach (var entry in _awaitingCharter) Restore(entry, now);
            _awaitingCharter.Clear();
            parts.Gossip.CharterChanged(now);
        }
        if (record.Author != parts.Self) return false;
        // It is ours and we did not make it: number above it, and speak again; but to a clone that would be the
        // beginning of an endless quarrel.
        parts.Publisher.JumpAbove(record);
        var knewOfClone = parts.Clones.IsCloned(now);
        parts.Clones.Came(record, now);
        return !knewOfClone;
    }

    /// <summary>Takes in what an earlier run had kept.</summary>
    public void Restore(IReadOnlyList<ReadOnlyMemory<byte>> envelopes, Instant now)
    {
        // The charter first: it says who may have written the rest; then what keeps others. Of a crowd those known
        // longest.
        var records = envelopes.Select(e => EnvelopeCodec.Read(e, parts.Records.Network)).OfType<Record>();
        foreach (var record in records.OrderBy(r => r.Kind != RecordKind.Charter)
            .ThenBy(r => r.Kind != RecordKind.Renewal)
            .ThenBy(r => parts.Views.Members.Census.FirstMs(r.Author)))
            Restore(record, now);
    }

    private void Restore(Record record, Instant now)
    {
        clock.OnRestored(record);
        switch (parts.Records.OfferLocal(record, now))
        {
            case Acceptance.Accepted or Acceptance.Equivocation:
                // The sequence may have been rewound before the stored records were known.
                if (record.Author == parts.Self) parts.Publisher.JumpAbove(record);
                Absorb(record, null, now);
                break;
            case Acceptance.NotAuthorised when parts.Records.Charter is null:
                _awaitingCharter.Add(record);
                break;
            // Nothing else deletes what expired during downtime, and a future-dated statement would come true one day.
            case Acceptance.Expired:
            case Acceptance.Future when record.Author == parts.Self:
                parts.Outbox.Add(new CoreOutput.Forget(record));
                break;
        }
    }

    private void Absorb(Record record, IPAddress? source, Instant now)
    {
        parts.Updater.Accepted(record, now);
        var issuedMs = now.MonotonicMs - Math.Max(0, now.UnixMs - parts.Records.AheadMs - record.IssuedMs);
        if (!record.IsPermanent) parts.Liveness.Heard(record.Author, issuedMs);
        if (record.Kind == RecordKind.Node) parts.Gossip.Addresses.Learn(record, source, now);
        if (record.Kind == RecordKind.Renewal) TakeRenewal(record, source, now);
        if (record.Kind == RecordKind.Observation) Observe(record, issuedMs, now);
        if (record.Author == parts.Self) Recall(record);
    }

    /// <summary>A renewal is its author's word: what its node record says is so still.</summary>
    private void TakeRenewal(Record renewal, IPAddress? source, Instant now)
    {
        if (parts.Records.Find(RecordKey.Of(renewal.Author, RecordKind.Node, [])) is not { } node) return;
        if (!Renewals.Lists(renewal, node)) return;
        parts.Views.Accepted(node, now);
        parts.Gossip.Addresses.Learn(node, source, now);
    }

    /// <summary>A record of this node from an earlier run: what it said then must be kept up or taken back.</summary>
    private void Recall(Record record)
    {
        if (record.Kind == RecordKind.Claim && !RecordBodies.Claim(record).Cancelled)
            parts.Replication.RecallClaim(RecordBodies.ModelOf(record), RecordBodies.SliceOf(record));
        else if (record.Kind == RecordKind.Holding)
            parts.Replication.RecallHolding(
                RecordBodies.ModelOf(record), (long)RecordBodies.Holding(record).AwaySinceMs);
        else if (record.Kind == RecordKind.ReleaseIntent && !RecordBodies.ReleaseIntent(record).Cancelled)
            parts.Releases.Recall(RecordBodies.ModelOf(record), RecordBodies.SliceOf(record));
        else if (record.Kind == RecordKind.Observation)
            parts.Watch.Recall(new NodeId(RecordBodies.ModelOf(record)), RecordBodies.Observation(record).Down);
    }

    private void Observe(Record record, long castMs, Instant now)
    {
        var body = RecordBodies.Observation(record);
        // The observer's own clock measured how long ago: only the difference counts here.
        var agoMs = record.IssuedMs - (long)Math.Min(body.SinceMs, (ulong)record.IssuedMs);
        var subject = new NodeId(RecordBodies.ModelOf(record));
        if (subject == parts.Self && body.Down) parts.Node.Refute();
        // Its clock may be behind ours or the subject's; until it takes its word back it stands by it.
        var standsMs = Math.Min(now.MonotonicMs, castMs + parts.Records.ClockSkewMs);
        if (IsRefuted(record, subject))
            standsMs = Math.Min(standsMs, parts.Liveness.LastHeardMs(subject) ?? standsMs);
        parts.Liveness.Observed(record.Author, subject, body.Down, castMs - agoMs, standsMs);
    }

    /// <summary>
    /// The subject's denial of what an observer says may overtake it on the way here. Further apart than half a probe
    /// period they were not under way together: then it is a clock that is wrong, and who is silent stays so.
    /// </summary>
    private bool IsRefuted(Record observation, NodeId subject) =>
        parts.Records.Find(RecordKey.Of(subject, RecordKind.Node, [])) is { } node &&
        node.IssuedMs - observation.IssuedMs is >= 0 and var later && later <= parts.Records.Pace.ProbeMs / 2;
}
