using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Allocation;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Core.Replication.Planning;

/// <summary>The decisions of one planner pass, most urgent first. A plan can be printed or carried out.</summary>
/// <param name="ViewVersion">The <c>SwarmView.Version</c> from which the plan was made.</param>
/// <param name="Steps">One step for every slice that lacks replicas, or that this node stores or fetches.</param>
public sealed record ReplicationPlan(long ViewVersion, ImmutableArray<ReplicationPlanStep> Steps)
{
    /// <summary>The waiting slices that <see cref="PrefetchSelector"/> has chosen, by model id.</summary>
    internal ImmutableSortedDictionary<Hash256, SliceSet> Prefetches { get; init; } =
        ImmutableSortedDictionary<Hash256, SliceSet>.Empty;

    /// <summary>Other nodes' announced fetches for which this node must request proof of progress.</summary>
    internal ImmutableArray<PeerDownloadToVerify> ClaimChecks { get; init; } = [];

    /// <summary>
    /// The monotonic time at which this node may fetch the next missing slice of a model that it stores only in part;
    /// null if no such fetch is waiting.
    /// </summary>
    public long? ConsolidationDueMs { get; init; }

    /// <summary>Whether this node could fetch part of a copy for which the network has too little space.</summary>
    internal bool LacksSpace { get; init; }

    /// <summary>This node's share of making room for such a copy; null if it has none.</summary>
    internal RoomToMake? Room { get; init; }

    /// <summary>The models for which the network has space for another copy.</summary>
    internal ImmutableSortedSet<Hash256> Growing { get; init; } = [];

    /// <summary>A plan with no steps.</summary>
    public static ReplicationPlan Empty { get; } = new(0, []);
}
