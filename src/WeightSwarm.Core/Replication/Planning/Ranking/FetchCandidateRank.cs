namespace WeightSwarm.Core.Replication.Planning.Ranking;

/// <summary>
/// This node's place in line to store a model slice. <c>Rank</c> is the number of nodes ahead of it, <c>Others</c> the
/// number of other eligible nodes, and <c>Full</c> the number that lack only the space.
/// </summary>
internal readonly record struct FetchCandidateRank(int Rank, int Others, int Full)
{
    /// <summary>
    /// The number of planner runs after which other nodes' fetches should be known to this node. They need one run to
    /// notice a lost replica, and their fetch announcements need another to arrive.
    /// </summary>
    public const int PassesToBeSeen = 2;

    /// <summary>
    /// The network provider or country of this node, if it already has its allowed share of the replicas; otherwise
    /// null. Nodes elsewhere are then preferred for the next replica.
    /// </summary>
    public LocationAtReplicaLimit? Share { get; init; }

    /// <summary>
    /// Number of extra planner runs that this node waits before fetching a slice. The wait lets nodes in better
    /// locations fetch it first, or gives all nodes time to see each other's fetch announcements.
    /// </summary>
    public int PassesToYield { get; init; }

    /// <summary>Number of other eligible nodes that are fetching the model or have room for all of it.</summary>
    public int Fitting { get; init; }
}
