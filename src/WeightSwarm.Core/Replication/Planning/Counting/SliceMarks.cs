using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>
/// A mark on a node: it has or is fetching the slice (<c>Holding</c>), its fetch timed out (<c>Idle</c>), or no other
/// node in its failure domains may be chosen (<c>Occupied</c>).
/// </summary>
internal enum NodeExclusionKind { Holding, Idle, Occupied }

/// <summary>
/// The nodes and failure domains that have one slice or are fetching it, by their index in a
/// <see cref="PlannerNodeTable"/>. All slices of a table reuse the same arrays, so the value is stale once the table
/// starts another slice. Every member then throws <see cref="InvalidOperationException"/>.
/// </summary>
internal readonly struct SliceMarks
{
    /// <summary>The domain that every replica occupies. Only unlocated nodes conflict with it.</summary>
    private const int Anywhere = 0;

    private readonly Storage _storage;
    private readonly int _generation;

    /// <summary>Starts a slice without marks, which makes the earlier values over the same storage stale.</summary>
    public SliceMarks(Storage storage, int target)
    {
        _storage = storage;
        _generation = ++storage.Generation;
        storage.Exclusions.Clear();
        storage.Locations?.StartSlice(target);
    }

    /// <summary>
    /// The arrays that one table's slices share. An element is marked if it equals <see cref="Generation"/>, so raising
    /// that clears all marks.
    /// </summary>
    internal sealed class Storage(PlannerNodeTable table, int domains, LocationReplicaCounts? locations)
    {
        public int Generation { get; set; }
        public PlannerNodeTable Table { get; } = table;
        public LocationReplicaCounts? Locations { get; } = locations;
        public List<(int Node, NodeExclusionKind Kind)> Exclusions { get; } = [];

        // By node. The first two repeat the table, so that the loops over all candidates read only arrays.
        public int[][] Domains { get; } = table.Domains;
        public bool[] Unlocated { get; } = Array.ConvertAll(table.Nodes, node => node.IsUnlocated);
        public int[] Holding { get; } = new int[table.Count];
        public int[] Stalled { get; } = new int[table.Count];

        // By failure domain. The arrays that end in "By" have the node that marked the domain.
        public int[] Counted { get; } = new int[domains];
        public int[] CountedBy { get; } = new int[domains];
        public int[] Occupied { get; } = new int[domains];
        public int[] OccupiedBy { get; } = new int[domains];
        public int[] Reserved { get; } = new int[domains];
    }

    /// <summary>The nodes excluded for the slice. Slices with equal lists have the same candidates.</summary>
    public ReadOnlySpan<(int Node, NodeExclusionKind Kind)> Exclusions => CollectionsMarshal.AsSpan(Current.Exclusions);

    /// <summary>Replica counts by autonomous system and country; null if unused or no location is known.</summary>
    public LocationReplicaCounts? Locations => Current.Locations;

    /// <summary>Whether this node stores the slice, or has a valid fetch claim for it.</summary>
    public bool IsHeldHere => Current.Table.Self is >= 0 and var self && IsHolding(self);

    private Storage Current
    {
        get
        {
            ThrowIfStale();
            return _storage;
        }
    }

    public void ThrowIfStale()
    {
        if (_storage.Generation != _generation) ThrowStale();
    }

    /// <summary>Whether the node stores the slice, or has a valid fetch claim for it.</summary>
    public bool IsHolding(int node) => Current.Holding[node] == _generation;

    /// <summary>
    /// Whether the node need not be considered for another replica: it has the slice or is fetching it, its fetch has
    /// stalled, or its failure domain is occupied.
    /// </summary>
    public bool IsExcluded(int node) =>
        IsHolding(node) || _storage.Stalled[node] == _generation || FindOccupiedConflict(node, out _) >= 0;

    /// <inheritdoc cref="LocationReplicaCounts.GetCrowding"/>
    public ExceededLocationLimits GetCrowding(int node) => Locations?.GetCrowding(node) ?? ExceededLocationLimits.None;

    /// <summary>Finds a failure domain that the node shares with an already counted replica; -1 if none.</summary>
    public int FindCountedConflict(int node, out int by)
    {
        var storage = Current;
        foreach (var domain in storage.Domains[node])
        {
            if (storage.Counted[domain] != _generation) continue;
            by = storage.CountedBy[domain];
            if (Excludes(by, node)) return domain;
        }
        by = -1;
        return -1;
    }

    /// <summary>
    /// Finds a failure domain that the node shares with another node that stores or fetches the slice; -1 if there is
    /// none. <paramref name="by"/> is that other node.
    /// </summary>
    public int FindOccupiedConflict(int node, out int by)
    {
        var storage = Current;
        foreach (var domain in storage.Domains[node])
        {
            if (storage.Occupied[domain] != _generation) continue;
            by = storage.OccupiedBy[domain];
            if (PreventsFetch(by, node)) return domain;
        }
        var mayBeAnywhere = IsUnlocated(node) && !storage.Table.PlacesOnUnlocated;
        if (mayBeAnywhere && storage.Occupied[Anywhere] == _generation)
        {
            by = storage.OccupiedBy[Anywhere];
            return Anywhere;
        }
        by = -1;
        return -1;
    }

    /// <summary>Returns the node that keeps this node from storing the slice in a domain, or -1.</summary>
    public int GetOccupant(int domain)
    {
        var storage = Current;
        if (storage.Occupied[domain] != _generation) return -1;
        var occupant = storage.OccupiedBy[domain];
        return PreventsFetch(occupant, storage.Table.Self) ? occupant : -1;
    }

    public void MarkHolding(int node)
    {
        var storage = Current;
        storage.Holding[node] = _generation;
        storage.Exclusions.Add((node, NodeExclusionKind.Holding));
    }

    /// <summary>Records that the node announced a fetch of the slice, but stalled or failed to prove it.</summary>
    public void MarkStalled(int node)
    {
        var storage = Current;
        storage.Stalled[node] = _generation;
        storage.Exclusions.Add((node, NodeExclusionKind.Idle));
    }

    /// <summary>Marks the node's failure domains as having a replica that counts towards the target.</summary>
    public void MarkCounted(int node)
    {
        var storage = Current;
        MarkDomains(node, storage.Counted, storage.CountedBy);
    }

    /// <summary>
    /// Records that the node keeps or fetches the slice, so that no other node in its failure domains is chosen. Also
    /// updates <see cref="Locations"/>.
    /// </summary>
    public void MarkOccupied(int node)
    {
        var storage = Current;
        MarkDomains(node, storage.Occupied, storage.OccupiedBy);
        storage.Occupied[Anywhere] = _generation;
        storage.OccupiedBy[Anywhere] = node;
        storage.Exclusions.Add((node, NodeExclusionKind.Occupied));
        storage.Locations?.Add(node);
    }

    /// <summary>
    /// Claims the node's failure domains for a possible replica of the slice. Returns false if one of them already has
    /// a real or possible replica.
    /// </summary>
    public bool TryReserve(int node)
    {
        var storage = Current;
        if (IsUnlocated(node) || FindOccupiedConflict(node, out _) >= 0) return false;
        var domains = storage.Domains[node];
        foreach (var domain in domains)
            if (storage.Reserved[domain] == _generation)
                return false;
        foreach (var domain in domains) storage.Reserved[domain] = _generation;
        return true;
    }

    private void MarkDomains(int node, int[] marks, int[] by)
    {
        foreach (var domain in _storage.Domains[node])
        {
            marks[domain] = _generation;
            by[domain] = node;
        }
    }

    private bool IsUnlocated(int node) => _storage.Unlocated[node];

    private bool CountsLast(int node) => _storage.Table.Nodes[node].CountsLast;

    // A located replica proves a location that an unlocated one in the same domain does not.
    private bool Excludes(int occupant, int node) => !IsUnlocated(occupant) || IsUnlocated(node);

    private bool PreventsFetch(int occupant, int node) => Excludes(occupant, node) && !YieldsTo(occupant, node);

    private bool YieldsTo(int occupant, int node) => CountsLast(occupant) && !CountsLast(node) && !IsUnlocated(node);

    // A separate method, so that the check is small enough to be inlined.
    [DoesNotReturn]
    private static void ThrowStale() =>
        throw new InvalidOperationException("the slice's count is stale: another slice has been counted since");
}
