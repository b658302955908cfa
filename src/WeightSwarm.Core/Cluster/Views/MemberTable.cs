using System.Net;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Cluster.Views;

/// <summary>
/// The network's members, meaning the nodes with an unexpired node record, and a cached snapshot of each.
/// <paramref name="salt"/> salts the lookup by node id, and must be unknown to anyone generating node keys.
/// </summary>
internal sealed class MemberTable(NodeId self, ulong salt)
{
    private readonly ImmutableSortedDictionary<NodeId, V1.Node>.Builder _nodes =
        ImmutableSortedDictionary.CreateBuilder<NodeId, V1.Node>();
    private readonly List<MemberArrival> _arrivals = [];
    // The same nodes indexed for lookup, each with the view that it has while online.
    private readonly FlatHashMap<NodeId, (V1.Node Body, NodeView View)> _known = new(salt);
    private SortedSet<NodeId> _reachable = [];
    private ImmutableSortedDictionary<NodeId, NodeView> _views =
        ImmutableSortedDictionary<NodeId, NodeView>.Empty;
    // Nodes whose view must be rebuilt, and nodes that are offline in the latest view.
    private readonly SortedSet<NodeId> _changed = [], _absent = [];

    // Outlasts a member's record, or going offline for a while would end a silence.
    private readonly SortedDictionary<NodeId, (long SinceMs, long ProvedMs)> _silences = [];

    public MemberAdmissionTracker Admission => field ??= new(self, GetObserved);

    public MemberRoster Roster { get; private set; } = new(null, new MemberList([], []), []);

    /// <summary>The members' locations. The dictionary is replaced, never changed.</summary>
    public IReadOnlyDictionary<NodeId, MemberLocation> Locations { get; private set; } =
        ImmutableSortedDictionary<NodeId, MemberLocation>.Empty;

    /// <summary>Increases whenever the roster, the members, or their addresses, labels or homes change.</summary>
    public long LocationVersion { get; private set; }

    private bool CountsSubnets => Roster.Charter is { Policy.Domains: FailureDomainRule.Subnet };

    /// <summary>The node records by author, as last accepted.</summary>
    public IReadOnlyDictionary<NodeId, V1.Node> Nodes => _nodes;

    /// <summary>The nodes for use on another thread. Shares its structure with the table.</summary>
    public ImmutableSortedDictionary<NodeId, V1.Node> FrozenNodes => _nodes.ToImmutable();

    /// <summary>The admitted members that can be dialled, and so can monitor other nodes' liveness.</summary>
    public IReadOnlyCollection<NodeId> Reachable => _reachable;

    /// <summary>Increases whenever a member joins, leaves, or gains or loses its address.</summary>
    public long Version { get; private set; }

    /// <summary>A change counter that increases whenever a member leaves or loses its address.</summary>
    public long Departures { get; private set; }

    /// <summary>
    /// A log of the members that joined or became dialable, oldest first. It is cleared whenever any member leaves or
    /// stops being dialable.
    /// </summary>
    public IReadOnlyList<MemberArrival> Arrivals => _arrivals;

    /// <summary>The members that the latest <see cref="GetViews"/> left out.</summary>
    internal ImmutableSortedDictionary<NodeId, NodeView> OverLimit { get; private set; } =
        ImmutableSortedDictionary<NodeId, NodeView>.Empty;

    /// <summary>
    /// Decides whether a member's replicas count, and from which monotonic time it is trusted; null if it need not
    /// wait. A block overrides an approval, and an approval overrides probation and the limit per subnet.
    /// </summary>
    public (MemberStanding Standing, long? ProbationEndMs) GetStanding(NodeId node) => GetStanding(node, Roster);

    /// <summary>Returns a view in which the members have the standing that another roster would give them.</summary>
    public SwarmView WithRoster(SwarmView view, MemberRoster roster)
    {
        var nodes = view.Nodes.ToBuilder();
        foreach (var (id, node) in view.Nodes)
        {
            var (standing, probationEndMs) = GetStanding(id, roster);
            nodes[id] = node with { Standing = standing, ProbationEndMs = probationEndMs };
        }
        var joinedMs = roster.IsApproved(self) ? null : Admission.JoinedMs;
        return view with { Nodes = nodes.ToImmutable(), JoinedMs = joinedMs };
    }

    private (MemberStanding Standing, long? ProbationEndMs) GetStanding(NodeId node, MemberRoster roster)
    {
        var listed = roster.GetStanding(node);
        if (roster.IsBlocked(node)) return (listed, long.MaxValue);
        var probationEndMs = roster.IsApproved(node) ? null : Admission.GetProbationEndMs(node);
        if (!Admission.IsAdmitted(node)) return (MemberStanding.OverLimit, probationEndMs);
        var isUnconfirmed = listed == MemberStanding.Counted && CountsSubnets && node != self
            && Locations.GetValueOrDefault(node) is not { Evidence: > LocationEvidence.None };
        return (isUnconfirmed ? MemberStanding.Unconfirmed : listed, probationEndMs);
    }

