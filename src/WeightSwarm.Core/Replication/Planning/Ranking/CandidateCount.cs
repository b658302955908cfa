namespace WeightSwarm.Core.Replication.Planning.Ranking;

/// <summary>The other candidates for a slice, as seen by this node.</summary>
/// <param name="Rank">Number of candidates that rank before this node.</param>
/// <param name="Others">Number of other nodes that could take the slice.</param>
/// <param name="Full">Number of other nodes that could take it if they had the space.</param>
internal readonly record struct CandidateCount(int Rank, int Others, int Full)
{
    /// <summary>One pass for other nodes to see the deficit, and one for their claims to become visible.</summary>
    public const int PassesToBeSeen = 2;

    /// <summary>The location limit that lowers this node's rank, or null.</summary>
    public LocationShare? Share { get; init; }

    /// <summary>
    /// Number of planner passes that this node waits beyond its turn. Non-zero if higher-ranked candidates are better
    /// located, or if all nodes must first see each other's claims.
    /// </summary>
    public int PassesToYield { get; init; }
}
