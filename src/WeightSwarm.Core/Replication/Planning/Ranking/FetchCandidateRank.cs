namespace WeightSwarm.Core.Replication.Planning.Ranking;

/// <summary>
/// This node's place in line to store a slice. <c>Rank</c> counts the nodes ahead of it, <c>Others</c> the other
/// eligible nodes, and <c>Full</c> those that would be eligible if they had space.
/// </summary>
internal readonly record struct FetchCandidateRank(int Rank, int Others, int Full)
{
    /// <summary>
    /// How many planner passes it takes to learn of a peer's fetch: one for the peer to notice the lost replica, and
    /// one for its fetch claim to arrive.
    /// </summary>
    public const int PassesToBeSeen = 2;

    /// <summary>This node's autonomous system or country, if it has enough replicas of the slice; else null.</summary>
    public LocationWithMaxReplicas? Location { get; init; }

    /// <summary>
    /// Number of extra planner passes that this node waits before fetching. It waits if nodes in locations with fewer
    /// replicas should go first, or if space is too scarce to risk a duplicate fetch.
    /// </summary>
    public int PassesToYield { get; init; }

    /// <summary>Number of other eligible nodes that are fetching the model or have room for all of it.</summary>
    public int Fitting { get; init; }

    /// <summary>Number of nodes ahead of this one that have the slice's files for another model.</summary>
    public int SharersAhead { get; init; }

    /// <summary>Like <see cref="SharersAhead"/>, but for the files of any slice of the model.</summary>
    public int ModelSharersAhead { get; init; }
}