    public bool IsOnProbation(NodeId node, Instant now) => GetStanding(node).ProbationEndMs > now.MonotonicMs;

    /// <summary>Applies to this node the two checks from which it exempts itself, as the other members do.</summary>
    internal MemberStanding EstimateStandingElsewhere()
    {
        if (Roster.IsApproved(self)) return MemberStanding.Counted;
        if (Admission.HasJoinedFullRange()) return MemberStanding.OverLimit;
        return Locations.GetValueOrDefault(self) is { IsMissed: true }
            ? MemberStanding.Unconfirmed : Roster.GetStanding(self);
    }

    public bool Contains(NodeId node) => _known.TryGetValue(node, out _);

    internal V1.Node? FindBody(NodeId node) => _known.Find(node).Body;

    internal void SetRoster(MemberRoster roster)
    {
        Roster = roster;
        LocationVersion++;
        if (!CountsSubnets) Locations = ImmutableSortedDictionary<NodeId, MemberLocation>.Empty;
        Readmit();
        RecordDeparture();
    }

    /// <summary>Replaces the locations, and returns whether any has changed.</summary>
    internal bool SetLocations(IReadOnlyDictionary<NodeId, MemberLocation> locations)
    {
        var (before, reachable) = (Locations, _reachable);
        Locations = locations;
        if (locations.All(known => known.Value.IsSameAs(before.GetValueOrDefault(known.Key)))) return false;
        Readmit();
        if (!reachable.SetEquals(_reachable)) RecordDeparture();
        return true;
    }

    /// <summary>Groups proposers by location, for the <see cref="ProposalLimiter"/>. Dubious ones share one.</summary>
    internal string? GetProposerGroup(NodeId node) =>
        node == self ? null
        : Roster.IsApproved(node) ? node.ToString()
        : Roster.IsBlocked(node) || !Contains(node) ? ""
        : !CountsSubnets ? node.ToString()
        : GetObserved(node)?.Select(MemberLocation.FormatSubnet).First()
            ?? Locations.GetValueOrDefault(node)?.Subnets.FirstOrDefault() ?? "";

    private void Readmit()
    {
        if (Roster.Charter is not { } charter) return;
        Admission.ApplyPolicy(charter.Policy);
        Admission.AdmitExisting(_nodes);
        (_views, _reachable) = (ImmutableSortedDictionary<NodeId, NodeView>.Empty, FindReachable());
        _changed.UnionWith(_nodes.Keys);
    }

    // Blocked members give up their places in a subnet, and approved ones need none.
    private IEnumerable<IPAddress>? GetObserved(NodeId node) => Roster.IsBlocked(node) || Roster.IsApproved(node) ? []
        : Locations.GetValueOrDefault(node) is { Observed: [_, ..] observed } ? observed.AsEnumerable() : null;

    /// <summary>Adds or updates a member; returns whether its node record differs from the previous one.</summary>
    internal bool Apply(Record record, Instant now)
    {
        var (author, node) = (record.Author, RecordBodyCodec.ReadNode(record));
        Admission.OnNodeRecord(author, [.. node.Endpoints.Select(e => new IPAddress(e.Ip.Span))], now);
        var known = _known.Find(author).Body;
        if (known?.Equals(node) == true) return false;
        if (known is null || !known.Endpoints.Equals(node.Endpoints) || !known.Housemates.Equals(node.Housemates)
            || !known.LanAddresses.Equals(node.LanAddresses) || known.Operator != node.Operator
            || known.Site != node.Site)
            LocationVersion++;
        if (known is not null) _views = _views.Remove(author);
        _changed.Add(author);
        var reachable = IsReachable(author, node);
        var moved = reachable ? _reachable.Add(author) : _reachable.Remove(author);
        if (moved && !reachable) RecordDeparture();
        else if (moved || known is null)
        {
            Version++;
            _arrivals.Add(new MemberArrival(author, known is null, moved));
        }
        _nodes[author] = node;
        _known.GetOrAddRef(author) = (node, record.GetDerived(CreateOnlineView));
        return true;
    }

    /// <summary>Removes a member whose node record expired.</summary>
    internal void Remove(NodeId node)
    {
        LocationVersion++;
        _nodes.Remove(node);
        _known.Remove(node);
        _views = _views.Remove(node);
        OverLimit = OverLimit.Remove(node);
        _absent.Remove(node);
        _reachable.Remove(node);
        var replacements = Admission.OnLeft(node);
        if (replacements.Count > 0)
        {
            _changed.UnionWith(replacements);
            _reachable = FindReachable();
        }
        RecordDeparture();
    }

    /// <summary>Sets or ends a node's silence, and returns whether that is a change.</summary>
    internal bool SetSilence(NodeId node, (long SinceMs, long ProvedMs)? silence)
    {
        if (_silences.TryGetValue(node, out var known) ? known == silence : silence is null) return false;
        if (silence is { } times) _silences[node] = times;
        else _silences.Remove(node);
        _changed.Add(node);
        return true;
    }

