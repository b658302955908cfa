using System.Runtime.InteropServices;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>How long a node has been unreachable, in ascending order.</summary>
internal enum NodeOnlineStatus : byte
{
    /// <summary>Currently reachable.</summary>
    Present,
    /// <summary>Unreachable, but for so short a time that the node still counts as online.</summary>
    Online,
    /// <summary>
    /// Offline, but seen recently or away as usual, so that the node's replicas still count when deciding how urgent a
    /// repair is.
    /// </summary>
    Recent,
    /// <summary>Offline, but within the grace period during which the node's replicas still count.</summary>
    Grace,
    /// <summary>Offline for longer than the grace period, so the node's replicas no longer count.</summary>
    OverGrace,
    /// <summary>Offline for so long that the node's replicas are considered lost.</summary>
    Lost,
}

/// <summary>
/// A mark on a node: it has or is fetching the slice (<c>Holding</c>), its fetch timed out (<c>Idle</c>), or no other
/// node in its failure domains may be chosen (<c>Occupied</c>).
/// </summary>
internal enum NodeExclusionKind { Holding, Idle, Occupied }

/// <summary>
/// All known nodes, as parallel arrays ordered by node id, for fast replica counting. Also holds marks for the
/// <i>current slice</i>, the one that <see cref="ModelReplicaCounter"/> counted last: which nodes and failure domains
/// have a replica. Marks are cleared by incrementing a generation number. Valid for one planner pass. Not thread-safe.
/// </summary>
internal sealed class PlannerNodeTable
{
    // Every replica occupies this domain, and only unlocated nodes conflict with it.
    private const int Anywhere = 0;

    private readonly List<string> _domainNames = [FailureDomains.Unlocated];
    private readonly int[] _holding, _idle, _counted, _occupied, _reserved;
    private readonly int[] _countedBy, _occupiedBy;
    private readonly List<(int Node, NodeExclusionKind Kind)> _marks = [];
    private int _mark;

    public PlannerNodeTable(SwarmView view, Instant now)
    {
        View = view;
        Now = now;
        var count = view.Nodes.Count;
        Ids = new NodeId[count];
        Nodes = new NodeView[count];
        AbsentMs = new long[count];
        Presences = new NodeOnlineStatus[count];
        Domains = new int[count][];
        Digests = new ulong[count];
        Weights = new ulong[count];
        FreeBytes = new long[count];
        Young = new bool[count];
        OnProbation = new bool[count];
        InCorrelatedFailure = new bool[count];
        Fill(view, now);
        MarkCorrelatedFailures();
        Self = Find(view.Self);
        Declines = new DeclinedModelIndex(Nodes);
        Locations = view.Policy.Domains == FailureDomainRule.Subnet ? LocationReplicaCounts.FromNodes(Nodes) : null;
        _holding = new int[count];
        _idle = new int[count];
        _counted = new int[_domainNames.Count];
        _occupied = new int[_domainNames.Count];
        _reserved = new int[_domainNames.Count];
        _countedBy = new int[_domainNames.Count];
        _occupiedBy = new int[_domainNames.Count];
    }

    public SwarmView View { get; }
    public Instant Now { get; }
    public TimingProfile Timings => View.Policy.Timings;
    public int Count => Ids.Length;
    /// <summary>This node's index, or -1 if it has no record yet.</summary>
    public int Self { get; }
    public NodeId[] Ids { get; }
    public NodeView[] Nodes { get; }
    public long[] AbsentMs { get; }
    public NodeOnlineStatus[] Presences { get; }
    /// <summary>The ids of each node's failure domains; empty if every node is its own failure domain.</summary>
    public int[][] Domains { get; }
    public ulong[] Digests { get; }
    public ulong[] Weights { get; }
    /// <summary>Each node's free bytes for new replicas; -1 if it is offline, draining or accepts none.</summary>
    public long[] FreeBytes { get; }

    public DeclinedModelIndex Declines { get; }

    public SharedFileIndex SharedFiles => field ??= new SharedFileIndex(View);

    /// <summary>For each node, whether it was first seen only recently.</summary>
    public bool[] Young { get; }

    /// <summary>
    /// For each node, whether it is new or has failed audits. Only a limited number of replicas on such nodes count
    /// towards a slice's replica target.
    /// </summary>
    public bool[] OnProbation { get; }

    /// <summary>
    /// For each node, whether it is offline (<see cref="NodeOnlineStatus.Recent"/>) in a correlated failure.
    /// </summary>
    public bool[] InCorrelatedFailure { get; }

