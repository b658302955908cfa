using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Allocation;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>
/// Computes the <see cref="SpaceAllocation"/> of one planner pass, and reads this node's share of it.
/// </summary>
internal sealed class OwnSpaceShare
{
    private readonly int _self;
    // Null if no model needs space, or if this node has no record yet.
    private readonly SpaceAllocation? _allocation;
    // Consecutive slices mostly have the same share.
    private (SliceRun Run, SliceShare Share)? _last;

    /// <summary>Allocates space to the <paramref name="models"/> that lack replicas.</summary>
    public OwnSpaceShare(
        PlannerNodeTable nodes, List<ModelView> models, LocalPlannerInput own, FetchStallMemory stalls,
        AwaitedRoomMemory rooms)
    {
        _self = nodes.Self;
        if (_self < 0 || models.Count == 0) return;
        var limits = new LocalPlacementLimits
        {
            FreeBytes = own.IsPaused ? 0 : own.FreeBytes + own.OtherVolumesBytes,
            DoubtsUntrustedNodes = true,
            Refused = [.. own.FreeBytesByModel.Where(model => model.Value == 0).Select(model => model.Key)],
            Origins = own.Origins,
            Stalled = [.. stalls.Models],
            Overdue = rooms.ListOverdue(nodes.Timings, nodes.Now),
        };
        _allocation = new SpaceAllocation(nodes, models, limits);
        rooms.Update(_allocation, limits.Overdue, nodes.Now);
        Room = own.IsPaused ? null : RoomToMake.Find(_allocation, _self);
        Growing = [.. _allocation.Models.Where(model => model.IsGrowing).Select(model => model.View.Entry.ModelId)];
    }

    /// <inheritdoc cref="ReplicationPlan.Room"/>
    public RoomToMake? Room { get; }

    /// <inheritdoc cref="ReplicationPlan.Growing"/>
    public ImmutableSortedSet<Hash256> Growing { get; } = [];

    /// <summary>Returns the share of a slice that needs replicas; null if the allocation does not limit it.</summary>
    public SliceShare? Find(Hash256 model, int slice)
    {
        if (_allocation?.Find(model) is not { } allocated) return null;
        var run = allocated.FindRun(slice);
        if (run.Takers.IsEmpty && allocated.Unplaced is null) return null;
        if (_last is { } last && ReferenceEquals(last.Run, run)) return last.Share;
        var share = run.Takers.IsEmpty ? new SliceShare(0, IsOwn: false, 0, DescribeShortage(allocated))
            : new SliceShare(run.Takers.Length, run.Takers[0] == _self, _allocation.GetOwnSpareBytes(run), null);
        _last = (run, share with { IsTight = run.Takers.IsEmpty || allocated.IsSplit });
        return _last.Value.Share;
    }

    /// <summary>Whether a replica with this priority belongs to a copy that cannot be completed.</summary>
    public bool IsFragment(Hash256 model, RepairPriority priority) =>
        _allocation?.Find(model) is { MissingBytes: > 0, Unplaced: { } copy } && priority.CompareTo(copy.Priority) >= 0;

    private static string DescribeShortage(ModelAllocation model) => model.MissingBytes > 0
        ? $"no space for a whole copy: the network needs {ByteSize.Format(model.MissingBytes)} more"
        : "no space for a whole copy yet: nodes are making room for it";
}
