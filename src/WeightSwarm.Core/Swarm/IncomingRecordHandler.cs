using System.Net;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Swarm;

/// <summary>Passes records from peers and from the database to the components that depend on them.</summary>
internal sealed class IncomingRecordHandler(SwarmComponents parts, WallClockErrorRecovery clock)
{
    // Stored catalogue entries that cannot be authorised yet, because a 0.1 daemon deleted the expired network rules.
    private readonly List<Record> _awaitingCharter = [];
    private readonly List<Record> _expired = [];

    /// <summary>
    /// Applies a new record from a peer. Returns true if this node must republish all its records, because the record
    /// was signed with this node's private key but not by this process.
    /// </summary>
    public bool Apply(NewlyAcceptedRecord received, Instant now)
    {
        var record = received.Record;
        parts.Updater.OnNew(record, now);
        Dispatch(record, received.Source, now);
        if (record.Kind == RecordKind.Charter)
        {
            foreach (var entry in _awaitingCharter) Restore(entry, now);
            _awaitingCharter.Clear();
            parts.Gossip.OnCharterChanged(now);
        }
        if (record.Author != parts.Self) return false;
        // This run did not create the record: advance the sequence past it and republish. Do not republish against a
        // known clone, since the two would overwrite each other endlessly.
        parts.Publisher.JumpAbove(record);
        // A restored backup without the disks retracts this node's replicas. Only the node that has them answers.
        if (record.Kind == RecordKind.Holding && RecordBodyCodec.ReadHolding(record).Verified.IsEmpty)
            parts.Replication.Holdings.RepublishIfHeld(RecordBodyCodec.GetModel(record));
        var knewOfClone = parts.Clones.IsCloned(now);
        parts.Clones.OnUnknownOwnRecord(record, now);
        return !knewOfClone;
    }

    /// <summary>Loads the records that were stored before the last restart.</summary>
    public void Restore(IReadOnlyList<ReadOnlyMemory<byte>> envelopes, Instant now)
    {
        // Load the charter first, since it authorises the rest, then the renewals that keep other records alive. Within
        // a kind, the longest-known authors come first.
        var records = envelopes.Select(e => RecordEnvelopeCodec.Read(e, parts.Records.Network)).OfType<Record>();
        foreach (var record in records.OrderBy(r => r.Kind != RecordKind.Charter)
            .ThenBy(r => r.Kind != RecordKind.Renewal)
            .ThenBy(r => parts.Views.Members.Admission.GetFirstSeenMs(r.Author)))
            Restore(record, now);
        foreach (var record in parts.Lapsed.Restore(_expired, now))
            parts.Liveness.MarkAlive(record.Author, GetIssuedMs(record, now));
        // A report made at the start of a working day expires at about the start of the next.
        var timings = parts.Records.Timings;
        foreach (var record in _expired.Where(r => r.Kind == RecordKind.Observation && r.Author == parts.Self))
            if (now.UnixMs - record.IssuedMs <= timings.RecentMs + timings.NightMs && parts.Records.IsAuthentic(record))
                RestoreOwnObservation(record, now);
        foreach (var record in _expired.Where(r => r.Kind == RecordKind.Sightings).Where(parts.Records.IsAuthentic))
            parts.Locations.OnReport(record, GetIssuedMs(record, now));
        _expired.Clear();
    }

    private void Restore(Record record, Instant now)
    {
        clock.OnRestored(record);
        switch (parts.Records.OfferLocal(record, now))
        {
            case AddRecordResult.Accepted or AddRecordResult.Equivocation:
                // The sequence may have been rewound before the stored records were known.
                if (record.Author == parts.Self) parts.Publisher.JumpAbove(record);
                parts.Updater.OnAccepted(record, now);
                Dispatch(record, null, now);
                break;
            case AddRecordResult.NotAuthorised when parts.Records.Charter is null:
                _awaitingCharter.Add(record);
                break;
            case AddRecordResult.Expired:
                _expired.Add(record);
                break;
            // A future-dated record would take effect later.
            case AddRecordResult.Future when record.Author == parts.Self:
                parts.Outbox.Add(new CoreOutput.DeleteRecordRequest(record));
                break;
        }
    }