    /// <summary>
    /// Whether unlocated nodes take replicas as if they were in separate places, which friends on a VPN are. Their own
    /// planners assume that. It never changes which replicas count.
    /// </summary>
    public bool PlacesOnUnlocated { get; init; }

    public bool IsSharded { get; private set; }

    /// <summary>Returns a model's bucket, or <see cref="CatalogueBucket.None"/> without sharding.</summary>
    public int GetBucket(CatalogueEntry model) =>
        IsSharded ? CatalogueBucket.Compute(model.ModelId, View.BucketBits) : CatalogueBucket.None;

    /// <summary>Whether a model was catalogued recently. It then follows older ones with as many replicas.</summary>
    public bool IsAddition(ModelView model) => Now.UnixMs - model.AddedMs < Timings.CuratorSettleMs;

    /// <summary>Whether a node subscribes to a bucket. It stores no models from other buckets.</summary>
    public bool FollowsBucket(int node, int bucket) =>
        bucket == CatalogueBucket.None || Nodes[node].Buckets.IsEmpty
        || Nodes[node].Buckets.AsSpan().BinarySearch(bucket) >= 0;

    /// <summary>Returns a node's index, or -1.</summary>
    public int Find(NodeId id) => Math.Max(-1, Array.BinarySearch(Ids, id));

    /// <summary>Returns a label such as "subnet 203.0.113.0/24", "operator acme" or "site attic".</summary>
    public string GetDomainName(int domain) => _domainNames[domain];

    /// <summary>Replica counts by autonomous system and country; null if unused or no location is known.</summary>
    public LocationReplicaCounts? Locations { get; }

    /// <summary>Forgets the current slice, to start counting another with the given replica target.</summary>
    public void ClearMarks(int target)
    {
        _mark++;
        _marks.Clear();
        Locations?.StartSlice(target);
    }

    /// <summary>The nodes excluded for the current slice. Slices with equal lists have the same candidates.</summary>
    public ReadOnlySpan<(int Node, NodeExclusionKind Kind)> Marks => CollectionsMarshal.AsSpan(_marks);

    public void MarkHolding(int node)
    {
        _holding[node] = _mark;
        _marks.Add((node, NodeExclusionKind.Holding));
    }

    /// <summary>Whether the node stores the slice last counted, or has a valid fetch claim for it.</summary>
    public bool IsHolding(int node) => _holding[node] == _mark;

    public void MarkStalled(int node)
    {
        _idle[node] = _mark;
        _marks.Add((node, NodeExclusionKind.Idle));
    }

    /// <summary>
    /// Whether the node announced a fetch of the slice last counted, but stalled or failed to prove it.
    /// </summary>
    public bool IsStalled(int node) => _idle[node] == _mark;

    /// <summary>Marks the node's failure domains as having a replica that counts towards the target.</summary>
    public void MarkCounted(int node) => Mark(node, _counted, _countedBy);

    /// <summary>
    /// Records that the node keeps or fetches the slice, so that no other node in its failure domains is chosen. Also
    /// updates <see cref="Locations"/>.
    /// </summary>
    public void MarkOccupied(int node)
    {
        Mark(node, _occupied, _occupiedBy);
        (_occupied[Anywhere], _occupiedBy[Anywhere]) = (_mark, node);
        _marks.Add((node, NodeExclusionKind.Occupied));
        Locations?.Add(node);
    }

    /// <summary>Finds a failure domain that the node shares with an already counted replica; -1 if none.</summary>
    public int FindCountedConflict(int node, out int by) => FindConflict(node, isCounting: true, out by);

    /// <summary>
    /// Finds a failure domain that the node shares with another node that stores or fetches the current model slice; -1
    /// if there is none. <paramref name="by"/> is that other node.
    /// </summary>
    public int FindOccupiedConflict(int node, out int by)
    {
        var domain = FindConflict(node, isCounting: false, out by);
        if (domain >= 0 || PlacesOnUnlocated || !Nodes[node].IsUnlocated || _occupied[Anywhere] != _mark) return domain;
        by = _occupiedBy[Anywhere];
        return Anywhere;
    }

    /// <summary>
    /// Claims the node's failure domains for a possible replica of the current slice. Returns false if one of them
    /// already has a real or possible replica.
    /// </summary>
    public bool TryReserve(int node)
    {
        if (Nodes[node].IsUnlocated || FindOccupiedConflict(node, out _) >= 0) return false;
        foreach (var domain in Domains[node])
            if (_reserved[domain] == _mark)
                return false;
        foreach (var domain in Domains[node]) _reserved[domain] = _mark;
        return true;
    }