    /// <summary>Marks a member's cached snapshot as stale, for example after it abandoned too many fetches.</summary>
    internal void Invalidate(NodeId node) => _changed.Add(node);

    /// <summary>
    /// Returns a snapshot of each admitted member. <paramref name="absentSinceMs"/> gives the monotonic time at which a
    /// node went offline, or null. <paramref name="suspects"/> must include every node that may be offline; the rest
    /// keep their cached snapshots.
    /// </summary>
    internal ImmutableSortedDictionary<NodeId, NodeView> GetViews(
        Func<NodeId, long?> absentSinceMs, IReadOnlyCollection<NodeId> suspects, FetchReliabilityTracker reliability)
    {
        _changed.UnionWith(suspects);
        _changed.UnionWith(_absent);
        if (_changed.Count == 0) return _views;
        var views = _views.ToBuilder();
        foreach (var id in _changed)
        {
            if (!_known.TryGetValue(id, out var node)) continue;
            var view = WithStanding(node.View);
            if (view.Standing == MemberStanding.OverLimit)
            {
                OverLimit = OverLimit.SetItem(id, view);
                continue;
            }
            OverLimit = OverLimit.Remove(id);
            var since = absentSinceMs(id);
            if (since is null) _absent.Remove(id);
            else _absent.Add(id);
            var unreliable = reliability.IsUnreliable(id);
            views[id] = since is null && !unreliable ? view
                : view with { AbsentSinceMs = since, BreaksClaims = unreliable };
        }
        _changed.Clear();
        return _views = views.ToImmutable();
    }

    private NodeView WithStanding(NodeView view)
    {
        var (standing, probationEndMs) = GetStanding(view.Id);
        var location = Locations.GetValueOrDefault(view.Id);
        if (CountsSubnets && (view.Id != self || location is not null))
            view = view with { Subnets = location?.Subnets ?? [] };
        if (CountsSubnets && location is not { IsUnlocated: false }) view = view with { IsUnlocated = true };
        if (location is { CountsLast: true } or { Housemates.IsEmpty: false })
            view = view with { Housemates = location.Housemates, CountsLast = location.CountsLast };
        if (probationEndMs is not null) view = view with { ProbationEndMs = probationEndMs };
        if (_silences.TryGetValue(view.Id, out var silence) && Roster.Charter is { Policy.Timings: var timings })
            view = view with { Silence = new(silence.SinceMs, silence.ProvedMs, silence.ProvedMs + timings.GraceMs) };
        return standing == MemberStanding.Counted ? view : view with { Standing = standing, AcceptsNothingNew = true };
    }

    private void RecordDeparture()
    {
        Version++;
        Departures++;
        _arrivals.Clear();
    }

    // All nodes must agree on the monitors, so a local block does not apply.
    private bool IsReachable(NodeId author, V1.Node node) =>
        node.Endpoints.Any(e => e.GossipPort > 0) && Admission.IsAdmitted(author)
        && !Roster.Listed.Blocked.Contains(author)
        && Locations.GetValueOrDefault(author) is not { CanMonitor: false };

    private SortedSet<NodeId> FindReachable() =>
        [.. _nodes.Where(n => IsReachable(n.Key, n.Value)).Select(n => n.Key)];

    private static NodeView CreateOnlineView(Record record) =>
        CreateOnlineView(record.Author, RecordBodyCodec.ReadNode(record)) with { DescribedMs = record.IssuedMs };

    private static NodeView CreateOnlineView(NodeId id, V1.Node node) => new()
    {
        Id = id,
        Name = node.Name,
        DonatedBytes = (long)node.DonatedBytes,
        FreeBytes = (long)node.FreeBytes,
        WithdrawnBytes = (long)Math.Min(node.WithdrawnBytes, node.DonatedBytes),
        IsDiskMissing = node.DiskMissing,
        Operator = node.Operator,
        Site = node.Site,
        Asn = node.Asn,
        Country = node.Country,
        IsDialable = NodeRecordAddresses.GetGossip(node).Any(),
        UsesRelays = node.UsesRelays,
        IsRelay = node.OffersRelay && NodeRecordAddresses.GetGossip(node).Any(),
        Subnets = MemberLocation.FormatSubnets(MemberLocation.GetDeclared(node).Select(end => end.Address)),
        Draining = node.Draining,
        AcceptsNothingNew = node.AcceptsNothingNew,
        Declines = DeclineRuleCodec.Decode(node),
        StartedMs = (long)Math.Min(node.StartedMs, 1UL << 53),
        PausedSinceMs = (long)Math.Min(node.PausedSinceMs, 1UL << 53),
        UsualAbsenceMs = Math.Min(node.UsualAbsenceS * 1000L, TimingProfile.Real.GraceMs),
    };
}

/// <summary>A node that became a member (<paramref name="IsNew"/>) or published an address after having none.</summary>
internal readonly record struct MemberArrival(NodeId Node, bool IsNew, bool GainedAddress);
