using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Swarm;

/// <summary>Repairs the effects of a wrong wall clock on this node's records and sequence numbers.</summary>
internal sealed class WallClockErrorRecovery(SwarmComponents parts, ISequenceNumberSource sequence)
{
    // Without peers, a clock that is behind looks the same as one that was ahead when the records were stored.
    private const long ReportBehindForMs = 86_400_000;

    private readonly long _startedMs = parts.Time.Now.MonotonicMs;
    private long _newestStoredMs;
    private bool _awaitsConfirmation;

    /// <summary>
    /// Returns how far the wall clock is behind the timestamps of stored records. Returns 0 if it is not behind, if
    /// peers agree with the clock, or if the node has been running for more than a day.
    /// </summary>
    public long GetBehindMs(Instant now) =>
        _newestStoredMs - now.UnixMs > parts.Records.ClockSkewMs && now.MonotonicMs - _startedMs < ReportBehindForMs
            ? _newestStoredMs - now.UnixMs : 0;

    /// <summary>Notes the issue time of a record loaded from the database.</summary>
    public void OnRestored(Record record)
    {
        if (record.Author == parts.Self) parts.Clones.AllowUntil(record.IssuedMs);
        // Every start with the clock ahead leaves future-dated records of this node, so those prove nothing.
        if (record.IsPermanent || record.Author != parts.Self)
            _newestStoredMs = Math.Max(_newestStoredMs, record.IssuedMs);
    }

    /// <summary>Checks for wall clock errors before the protocol state machine handles an input.</summary>
    /// <returns>Whether this node has records to publish again.</returns>
    public bool Update(Instant now)
    {
        var records = parts.Records;
        var wasSet = parts.Clocks.Sample(now, records.Timings);
        records.AheadMs = Math.Max(0, -parts.Clocks.GetPeersAheadMs(now, records.Timings));
        if (!wasSet) return false;
        _awaitsConfirmation = true;
        parts.Clones.AllowUntil(now.UnixMs);
        parts.Node.OnClockSet(now);
        parts.Gossip.OnClockSet(now);
        if (!Recover(now)) Republish(now);
        return true;
    }

    /// <summary>
    /// Compares the clock with the peers' clocks. Rewinds a sequence number that a wrong clock left in the future, and
    /// republishes records that peers may have rejected for their dates.
    /// </summary>
    /// <returns>Whether this node has records to publish again.</returns>
    public bool Recover(Instant now)
    {
        var confirmed = parts.Clocks.IsConfirmed(now, parts.Records.Timings);
        parts.Records.IsClockConfirmed = confirmed == true;
        // A node without peers has only its own clock to go by.
        var rewound = (confirmed ?? parts.Gossip.SessionCount == 0) && TryRewind(now);
        var corrected = confirmed == true && (_awaitsConfirmation || rewound);
        if (rewound || corrected) Republish(now);
        if (corrected) parts.Gossip.OnClockCorrected(now);
        if (confirmed == true)
        {
            (_awaitsConfirmation, _newestStoredMs) = (false, 0);
            parts.Clones.OnClockConfirmed(now);
        }
        return rewound || corrected;
    }

    /// <summary>
    /// Rewinds this node's sequence number, which follows the clock, if it is in the future. Should the clock be the
    /// one that is wrong, peers ignore this node's new records until the clock is corrected.
    /// </summary>
    private bool TryRewind(Instant now)
    {
        var horizon = now.UnixMs + parts.Records.ClockSkewMs;
        if (sequence.Last <= (ulong)horizon) return false;
        var inUse = parts.Records.ListByAuthor(parts.Self).Select(r => r.Seq).Where(seq => seq <= (ulong)horizon);
        sequence.RewindTo(inUse.Append((ulong)now.UnixMs).Max());
        return true;
    }

    /// <summary>
    /// Republishes this node's records after a clock error, since peers may have rejected them. Each future-dated
    /// record is removed and replaced in one step, so that a peer cannot restore an older version meanwhile.
    /// </summary>
    private void Republish(Instant now)
    {
        parts.Leases.Republish();
        foreach (var record in parts.Records.RemoveFutureDated(parts.Self, now))
        {
            parts.Clones.AllowUntil(record.IssuedMs);
            parts.Updater.OnRemoved(record, now);
            // A release that is still wanted announces a new intent by itself.
            if (record.Kind != RecordKind.ReleaseIntent) parts.Publisher.Republish(record);
        }
        parts.Republish();
        parts.Detector.ScheduleRepublish();
    }
}