    /// <summary>Returns the node that keeps this node from storing the current slice in a domain, or -1.</summary>
    public int GetOccupant(int domain) =>
        _occupied[domain] == _mark && PreventsFetch(_occupiedBy[domain], Self) ? _occupiedBy[domain] : -1;

    // A located replica proves a location that an unlocated one in the same domain does not.
    private bool Excludes(int occupant, int node) => !Nodes[occupant].IsUnlocated || Nodes[node].IsUnlocated;

    private bool PreventsFetch(int occupant, int node) => Excludes(occupant, node) && !YieldsTo(occupant, node);

    private bool YieldsTo(int occupant, int node) =>
        Nodes[occupant].CountsLast && !Nodes[node].CountsLast && !Nodes[node].IsUnlocated;

    private void Mark(int node, int[] marks, int[] by)
    {
        foreach (var domain in Domains[node])
        {
            marks[domain] = _mark;
            by[domain] = node;
        }
    }

    private int FindConflict(int node, bool isCounting, out int by)
    {
        var (marks, markedBy) = isCounting ? (_counted, _countedBy) : (_occupied, _occupiedBy);
        foreach (var domain in Domains[node])
        {
            if (marks[domain] != _mark) continue;
            by = markedBy[domain];
            if (isCounting ? Excludes(by, node) : PreventsFetch(by, node)) return domain;
        }
        by = -1;
        return -1;
    }

    private void Fill(SwarmView view, Instant now)
    {
        var numbers = new SortedDictionary<string, int>(StringComparer.Ordinal);
        var discredited = RepeatedAuditFailureFinder.Find(view.FailedAudits);
        var at = 0;
        foreach (var (id, node) in view.Nodes)
        {
            Ids[at] = id;
            Nodes[at] = node;
            AbsentMs[at] = id == view.Self ? 0 : node.GetAbsentMs(now);
            Presences[at] = GetPresence(AbsentMs[at], view.Policy.Timings);
            if (Presences[at] == NodeOnlineStatus.Grace && node.IsAwayAsUsual(now))
                Presences[at] = NodeOnlineStatus.Recent;
            var domains = FailureDomains.FromNode(node, view.Policy).Remove(FailureDomains.Unlocated);
            Domains[at] = [.. domains.Select(name => GetOrAddDomainNumber(name, numbers))];
            Digests[at] = RendezvousHashing.ComputeNodeDigest(id);
            Weights[at] = RendezvousHashing.GetWeight(node.FreeBytes);
            var takes = AbsentMs[at] == 0 && !node.Draining && !node.AcceptsNothingNew;
            FreeBytes[at] = takes ? node.FreeBytes : -1;
            Young[at] = node.IsOnProbation(now);
            OnProbation[at] = Young[at] || discredited.Contains(id);
            IsSharded |= !node.Buckets.IsEmpty;
            at++;
        }
    }

    private void MarkCorrelatedFailures()
    {
        var recent = new List<(long SinceMs, int Node)>();
        var present = 0;
        for (var node = 0; node < Count; node++)
            if (Presences[node] == NodeOnlineStatus.Present) present++;
            else if (Presences[node] <= NodeOnlineStatus.Recent) recent.Add((Now.MonotonicMs - AbsentMs[node], node));
        if (recent.Count < CorrelatedFailureDetector.MinNodes) return;
        recent.Sort();
        var correlated = new bool[recent.Count];
        CorrelatedFailureDetector.Mark([.. recent.Select(a => a.SinceMs)], present, Timings.OnlineMs, correlated);
        for (var i = 0; i < correlated.Length; i++)
            InCorrelatedFailure[recent[i].Node] = correlated[i] && Presences[recent[i].Node] == NodeOnlineStatus.Recent;
    }

    /// <summary>Classifies a node by how long it has been unreachable; 0 ms means that it is reachable.</summary>
    public static NodeOnlineStatus GetPresence(long absentMs, TimingProfile timings) =>
        absentMs == 0 ? NodeOnlineStatus.Present
        : absentMs > timings.LostMs ? NodeOnlineStatus.Lost
        : absentMs > timings.GraceMs ? NodeOnlineStatus.OverGrace
        : absentMs <= timings.OnlineMs ? NodeOnlineStatus.Online
        : absentMs <= timings.RecentMs ? NodeOnlineStatus.Recent
        : NodeOnlineStatus.Grace;

    private int GetOrAddDomainNumber(string name, SortedDictionary<string, int> numbers)
    {
        if (numbers.TryGetValue(name, out var number)) return number;
        numbers.Add(name, number = _domainNames.Count);
        _domainNames.Add(name);
        return number;
    }
}
