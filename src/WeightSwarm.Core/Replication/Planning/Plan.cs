using System.Collections.Immutable;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Core.Replication.Planning;

/// <summary>The decisions of one pass, most urgent first; a value that can be printed as well as carried out.</summary>
/// <param name="ViewVersion">The view that it was made from.</param>
/// <param name="Epoch">The epoch of the scores.</param>
/// <param name="Steps">Every slice with a deficit or a part of this node in it.</param>
public sealed record Plan(long ViewVersion, ulong Epoch, ImmutableArray<PlanStep> Steps)
{
    /// <summary>Claims of others that are asked for proof.</summary>
    public ImmutableArray<ClaimDoubt> Doubts { get; init; } = [];

    /// <summary>No decision.</summary>
    public static Plan Empty { get; } = new(0, 0, []);
}
