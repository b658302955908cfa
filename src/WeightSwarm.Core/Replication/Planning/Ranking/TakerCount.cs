namespace WeightSwarm.Core.Replication.Planning.Ranking;

/// <summary>Who else could take a slice, seen from this node.</summary>
/// <param name="Rank">How many of them come before this node in the order.</param>
/// <param name="Others">How many others could take it.</param>
/// <param name="Full">How many others could take it but for their room.</param>
internal readonly record struct TakerCount(int Rank, int Others, int Full)
{
    /// <summary>In one pass the others see what there is to do; in another what they claim is seen.</summary>
    public const int PassesToBeSeen = 2;

    /// <summary>The place that has its share already, for which this node stands further back; null for none.</summary>
    public PlaceShare? Share { get; init; }

    /// <summary>
    /// So many passes of the planner this node lets others go first, beyond its turn: 0, or more where those before it
    /// suit better, or where all must know what the others do.
    /// </summary>
    public int PassesToYield { get; init; }
}
