using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Allocation;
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

    private SpaceAllocation Allocation => field ??= SpaceAllocation.FromView(view, now);

    /// <summary>Finds a model's first slice that no node can store, and returns why; null if there is none.</summary>
    public PlacementFailure? Find(ModelView model) => FindFirst(model, out _);

    /// <summary>Like <see cref="Find(ModelView)"/>, and also returns that slice.</summary>
    public PlacementFailure? FindFirst(ModelView model, out int slice)
    {
        slice = 0;
        foreach (var run in ColocatedSliceRange.Split(model, Nodes.View))
        {
            if (Find(model, run.First) is not { } why) continue;
            slice = run.First;
            return why;
        }
        return null;
    }

    /// <summary>
    /// Returns why no node will store another replica of a model slice. Returns null if the slice needs no more
    /// replicas, has no source to copy from, or can be stored by some node. An announced fetch is not counted as a
    /// future replica if the fetching node cannot connect to any node that has the slice.
    /// </summary>
    public PlacementFailure? Find(ModelView model, int slice)
    {
        var counted = _counter.CountSlice(model, slice);
        var tally = counted.Tally;
        var hasSource = tally.Sources > 0 || counted.Marks.IsHeldHere;
        var awaitsFetch = tally.Counts.Claims > 0 && tally.Counts.Durable < model.GetTarget(Nodes.View.Policy);
        var isPlaced = tally.Need == 0 && !awaitsFetch;
        if (isPlaced || !hasSource) return null;
        var obstacles = FindStalledFetches(counted);
        if (tally.Need == 0 && !obstacles.LacksPath) return null;
        if (HasCandidate(counted, obstacles)) return null;
        var sharesDomain = obstacles.SharesDomain || tally.Unlocated > 0;
        return new PlacementFailure(obstacles.Describe(), obstacles.LacksPath, sharesDomain);
    }

    /// <summary>Whether another node could store one more replica of a model slice if it were needed.</summary>
    public bool HasCandidate(ModelView model, int slice)
    {
        var counted = _counter.CountSlice(model, slice);
        return HasCandidate(counted, new(_connectivity, GetSourcePaths(model, slice)));
    }

    /// <summary>Lists what keeps each member from taking a copy of a slice; empty if one of them can.</summary>
    public IReadOnlyList<MemberObstacle> ListTakerObstacles(ModelView model, int slice)
    {
        var counted = _counter.CountSlice(model, slice);
        var obstacles = FindStalledFetches(counted);
        if (HasCandidate(counted, obstacles)) return [];
        var overLimit = Nodes.View.OverLimit.Values.Where(node => node.DonatedBytes > 0);
        return [.. obstacles.Members, .. overLimit.Select(node => new MemberObstacle(node, ObstacleKind.OverLimit))];
    }

    /// <summary>
    /// Lists why the existing copies of a slice do not count, and those on a missing disk. With
    /// <paramref name="includesCounted"/>, also lists the model's holders that count, but are away or leaving.
    /// </summary>
    public IReadOnlyList<MemberObstacle> ListHolderObstacles(ModelView model, int slice, bool includesCounted)
    {
        var countedSlice = _counter.CountSlice(model, slice);
        var counted = model.Holders.Where((_, at) => countedSlice.Statuses[at] == ReplicaCountingDecision.Counted)
            .Select(holder => Nodes.View.FindMember(holder.Node)).OfType<NodeView>().ToList();
        List<MemberObstacle> found = [];
        foreach (var holder in model.Holders)
        {
            if (holder.Verified.IsEmpty || Nodes.View.FindMember(holder.Node) is not { } node) continue;
            var isUncounted = holder.Verified.Contains(slice) && !counted.Exists(other => other.Id == node.Id);
            // Unlike an absence, a missing disk does not end by itself.
            if (!isUncounted && !includesCounted && !holder.Unavailable.Contains(slice)) continue;
            var obstacle = MemberObstacle.FromMember(Nodes.View, node, Nodes.Now);
            if (!holder.Unavailable.IsEmpty) obstacle ??= new MemberObstacle(node, ObstacleKind.DiskMissing);
            if (holder.IsUnchecked) obstacle ??= new MemberObstacle(node, ObstacleKind.Unchecked);
            if (isUncounted) obstacle ??= MemberObstacle.FromLocation(Nodes.View, node, counted);
            if (obstacle is not null) found.Add(obstacle.Value);
        }
        return found;
    }

    private IneligibleNodes FindStalledFetches(CountedSlice counted)
    {
        var (model, slice, marks) = (counted.Model, counted.Slice, counted.Marks);
        var obstacles = new IneligibleNodes(_connectivity, GetSourcePaths(model, slice));
        foreach (var claim in model.Claims)
            if (claim.Slice == slice && Nodes.Find(claim.Node) is >= 0 and var claimant && marks.IsHolding(claimant)
                && !IsProgressing(claim))
                obstacles.TryRecordNoPath(Nodes.Nodes[claimant]);
        return obstacles;
    }

    private bool HasCandidate(CountedSlice counted, IneligibleNodes obstacles)
    {
        var (model, marks) = (counted.Model.Entry, counted.Marks);
        var bytes = model.GetSliceBytes(counted.Slice);
        for (var node = 0; node < Nodes.Count; node++)
        {
            if (marks.IsHolding(node) || obstacles.TryRecord(Nodes, marks, node, model, bytes)) continue;
            if (!LacksSpaceForCopy(counted)) return true;
            // Space that completes no copy is not used, so the node is as good as full.
            obstacles.Members.Add(new(Nodes.Nodes[node], ObstacleKind.Full));
        }
        return false;
    }

    private bool LacksSpaceForCopy(CountedSlice counted) => counted.Tally.Need > 0
        && Allocation.Find(counted.Model.Entry.ModelId) is { MissingBytes: > 0 } model
        && model.FindRun(counted.Slice) is { IsOpen: true, Takers: [] };

    /// <summary>Returns the ways to connect to a slice's online holders, or to all of them if none is online.</summary>
    private ConnectivityFlags GetSourcePaths(ModelView model, int slice)
    {
        var (online, all) = (ConnectivityFlags.None, ConnectivityFlags.None);
        foreach (var holder in model.Holders)
        {
            if (!holder.Verified.Contains(slice) && !holder.Trash.Contains(slice)) continue;
            var paths = _connectivity.GetPaths(holder.Node);
            all |= paths;
            if (Nodes.Find(holder.Node) is >= 0 and var node && Nodes.AwayMs[node] == 0) online |= paths;
        }
        return online == ConnectivityFlags.None ? all : online;
    }

    /// <summary>
    /// Whether a fetch has recently received data. If so, the fetching node can reach a source, perhaps over a LAN that
    /// this node does not know about.
    /// </summary>
    private bool IsProgressing(FetchClaim claim) => claim.ProgressAtMs > claim.StartedMs
        && Nodes.Now.MonotonicMs - claim.ProgressAtMs < Nodes.Timings.ProbeMs * Nodes.Timings.ProbeMisses;

    /// <summary>Collects the reasons why nodes cannot store a model slice.</summary>
    private sealed class IneligibleNodes(NodeConnectivity connectivity, ConnectivityFlags sources)
    {
        public List<MemberObstacle> Members { get; } = [];

        public bool LacksPath => Count(ObstacleKind.NoPath) > 0;

        public bool SharesDomain => Count(ObstacleKind.SharedLocation) + Count(ObstacleKind.Unlocated) > 0;

        /// <summary>Records a node that cannot connect to any node with the slice. Returns false if it can.</summary>
        public bool TryRecordNoPath(NodeView node)
        {
            if (sources == ConnectivityFlags.None || connectivity.CanConnect(node.Id, sources)) return false;
            Members.Add(new(node, ObstacleKind.NoPath));
            return true;
        }

        /// <summary>Records why a node cannot store the model slice. Returns false if it can.</summary>
        public bool TryRecord(PlannerNodeTable nodes, SliceMarks marks, int node, CatalogueEntry model, long bytes)
        {
            var member = nodes.Nodes[node];
            if (MemberObstacle.FromMember(nodes.View, member, nodes.Now) is { } general) Members.Add(general);
            else if (nodes.FreeBytes[node] < 0) Members.Add(new(member, ObstacleKind.Closed));
            else if (nodes.Declines.FindRule(node, model) is { } rule)
                Members.Add(new(member, ObstacleKind.Declines, Rule: rule.DescribeWithReason()));
            else if (marks.FindOccupiedConflict(node, out var by) >= 0)
                Members.Add(member.IsUnlocated ? new MemberObstacle(member, ObstacleKind.Unlocated)
                    : new MemberObstacle(member, ObstacleKind.SharedLocation, nodes.Nodes[by]));
            else if (member.DonatedBytes == 0) Members.Add(new(member, ObstacleKind.NoDonation));
            else if (nodes.FreeBytes[node] < bytes)
                Members.Add(new(member, member.IsDiskMissing ? ObstacleKind.DiskMissing : ObstacleKind.Full));
            else return TryRecordNoPath(member);
            return true;
        }

        public string Describe()
        {
            if (Members.Count == 0) return "every known node already holds it or is fetching it";
            var parts = new List<string>();
            Add(parts, Count(ObstacleKind.NoPath), "cannot reach any copy", "cannot reach any copy");
            if (Count(ObstacleKind.Declines) > 0) parts.Add(DescribeDeclines());
            Add(parts, Count(ObstacleKind.Full), "is full", "are full");
            Add(parts, Count(ObstacleKind.DiskMissing), "has a missing disk", "have a missing disk");
            Add(parts, Count(ObstacleKind.Paused), "is paused", "are paused");
            Add(parts, Count(ObstacleKind.Unchecked), "answers no audits", "answer no audits");
            Add(parts, Count(ObstacleKind.NoDonation), "donates no space", "donate no space");
            Add(parts, Count(ObstacleKind.SharedLocation), "shares a location with an existing copy",
                "share a location with an existing copy");
            Add(parts, Count(ObstacleKind.Unlocated), "is not known to be in another place",
                "are not known to be in another place");
            Add(parts, Count(ObstacleKind.Closed) + Count(ObstacleKind.Draining), "accepts no new parts",
                "accept no new parts");
            Add(parts, Members.Count(each => !each.Node.IsCounted), "is blocked, unapproved or unconfirmed",
                "are blocked, unapproved or unconfirmed");
            Add(parts, Count(ObstacleKind.Offline) + Count(ObstacleKind.Gone), "is offline", "are offline");
            return $"of {Plural.Format(Members.Count, "other node", "other nodes")}, {string.Join(", ", parts)}";
        }

        // The members whose copies would not count are summed up separately.
        private int Count(ObstacleKind kind) => Members.Count(each => each.Kind == kind && each.Node.IsCounted);

        private string DescribeDeclines()
        {
            var all = Count(ObstacleKind.Declines);
            var byFrequency = Members.Where(each => each.Kind == ObstacleKind.Declines).CountBy(each => each.Rule)
                .OrderByDescending(d => d.Value).ThenBy(d => d.Key, StringComparer.Ordinal).ToList();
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
