using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>The reason why no node will store a model slice.</summary>
/// <param name="Text">The explanation for users.</param>
/// <param name="LacksPath">Whether some node could store the slice, but cannot connect to any holder.</param>
/// <param name="SharesDomain">Whether some node is excluded because it shares a failure domain with a copy.</param>
public sealed record PlacementFailure(string Text, bool LacksPath, bool SharesDomain);

/// <summary>
/// Finds model slices that need replicas but that no node can store, and explains why. Unlike in the planner's ranking,
/// even a newly joined node is a candidate. Create a new instance for each query. Not thread-safe.
/// </summary>
/// <remarks>By default, connectivity is derived from the network view alone.</remarks>
public sealed class UnplaceableSliceFinder(SwarmView view, Instant now, NodeConnectivity? connectivity = null)
{
    private const int MaxReasons = 4;
    private readonly SliceReplicaCounter _counter = new(view, now);
    private readonly NodeConnectivity _connectivity = connectivity ?? new NodeConnectivity(view, [], []);

    private PlannerNodeTable Nodes => _counter.Nodes;

    /// <summary>Finds a model's first slice that no node can store, and returns why; null if there is none.</summary>
    public PlacementFailure? Find(ModelView model)
    {
        foreach (var run in ColocatedSliceRange.Split(model, Nodes.View))
            if (Find(model, run.First) is { } why)
                return why;
        return null;
    }

    /// <summary>
    /// Returns why no node will store another replica of a model slice. Returns null if the slice needs no more
    /// replicas, has no source to copy from, or can be stored by some node. An announced fetch is not counted as a
    /// future replica if the fetching node cannot connect to any node that has the slice.
    /// </summary>
    public PlacementFailure? Find(ModelView model, int slice)
    {
        var tally = _counter.TallySlice(model, slice);
        var isHeldHere = Nodes.Self >= 0 && Nodes.IsHolding(Nodes.Self);
        var hasSource = tally.Sources > 0 || isHeldHere;
        var awaitsFetch = tally.Counts.Claims > 0 && tally.Counts.Durable < model.GetTarget(Nodes.View.Policy);
        var isPlaced = tally.Need == 0 && !awaitsFetch;
        if (isPlaced || !hasSource) return null;
        var obstacles = new IneligibleNodeCounts(_connectivity, GetSourcePaths(model, slice));
        foreach (var claim in model.Claims)
            if (claim.Slice == slice && Nodes.Find(claim.Node) is >= 0 and var claimant && Nodes.IsHolding(claimant)
                && !IsProgressing(claim))
                obstacles.TryRecordNoPath(claim.Node);
        if (tally.Need == 0 && !obstacles.LacksPath) return null;
        if (HasCandidate(model.Entry, slice, obstacles)) return null;
        var sharesDomain = obstacles.SharesDomain || tally.Unlocated > 0;
        return new PlacementFailure(obstacles.Describe(), obstacles.LacksPath, sharesDomain);
    }

    /// <summary>Whether another node could store one more replica of a model slice if it were needed.</summary>
    public bool HasCandidate(ModelView model, int slice)
    {
        _counter.TallySlice(model, slice);
        return HasCandidate(model.Entry, slice, new(_connectivity, GetSourcePaths(model, slice)));
    }

    private bool HasCandidate(CatalogueEntry model, int slice, IneligibleNodeCounts obstacles)
    {
        var bytes = model.GetSliceBytes(slice);
        for (var node = 0; node < Nodes.Count; node++)
            if (!Nodes.IsHolding(node) && !obstacles.TryRecord(Nodes, node, model, bytes))
                return true;
        return false;
    }

    /// <summary>Returns the ways to connect to a slice's online holders, or to all of them if none is online.</summary>
    private ConnectivityFlags GetSourcePaths(ModelView model, int slice)
    {
        var (online, all) = (ConnectivityFlags.None, ConnectivityFlags.None);
        foreach (var holder in model.Holders)
        {
            if (!holder.Verified.Contains(slice) && !holder.Trash.Contains(slice)) continue;
            var paths = _connectivity.GetPaths(holder.Node);
            all |= paths;
            if (Nodes.Find(holder.Node) is >= 0 and var node && Nodes.AbsentMs[node] == 0) online |= paths;
        }
        return online == ConnectivityFlags.None ? all : online;
    }

