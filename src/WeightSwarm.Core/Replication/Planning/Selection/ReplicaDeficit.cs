using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Allocation;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>A slice's result in the <see cref="SpaceAllocation"/>.</summary>
/// <param name="Replicas">How many more replicas it gets.</param>
/// <param name="IsOwn">Whether the first of them is allocated to this node.</param>
/// <param name="SpareBytes">How many bytes this node may spend on it and other such slices, if it is not.</param>
/// <param name="Shortage">Why it gets none; null if it does.</param>
internal sealed record SliceShare(int Replicas, bool IsOwn, long SpareBytes, string? Shortage)
{
    /// <summary>Whether nodes must keep to the allocation, because the copy has no space or must be divided.</summary>
    public bool IsTight { get; init; }
}

/// <summary>A model slice with too few replicas, and the data for deciding whether to fetch it here.</summary>
internal sealed record ReplicaDeficit
{
    public required CatalogueEntry Model { get; init; }
    public required int Slice { get; init; }
    public required SliceReplicaTally Tally { get; init; }
    public required long Bytes { get; init; }
    /// <summary>How many of the <see cref="Bytes"/> this node already stores for other models.</summary>
    public long LinkableBytes { get; init; }
    /// <summary>This node's rendezvous score for the slice. Of competing fetches, the lowest score wins.</summary>
    public required ulong Score { get; init; }
    /// <summary>
    /// Breaks ties between repairs: this node's score for the model, then the slice's place in its fetch order.
    /// </summary>
    public required (ulong Score, int Position) Order { get; init; }
    public required FetchCandidateRank Candidates { get; init; }
    public HigherRankedFetchers Workers { get; init; }
    /// <summary>Whether this node has recently made progress in fetching the model.</summary>
    public bool IsStarted { get; init; }
    public FetchSource Source { get; init; } = FetchSource.Unknown;
    public required RepairPriority Priority { get; init; }
    public required long JitterMs { get; init; }
    /// <summary>Why this node cannot store the model slice, free space aside; null if it can.</summary>
    public required string? Obstacle { get; init; }

    /// <summary>The slice's share of the network's space; null if every missing replica is assumed to fit.</summary>
    public SliceShare? Share { get; init; }

    /// <summary>Number of missing replicas that the network has space for, as parts of whole copies.</summary>
    public int Need => Math.Min(Tally.Need, Share?.Replicas ?? int.MaxValue);

    /// <summary>
    /// Number of replicas that would be missing even if every holder returned and counted; at most 0 if none would.
    /// </summary>
    public int CertainNeed { get; init; }

    /// <summary>Whether this node's place in line is for a replica that no returning holder can make surplus.</summary>
    public bool IsCertain => CertainNeed >= Math.Clamp(Need, 1, Candidates.Rank + 1);

    /// <inheritdoc cref="HigherRankedFetchers.GetTimeoutFactor"/>
    public int TimeoutFactor => Workers.GetTimeoutFactor(Tally, Need);

    public RepairUrgency Urgency => Tally.Urgency;

    /// <summary>The space that the slice keeps once it is stored. The fetch reserves all of its bytes.</summary>
    public long NewBytes => Bytes - LinkableBytes;

    public bool IsMostlyLinkable => LinkableBytes >= NewBytes;

    public FetchStall Stall => Source.Stall;

    /// <summary>Number of replicas that exist or are being fetched.</summary>
    public int Copies => Tally.Copies;

    /// <summary>
    /// Applies the <see cref="Share"/> to the queue when space is scarce. This node ranks first for its own slices, and
    /// behind other nodes for the rest. Even when first, it waits for other nodes to announce their fetches, because it
    /// has no space for a duplicate.
    /// </summary>
    public ReplicaDeficit RankByShare()
    {
        if (Share is null || Obstacle is not null || Candidates.Others + Candidates.Full == 0) return this;
        var (rank, passes) = Share.IsOwn ? (0, FetchCandidateRank.PassesToBeSeen)
            : (Math.Max(1, Candidates.Rank), 2 * FetchCandidateRank.PassesToBeSeen);
        return this with
        {
            Candidates = Candidates with { Rank = rank, PassesToYield = passes },
            Workers = Share.IsOwn ? default : Workers with { IsAllocatedElsewhere = true },
        };
    }

    /// <summary>Whether this model slice has a strictly higher repair priority than the other.</summary>
    public bool IsBefore(ReplicaDeficit other) => Stall != other.Stall ? Stall.CompareTo(other.Stall) < 0
        : Priority.CompareTo(other.Priority) < 0;

    /// <summary>
    /// Orders model slices by repair priority. Slices that are likely to stall come last. Otherwise the criteria are,
    /// in order: <see cref="Priority"/>, models that this node is already fetching, and fewest online replicas. Ties
    /// are broken by this node's placement rank and score, so that different nodes start on different models.
    /// </summary>
    public static int Compare(ReplicaDeficit a, ReplicaDeficit b)
    {
        if (a.Stall != b.Stall) return a.Stall.CompareTo(b.Stall);
        var order = (a.Priority, !a.IsStarted, a.Tally.Counts.Online, a.Candidates.Rank)
            .CompareTo((b.Priority, !b.IsStarted, b.Tally.Counts.Online, b.Candidates.Rank));
        if (order == 0) order = a.Order.CompareTo(b.Order);
        if (order != 0) return order;
        var model = a.Model.ModelId.CompareTo(b.Model.ModelId);
        return model != 0 ? model : a.Slice.CompareTo(b.Slice);
    }
}
