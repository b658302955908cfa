namespace WeightSwarm.Core.Replication.Planning.Ranking;

/// <summary>
/// This node's place in line to store a model slice. <c>Rank</c> is the number of nodes ahead of it, <c>Others</c> the
/// number of other eligible nodes, and <c>Full</c> the number that lack only the space.
/// </summary>
internal readonly record struct FetchCandidateRank(int Rank, int Others, int Full)
{
    /// <summary>
    /// Number of planner passes until this node can know of a peer's fetch: one for the peer to notice the lost
    /// replica, and one for its fetch claim to arrive.
    /// </summary>
    public const int PassesToBeSeen = 2;

    /// <summary>
    /// This node's autonomous system or country, if that location has reached its replica limit; otherwise null.
    /// </summary>
    public LocationAtReplicaLimit? Share { get; init; }

    /// <summary>
    /// Number of extra planner passes that this node waits before fetching. It waits if nodes in locations with fewer
    /// replicas should go first, or if space is too scarce to risk a duplicate fetch.
    /// </summary>
    public int PassesToYield { get; init; }

    /// <summary>Number of other eligible nodes that are fetching the model or have room for all of it.</summary>
    public int Fitting { get; init; }
}
