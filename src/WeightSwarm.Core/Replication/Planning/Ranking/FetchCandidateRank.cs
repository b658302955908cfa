namespace WeightSwarm.Core.Replication.Planning.Ranking;

/// <summary>This node's rank among the nodes that could store a slice, and the number of other such nodes.</summary>
/// <param name="Rank">Number of candidates that rank before this node.</param>
/// <param name="Others">Number of other nodes that could take the slice.</param>
/// <param name="Full">Number of other nodes that could take it if they had the space.</param>
internal readonly record struct FetchCandidateRank(int Rank, int Others, int Full)
{
    /// <summary>
    /// One planner pass for other nodes to notice the missing replica, and one for their fetch claims to arrive.
    /// </summary>
    public const int PassesToBeSeen = 2;

    /// <summary>The limit on replicas per provider or country that lowers this node's rank, or null.</summary>
    public LocationReplicaShare? Share { get; init; }

    /// <summary>
    /// Number of extra planner passes that this node waits before fetching. Non-zero if higher-ranked nodes would
    /// spread the replicas better, or if all nodes must first see each other's fetch claims.
    /// </summary>
    public int PassesToYield { get; init; }
}