    /// <summary>
    /// Whether a fetch has recently received data. If so, the fetching node can reach a source, perhaps over a LAN that
    /// this node does not know about.
    /// </summary>
    private bool IsProgressing(FetchClaim claim) => claim.ProgressAtMs > claim.StartedMs
        && Nodes.Now.MonotonicMs - claim.ProgressAtMs < Nodes.Timings.ProbeMs * Nodes.Timings.ProbeMisses;

    /// <summary>Counts the reasons why nodes cannot store a model slice.</summary>
    private sealed class IneligibleNodeCounts(NodeConnectivity connectivity, ConnectivityFlags sources)
    {
        private readonly SortedDictionary<string, int> _declined = new(StringComparer.Ordinal);
        private int _total, _uncounted, _offline, _closed, _sameDomain, _unlocated, _noDonation, _full, _noPath;

        public bool LacksPath => _noPath > 0;

        public bool SharesDomain => _sameDomain + _unlocated > 0;

        /// <summary>Counts a node that cannot connect to any node with the slice. Returns false if it can.</summary>
        public bool TryRecordNoPath(NodeId node)
        {
            if (sources == ConnectivityFlags.None || connectivity.CanConnect(node, sources)) return false;
            _total++;
            _noPath++;
            return true;
        }

        /// <summary>Records why a node cannot store the model slice. Returns false if it can.</summary>
        public bool TryRecord(PlannerNodeTable nodes, int node, CatalogueEntry model, long bytes)
        {
            if (!nodes.Nodes[node].IsCounted) _uncounted++;
            else if (nodes.AbsentMs[node] > 0) _offline++;
            else if (nodes.FreeBytes[node] < 0) _closed++;
            else if (nodes.Declines.FindRule(node, model) is { } rule) AddDecline(rule.DescribeWithReason());
            else if (nodes.Nodes[node].IsUnlocated && nodes.FindOccupiedConflict(node, out _) >= 0) _unlocated++;
            else if (nodes.FindOccupiedConflict(node, out _) >= 0) _sameDomain++;
            else if (nodes.Nodes[node].DonatedBytes == 0) _noDonation++;
            else if (nodes.FreeBytes[node] < bytes) _full++;
            else return TryRecordNoPath(nodes.Ids[node]);
            _total++;
            return true;
        }

        public string Describe()
        {
            if (_total == 0) return "every known node already holds it or is fetching it";
            var parts = new List<string>();
            Add(parts, _noPath, "cannot reach any copy", "cannot reach any copy");
            if (_declined.Count > 0) parts.Add(DescribeDeclines());
            Add(parts, _full, "is full", "are full");
            Add(parts, _noDonation, "donates no space", "donate no space");
            Add(parts, _sameDomain, "shares a location with an existing copy",
                "share a location with an existing copy");
            Add(parts, _unlocated, "is not known to be in another place", "are not known to be in another place");
            Add(parts, _closed, "accepts no new parts", "accept no new parts");
            Add(parts, _uncounted, "is blocked, unapproved or unconfirmed", "are blocked, unapproved or unconfirmed");
            Add(parts, _offline, "is offline", "are offline");
            return $"of {Plural.Format(_total, "other node", "other nodes")}, {string.Join(", ", parts)}";
        }

        private void AddDecline(string description) =>
            _declined[description] = _declined.GetValueOrDefault(description) + 1;

        private string DescribeDeclines()
        {
            var all = _declined.Values.Sum();
            var byFrequency = _declined.OrderByDescending(d => d.Value).ThenBy(d => d.Key, StringComparer.Ordinal)
                .ToList();
            var reasons = byFrequency.Take(MaxReasons).Select(d => $"{d.Value} by {d.Key}").ToList();
            var rest = byFrequency.Skip(MaxReasons).Sum(d => d.Value);
            if (rest > 0) reasons.Add($"{rest} by other rules");
            return $"{all} {(all == 1 ? "declines" : "decline")} it ({string.Join("; ", reasons)})";
        }

        private static void Add(List<string> parts, int count, string one, string many)
        {
            if (count > 0) parts.Add($"{count} {(count == 1 ? one : many)}");
        }
    }
}
