namespace WeightSwarm.Core.Replication.Planning.Ranking;

/// <summary>
/// This node's rank (the number of candidates before it) among the nodes that could store a slice. <c>Others</c> counts
/// the other such nodes, and <c>Full</c> those that could store it if they had the space.
/// </summary>
internal readonly record struct FetchCandidateRank(int Rank, int Others, int Full)
{
    /// <summary>One pass for other nodes to notice the missing replica, and one for their claims to arrive.</summary>
    public const int PassesToBeSeen = 2;

    /// <summary>The limit on replicas per provider or country that lowers this node's rank, or null.</summary>
    public LocationReplicaShare? Share { get; init; }

    /// <summary>
    /// Number of extra planner passes that this node waits before fetching. Non-zero if higher-ranked nodes would
    /// spread the replicas better, or if all nodes must first see each other's fetch claims.
    /// </summary>
    public int PassesToYield { get; init; }
}
