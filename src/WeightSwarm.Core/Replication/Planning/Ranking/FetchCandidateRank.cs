namespace WeightSwarm.Core.Replication.Planning.Ranking;

/// <summary>
/// This node's place in line to store a model slice. <c>Rank</c> is the number of nodes ahead of it, <c>Others</c> the
/// number of other eligible nodes, and <c>Full</c> the number that lack only the space.
/// </summary>
internal readonly record struct FetchCandidateRank(int Rank, int Others, int Full)
{
    /// <summary>Planner passes to wait: one for others to notice the lost replica, one to hear from them.</summary>
    public const int PassesToBeSeen = 2;

    /// <summary>The per-provider or per-country replica limit that lowers this node's rank, or null.</summary>
    public LocationAtReplicaLimit? Share { get; init; }

    /// <summary>
    /// Number of extra planner passes that this node waits before fetching. Non-zero if higher-ranked nodes would
    /// spread the replicas better, or if all nodes must first see each other's fetch announcements.
    /// </summary>
    public int PassesToYield { get; init; }

    /// <summary>Number of other eligible nodes that are fetching the model or have room for all of it.</summary>
    public int Fitting { get; init; }
}
