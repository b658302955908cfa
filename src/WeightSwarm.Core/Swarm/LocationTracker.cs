using WeightSwarm.Core.Cluster.Locations;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// Records where this node sees its peers, exchanges such sightings with other members, and keeps the members'
/// locations up to date. Does nothing in a network that counts replicas by node. Times are monotonic.
/// </summary>
internal sealed class LocationTracker(SwarmComponents parts)
{
    // With up to this many subnets, a node publishes all its sightings. Otherwise only those from monitoring.
    private const int SmallNetwork = 32;
    private const int MaxSightings = 1 << 14;

    // Peers accept a burst of 16 reports, and the rest is left for restarts.
    private const int EarlyReports = 6;

    private readonly SortedDictionary<(NodeId, bool, bool), Sighting> _own = [];
    private readonly SortedDictionary<NodeId, (Record Record, SightingReport Report)> _reports = [];
    private readonly LocationProber _prober = new(parts);
    private (long Members, long? Liveness)? _located;
    private long? _calledMs, _startedMs;
    private long _locateMs = long.MinValue, _refreshMs = long.MinValue, _publishMs = long.MinValue;
    private bool _mustPublish;

    /// <summary>When <see cref="Update"/> is next due.</summary>
    public long NextDueMs => !IsActive ? long.MaxValue : Math.Min(
        Math.Min(_refreshMs, _prober.DueMs),
        Math.Min(LocateDueMs, _mustPublish ? _publishMs : long.MaxValue));

    /// <summary>Whether callers from the internet have arrived from their own addresses.</summary>
    public bool SeesCallers => _calledMs is not null;

    private bool IsActive => parts.Records.Charter is { Policy.Domains: FailureDomainRule.Subnet };

    private MemberTable Members => parts.Views.Members;

    private TimingProfile Timings => parts.Records.Timings;

    private long GapMs => 2 * Timings.HoldingGapMs;

    // Liveness changes often, and matters only to the members that have not been observed.
    private long LocateDueMs => _located is not { } last || last.Members != Members.LocationVersion ? _locateMs
        : last.Liveness is { } liveness && liveness != parts.Liveness.Version ? _locateMs + Timings.OnlineMs
        : long.MaxValue;

    /// <summary>
    /// Sets when this node began to collect sightings. The members that it knew before may be asleep, and have one
    /// grace period in which to be seen.
    /// </summary>
    public void SetStart(long startedMs) => _startedMs = startedMs;

    /// <summary>Applies a report. This node's own holds the sightings of its previous run.</summary>
    public void OnReport(Record record, long issuedMs)
    {
        if (!record.Subject.IsEmpty) return;
        var report = SightingReport.Read(record, issuedMs);
        (_reports[record.Author], _located) = ((record, report), null);
        if (record.Author != parts.Self) return;
        foreach (var sighting in report.Sightings) _own.TryAdd(sighting.Key, sighting);
        _calledMs ??= report.CalledMs;
    }

    /// <summary>Takes the evidence from a handled input, so that the next view already reflects it.</summary>
    public void OnInputHandled(CoreInput input, Instant now)
    {
        if (!IsActive)
        {
            if (parts.Records.Charter is not null) (_startedMs, _refreshMs) = (now.MonotonicMs, long.MinValue);
            return;
        }
        if (_refreshMs == long.MinValue) SeePeers(now);
        else if (input is CoreInput.FrameArrived { Frame.Hello: not null } hello) SeePeers(now, hello.Session);
        if (input is CoreInput.DialBackEnded ended && _prober.OnEnded(ended, now) is { } sighting) Add(sighting);
        Locate(now);
    }

    /// <summary>Makes the next update publish the report, even if it is unchanged.</summary>
    public void Republish() => _refreshMs = long.MinValue;

    public void Update(Instant now)
    {
        if (!IsActive) return;
        if (now.MonotonicMs >= _refreshMs) Refresh(now);
        Locate(now);
        _prober.Update(_own, now);
        if (!_mustPublish || now.MonotonicMs < _publishMs) return;
        _mustPublish = false;
        _publishMs = Math.Max(_publishMs, now.MonotonicMs - EarlyReports * GapMs) + GapMs;
        var report = new SightingReport([.. SelectPublished()], _calledMs);
        _reports[parts.Self] = (
            parts.Publisher.Publish(RecordKind.Sightings, [], report.Write(now.MonotonicMs), Timings.LeaseTtlMs),
            report);
    }

    private void Refresh(Instant now)
    {
        SeePeers(now);
        // A sighting must outlast the grace period of a peer that left just before it would have been refreshed.
        var oldestMs = now.MonotonicMs - Timings.GraceMs - 2 * Timings.LeaseRenewMs;
        _own.RemoveWhere((_, sighting) => sighting.SeenMs < oldestMs);
        if (_calledMs < oldestMs) _calledMs = null;
        if (now.MonotonicMs - _startedMs >= Timings.GraceMs) _startedMs = null;
        // An expired report is kept for as long as the replicas of an offline author would count.
        _reports.RemoveWhere((author, known) => parts.Records.Find(known.Record.Key) is null
            && (!Members.Contains(author) || known.Report.Sightings.All(sighting => sighting.SeenMs < oldestMs)));
        (_refreshMs, _located) = (now.MonotonicMs + Timings.LeaseRenewMs, null);
        _mustPublish |= _own.Count > 0;
    }

