using System.Runtime.InteropServices;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Allocation;

/// <summary>A model's next copy: one more replica of each of its slices that come first in the order.</summary>
/// <param name="Model">The model.</param>
/// <param name="Priority">The priority of those slices.</param>
/// <param name="Bytes">Their size.</param>
/// <param name="IsBegun">Whether other slices have this replica already, or are being fetched for it.</param>
internal sealed record NextCopy(ModelAllocation Model, RepairPriority Priority, long Bytes, bool IsBegun)
{
    /// <summary>The number of copies that the model has without this one.</summary>
    public int Copies => Priority.Replicas.Copies;

    public bool Includes(SliceRun run) => run.IsOpen && Model.GetPriority(run) == Priority;
}

/// <summary>One model's replicas during a <see cref="SpaceAllocation"/>, and then its result.</summary>
internal sealed class ModelAllocation
{
    private readonly PlannerNodeTable _nodes;

    public ModelAllocation(PlannerNodeTable nodes, ModelView view, bool hasOrigin)
    {
        (_nodes, View, HasOrigin) = (nodes, view, hasOrigin && !view.Origin.HasVanished);
        var counter = new ModelReplicaCounter(nodes, view);
        // Each slice of a model that shares files costs a node a different amount of space.
        var ranges = nodes.SharedFiles.HasRelatives(view.Entry)
            ? Enumerable.Range(0, view.Entry.Slices).Select(slice => new ColocatedSliceRange(slice, 1))
            : ColocatedSliceRange.Split(view, nodes.View);
        List<int> keepers = [];
        // This node may be unable to use the origin for now. More replicas of what has arrived would be fragments.
        var isAwaited = hasOrigin || (!view.Holders.IsEmpty && ModelArrival.IsArriving(view));
        foreach (var range in ranges) Add(counter.Count(range.First, withOwnClaim: true), range, isAwaited, keepers);
        IsIncomplete = Runs.Exists(run => !run.Replicas.HasSource);
    }

    public ModelView View { get; }

    /// <summary>Whether the model's origin is usable, and has not been reported as vanished.</summary>
    public bool HasOrigin { get; }

    /// <summary>All of the model's slices, in order.</summary>
    public List<SliceRun> Runs { get; set; } = [];

    /// <summary>
    /// The fetches that have reserved space but do not count, as when they stall or their node sleeps.
    /// </summary>
    public List<(int Node, long Bytes)> UncountedFetches { get; } = [];

    public PlacementOrder Order => field ??= new PlacementOrder(_nodes, View.Entry);

    /// <summary>Whether some slice cannot be downloaded from anywhere, so that no new copy would be whole.</summary>
    public bool IsIncomplete { get; }

    /// <summary>Whether any replica has been allocated.</summary>
    public bool IsGrowing => Runs.Exists(run => !run.Takers.IsEmpty);

    /// <summary>Whether lack of space has divided one of the allocated copies among several nodes.</summary>
    public bool IsSplit { get; set; }

    /// <summary>The first copy that cannot be fetched now; null if all that are needed can.</summary>
    public NextCopy? Unplaced { get; set; }

    /// <summary>
    /// The space that <see cref="Unplaced"/> lacks, even if nodes make room; 0 if they can make enough.
    /// </summary>
    public long MissingBytes { get; set; }

    /// <summary>The space that nodes have yet to free for <see cref="Unplaced"/>; 0 unless that completes it.</summary>
    public long AwaitedBytes { get; set; }

    /// <summary>
    /// Whether the records suggest that a model's origin can supply it. Only holders check an origin, so a model
    /// without holders has no verdict.
    /// </summary>
    public static bool MayBeHosted(ModelView model) =>
        model.Origin.IsHosted || model is { Entry.Origin.Length: > 0, Origin.HasVanished: false };

    /// <summary>Whether some slice of a model has no holder, not even an offline one.</summary>
    public static bool LacksHolder(ModelView model) =>
        model.Holders.Aggregate(SliceSet.Empty, (held, holder) => held.Union(holder.Verified)).Count
        < model.Entry.Slices;

    public RepairPriority GetPriority(SliceRun run) =>
        RepairPriority.Compute(_nodes, View, run.Replicas.Tally, run.Added);

    public SliceRun FindRun(int slice) => Runs[CollectionsMarshal.AsSpan(Runs).BinarySearch(new SliceKey(slice))];

    /// <summary>Returns the next copy to allocate; null if the model needs none.</summary>
    public NextCopy? FindNextCopy()
    {
        var open = Runs.Where(run => run.IsOpen).Select(run => (Priority: GetPriority(run), run.Bytes)).ToList();
        if (open.Count == 0) return null;
        var priority = open.Min(run => run.Priority);
        return new NextCopy(
            this, priority, open.Where(run => run.Priority == priority).Sum(run => run.Bytes),
            IsBegun: Runs.Exists(run => run.Replicas.Tally.StayingCopies > priority.Replicas.Copies));
    }

    private readonly struct SliceKey(int slice) : IComparable<SliceRun>
    {
        public int CompareTo(SliceRun? run) => slice < run!.First ? -1 : slice < run.First + run.Count ? 0 : 1;
    }

    private void Add(CountedSlice counted, ColocatedSliceRange range, bool hasOrigin, List<int> keepers)
    {
        var (tally, counter, bytes) = (counted.Tally, counted.Counter, View.Entry.GetSliceBytes(range.First));
        foreach (var claim in counter.GetClaims(range.First))
            if (_nodes.Find(claim.Node) is >= 0 and var node && !counted.Marks.IsHolding(node))
                UncountedFetches.Add((node, bytes));
        keepers.Clear();
        for (var holder = 0; holder < View.Holders.Length; holder++)
            if (counted.Statuses[holder] == ReplicaCountingDecision.Counted && !counter.IsLeaving(holder, range.First)
                && counter.GetPresence(holder, range.First) <= NodeOnlineStatus.Recent)
                keepers.Add(counter.NodeIndexes[holder]);
        var continuesRun = Runs is [.., var last] && last.SliceBytes == bytes && last.Replicas.Tally == tally
            && last.Replicas.Exclusions.AsSpan().SequenceEqual(counted.Marks.Exclusions)
            && last.Replicas.Keepers.AsSpan().SequenceEqual(CollectionsMarshal.AsSpan(keepers));
        if (continuesRun && !_nodes.SharedFiles.HasRelatives(View.Entry))
        {
            Runs[^1] = Runs[^1] with { Count = Runs[^1].Count + range.Count };
            return;
        }
        var isOwnSource = _nodes.Self >= 0 && View.IsStoredOn(_nodes.View.Self, range.First);
        var hasSource = hasOrigin || isOwnSource || tally.Sources > 0 || tally.Counts.Recent > 0;
        Runs.Add(new SliceRun(range.First, range.Count, bytes, new RunReplicas(
            tally, [.. counted.Marks.Exclusions], [.. keepers], hasSource, tally.Need > 0 ? counted.ProbationLeft : 0,
            counted.ReliesOnUnlocated)));
    }
}
