using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Publishing;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Swarm;

/// <summary>Builds and publishes the node record, which describes this node to the network.</summary>
internal sealed class NodeRecordPublisher(
    GossipRecordSet records, OwnRecordPublisher publisher, OwnEndpointSelector endpoints, ClonedNodeDetector clones)
{
    // Peers accept a burst of 16 node records, and the rest is left for restarts.
    private const int EarlyRecords = 3;

    private AdvertisedNodeInfo? _self;
    private long _freeBytes, _donatedBytes, _withdrawnBytes;
    private bool _isDiskMissing;
    // The cached record body, or null if it must be rebuilt, followed by the inputs it was built from.
    private V1.Node? _body;
    private bool _isPrivate;
    // The last published body, or null if it must be republished.
    private V1.Node? _published;
    private Hash256 _publishedId;
    private long _publishedMs = long.MinValue;
    // When the records published so far would have gone out at one per gap, plus one gap.
    private long _pacedUntilMs = long.MinValue;
    private ImmutableArray<Housemate> _housemates = [];
    private bool _mustRefute, _hasUrgentHousemate;
    private long _latestStartMs = long.MaxValue;

    /// <summary>
    /// Monotonic time at which the node record was last published, or <see cref="long.MaxValue"/> if it is about to be
    /// republished.
    /// </summary>
    public long PublishedMs => _published is null ? long.MaxValue : _publishedMs;

    public void SetDescription(AdvertisedNodeInfo self) => (_self, _body) = (self, null);

    public void SetHousemates(ImmutableArray<Housemate> housemates, bool isUrgent) =>
        (_housemates, _hasUrgentHousemate, _body) = (housemates, _hasUrgentHousemate || isUrgent, null);

    public void SetSpace(long freeBytes, CoreInput.CapacityChanged space)
    {
        if ((freeBytes, space.DonatedBytes, space.WithdrawnBytes) != (_freeBytes, _donatedBytes, _withdrawnBytes))
            (_freeBytes, _donatedBytes, _withdrawnBytes, _body) =
                (freeBytes, space.DonatedBytes, space.WithdrawnBytes, null);
        if (space.IsDiskMissing != _isDiskMissing) (_isDiskMissing, _body) = (space.IsDiskMissing, null);
    }

    /// <summary>Corrects this node's recorded start time if a wall clock change has left it in the future.</summary>
    public void OnClockSet(Instant now) => (_latestStartMs, _body) = (now.UnixMs, null);

    /// <summary>Refutes a report that this node is down. A newer record proves to all nodes that it is alive.</summary>
    public void Refute() => _mustRefute = true;

    /// <summary>Makes the next update publish the node record, even if it is unchanged.</summary>
    public void Republish() => _published = null;

    /// <summary>Publishes the node record if it has changed.</summary>
    public void Update(Instant now)
    {
        if (_self is null) return;
        var body = GetBody(_self);
        if (now.MonotonicMs < GetNextDueMs()) return;
        _pacedUntilMs = Math.Max(_pacedUntilMs, now.MonotonicMs) + records.Timings.HoldingGapMs;
        _mustRefute = _hasUrgentHousemate = false;
        (_published, _publishedMs) = (body, now.MonotonicMs);
        _publishedId = publisher.Publish(RecordKind.Node, [], body, records.Timings.LeaseTtlMs).Id;
    }

    /// <summary>
    /// Returns the monotonic time at which to publish this node's description (its node record) again. Changes are
    /// normally delayed and published together. A limited number of changes to its address or donated space go out at
    /// once, because peers need both before they can dial a new node or place replicas on it. So do a new name,
    /// a drain, a pause, a missing disk, a change of findability, a housemate that changes a count, and the deletion of
    /// the last withdrawn model, which ends the advice to delete it.
    /// </summary>
    public long GetNextDueMs()
    {
        if (_self is null) return long.MaxValue;
        if (_published is null) return long.MinValue;
        var body = GetBody(_self);
        if (!_mustRefute && body.Equals(_published)) return clones.GetHeartbeatDueMs(_publishedMs);
        var (gapMs, dueMs) = (clones.RefuteGapMs, _publishedMs + clones.RefuteGapMs);
        var isUrgent = body.DonatedBytes != _published.DonatedBytes || !body.Endpoints.Equals(_published.Endpoints)
            || body.Name != _published.Name || body.Draining != _published.Draining || _hasUrgentHousemate
            || body.Unfindable != _published.Unfindable || body.FindableGateway != _published.FindableGateway
            || body.DiskMissing != _published.DiskMissing || body.PausedSinceMs != _published.PausedSinceMs
            || (body.WithdrawnBytes, _published.WithdrawnBytes) is (0, > 0);
        // The gap is longer while another node uses this node's key, and then has no exceptions.
        return isUrgent && gapMs == records.Timings.HoldingGapMs
            ? Math.Min(dueMs, _pacedUntilMs - EarlyRecords * gapMs) : dueMs;
    }

    /// <summary>
    /// Returns this node's published node record. If it is missing or stale, returns null and schedules a new one. A
    /// record from before the restart is stale once <see cref="SetDescription"/> has been called.
    /// </summary>
    public Record? GetCurrentRecord()
    {
        if (publisher.Find(RecordKind.Node, []) is { } node && (_self is null || node.Id == _publishedId)) return node;
        _published = null;
        return null;
    }

    private V1.Node GetBody(AdvertisedNodeInfo self)
    {
        if (endpoints.TakeChange(self)) _body = null;
        var isPrivate = records.Charter?.Policy.IsPrivate == true;
        if (_isPrivate != isPrivate) (_isPrivate, _body) = (isPrivate, null);
        return _body ??= BuildBody(self);
    }

    private V1.Node BuildBody(AdvertisedNodeInfo self)
    {
        var node = new V1.Node
        {
            // Not quantised: it changes only when the owner sets another size, and is shown to users.
            DonatedBytes = (ulong)Math.Max(0, _donatedBytes),
            FreeBytes = (ulong)AdvertisedDiskSizeRounder.Quantise(_freeBytes),
            WithdrawnBytes = (ulong)_withdrawnBytes,
            DiskMissing = _isDiskMissing,
            Name = self.Name,
            Operator = self.Operator,
            Site = self.Site,
            HostName = self.HostName,
            Asn = self.Asn,
            Country = self.Country,
            Draining = self.Draining,
            Version = self.Version,
            StartedMs = (ulong)Math.Min(self.StartedMs, _latestStartMs),
            KeepsPrivate = _isPrivate,
            UsesRelays = self.UsesRelays,
            OffersRelay = self.OffersRelay,
            Unfindable = self.IsUnfindable,
            FindableGateway = self.HasFindableGateway,
            PausedSinceMs = (ulong)self.PausedSinceMs,
            UsualAbsenceS = (uint)(self.UsualAbsenceMs / 1000),
        };
        node.Declines.AddRange(DeclineRuleCodec.EncodeWithinLimits(self.Declines));
        node.Endpoints.AddRange(endpoints.Select(self));
        node.LanAddresses.AddRange(self.LanAddresses.Take(LanAddress.Max).Select(lan => lan.Write()));
        node.Housemates.AddRange(Housemate.WriteAll(_housemates));
        return node;
    }
}