    private void SeePeers(Instant now, SessionId? only = null)
    {
        // A new caller may show that earlier ones did not come through a proxy.
        var peers = parts.Gossip.Peers.Where(peer => only is null || peer.Session == only || peer.MayBeProxied);
        foreach (var peer in peers.Where(peer => !peer.IsRelayed).OrderBy(peer => peer.MayBeProxied))
        {
            // A proxy must not merge unrelated homes. There is none if other callers arrive from their own addresses.
            if (peer.MayBeProxied && _calledMs is null) continue;
            Add(new Sighting(peer.Peer, peer.Remote.Address, now.MonotonicMs));
            if (peer.IsOutbound || peer.MayBeProxied || !IpAddressPrefix.IsPublic(peer.Remote.Address)) continue;
            if (_calledMs is null) (_mustPublish, _located) = (true, null);
            _calledMs = now.MonotonicMs;
        }
        parts.Housemates.MeetLanPeers();
    }

    private void Add(Sighting sighting)
    {
        if (_own.Count >= MaxSightings)
            _own.RemoveWhere((_, old) => !Members.Contains(old.Node) || !Members.Admission.IsAdmitted(old.Node));
        // A peer may have returned to the same subnet after a witness saw it elsewhere.
        var isNewPrefix = !sighting.Prefix.Equals(_own.GetValueOrDefault(sighting.Key)?.Prefix);
        bool IsLocatedElsewhere() => sighting.IsPublic
            && Members.Locations.GetValueOrDefault(sighting.Node) is { } known
            && !known.Subnets.Contains(sighting.Subnet);
        if (isNewPrefix || IsLocatedElsewhere()) _located = null;
        _own[sighting.Key] = sighting;
        var published = _reports.GetValueOrDefault(parts.Self).Report?.Sightings ?? [];
        // A peer that was seen long ago may have become one that this node must report.
        _mustPublish |= parts.Detector.HasMonitoringLink(sighting.Node) && Members.Admission.IsAdmitted(sighting.Node)
            && !published.Any(old => old.Node == sighting.Node);
        // Only the report survives a restart, and a node that is shut down every night never reaches the daily refresh.
        // The delay collects the other peers that reconnect.
        var staleMs = sighting.SeenMs - Timings.LeaseRenewMs * 3 / 2;
        if (published.Any(old => old.Key == sighting.Key && old.SeenMs < staleMs))
            _refreshMs = Math.Min(_refreshMs, sighting.SeenMs + Timings.OnlineMs);
    }

    private void Locate(Instant now)
    {
        if (now.MonotonicMs < LocateDueMs) return;
        // The work grows with the network, so a large one collects changes.
        _locateMs = now.MonotonicMs + Math.Min(Timings.ProbeMs, Members.Nodes.Count / SmallNetwork * Timings.TickMs);
        var reports = _reports.ToImmutableSortedDictionary(known => known.Key, known => known.Value.Report)
            .SetItem(parts.Self, new SightingReport(_own.Values, _calledMs));
        var excluded = Members.Nodes.Keys.Where(node => !Members.Admission.IsAdmitted(node)).ToList();
        var locator = new MemberLocator(parts.Self, Members, reports, parts.Liveness, parts.View.GetAbsentSinceMs);
        parts.Views.SetLocations(locator.Run(believeBeforeMs: _startedMs ?? long.MinValue));
        foreach (var node in excluded.Where(Members.Admission.IsAdmitted))
            if (parts.Records.Find(RecordKey.Create(node, RecordKind.Node, [])) is { } record)
                parts.Gossip.Addresses.Learn(record, null, now);
        var isSettled = Members.Locations.All(
            at => at.Key == parts.Self || at.Value is { Evidence: LocationEvidence.Observed, Observed: [_, ..] });
        _located = (Members.LocationVersion, isSettled ? null : parts.Liveness.Version);
        parts.Housemates.Update();
        _prober.Wake();
        var published = _reports.GetValueOrDefault(parts.Self).Report?.Sightings ?? [];
        _mustPublish |= SelectPublished().ExceptBy(published.Select(s => (s.Node, s.Subnet)), s => (s.Node, s.Subnet))
            .Any();
    }

    private IEnumerable<Sighting> SelectPublished()
    {
        var isSmall = !Members.Locations.Values.Select(at => at.Subnets.FirstOrDefault()).Distinct()
            .Skip(SmallNetwork).Any();
        // Others must learn where the members over a subnet's limit are, but a flood of them must not fill the report.
        var known = _own.Values.Where(s => Members.Contains(s.Node))
            .Where(s => isSmall || parts.Detector.HasMonitoringLink(s.Node))
            .OrderBy(s => Members.Admission.GetFirstSeenMs(s.Node)).ToLookup(s => Members.Admission.IsAdmitted(s.Node));
        return known[true].Concat(known[false].Take(SightingReport.MaxPublished / 4 - known[true].Count()));
    }
}