    private void Dispatch(Record record, IPAddress? source, Instant now)
    {
        var issuedMs = GetIssuedMs(record, now);
        if (!record.IsPermanent) parts.Liveness.MarkAlive(record.Author, issuedMs);
        if (record.Kind == RecordKind.Node) parts.Gossip.Addresses.Learn(record, source, now);
        if (record.Kind == RecordKind.Renewal) ApplyRenewal(record, source, now);
        if (record.Kind == RecordKind.Observation) ApplyObservation(record, issuedMs, now);
        if (record.Kind == RecordKind.Sightings) parts.Locations.OnReport(record, issuedMs);
        if (record.Kind == RecordKind.DiskCheck) parts.DiskChecks.OnReport(record, issuedMs, now);
        parts.OwnDiskCheck.OnRecord(record);
        if (record.Author == parts.Self) RestoreOwn(record);
    }

    /// <summary>Returns when a record was signed, on the local monotonic clock.</summary>
    private long GetIssuedMs(Record record, Instant now) =>
        now.MonotonicMs - Math.Max(0, now.UnixMs - parts.Records.AheadMs - record.IssuedMs);

    /// <summary>Treats a renewed node record as if it had just been published again.</summary>
    private void ApplyRenewal(Record renewal, IPAddress? source, Instant now)
    {
        if (parts.Records.Find(RecordKey.Create(renewal.Author, RecordKind.Node, [])) is not { } node) return;
        if (!LeaseRenewalCodec.Lists(renewal, node)) return;
        parts.Views.OnAccepted(node, now);
        parts.Gossip.Addresses.Learn(node, source, now);
    }

    /// <summary>Passes a record from this node's earlier run to the component that will renew or retract it.</summary>
    private void RestoreOwn(Record record)
    {
        if (record.Kind == RecordKind.Claim && !RecordBodyCodec.ReadClaim(record).Cancelled)
            parts.Replication.WithdrawStaleClaim(RecordBodyCodec.GetModel(record), RecordBodyCodec.GetSlice(record));
        else if (record.Kind == RecordKind.Holding)
            parts.Replication.Holdings.Restore(RecordBodyCodec.GetModel(record), RecordBodyCodec.ReadHolding(record));
        else if (record.Kind == RecordKind.ReleaseIntent && !RecordBodyCodec.ReadReleaseIntent(record).Cancelled)
            parts.Releases.WithdrawStaleIntent(RecordBodyCodec.GetModel(record), RecordBodyCodec.GetSlice(record));
    }

    private void ApplyObservation(Record record, long issuedAtMs, Instant now)
    {
        var body = RecordBodyCodec.ReadObservation(record);
        var subject = new NodeId(RecordBodyCodec.GetModel(record));
        if (subject == parts.Self && body.Down) parts.Node.Refute();
        // The observer's clock may be behind ours or the subject's. Its report holds until it retracts it.
        var assertedMs = Math.Min(now.MonotonicMs, issuedAtMs + parts.Records.ClockSkewMs);
        if (IsRefuted(record, subject))
            assertedMs = Math.Min(assertedMs, parts.Liveness.GetLastHeardMs(subject) ?? assertedMs);
        parts.Liveness.AddObservation(record.Author, subject, body.Down, GetSinceMs(record, now), assertedMs);
        if (record.Author == parts.Self) RestoreOwnObservation(record, now);
    }

    private void RestoreOwnObservation(Record record, Instant now) => parts.Detector.Restore(
        new NodeId(RecordBodyCodec.GetModel(record)),
        RecordBodyCodec.ReadObservation(record).Down ? GetSinceMs(record, now) : null, now);

    /// <summary>
    /// Returns the monotonic time since which an observation says that its subject is down. Both of its times come from
    /// the observer's clock, so only their difference is used.
    /// </summary>
    private long GetSinceMs(Record observation, Instant now) => GetIssuedMs(observation, now) - observation.IssuedMs
        + (long)Math.Min(RecordBodyCodec.ReadObservation(observation).SinceMs, (ulong)observation.IssuedMs);

    /// <summary>
    /// Whether a node that was reported down published a node record at most half a ping interval after the report.
    /// Longer gaps do not count: the node's clock may be fast, and the record really older than the report.
    /// </summary>
    private bool IsRefuted(Record observation, NodeId subject) =>
        parts.Records.Find(RecordKey.Create(subject, RecordKind.Node, [])) is { } node &&
        node.IssuedMs - observation.IssuedMs is >= 0 and var later && later <= parts.Records.Timings.ProbeMs / 2;
}
