using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Replication.Planning.Allocation;

/// <summary>The inputs of a <see cref="SpaceAllocation"/> that only this node knows.</summary>
internal sealed record LocalPlacementLimits
{
    /// <summary>This node's exact free space in bytes; null to use the rounded figure that it has published.</summary>
    public long? FreeBytes { get; init; }

    /// <summary>
    /// Whether the space of an untrusted node counts only for the models that it has started to copy. Anyone can create
    /// such nodes, and their false space would keep the others from making room.
    /// </summary>
    public bool DoubtsUntrustedNodes { get; init; }

    /// <summary>The models of which this node can store nothing more.</summary>
    public ImmutableSortedSet<Hash256> Refused { get; init; } = [];

    /// <summary>
    /// The models that can be downloaded from their origin; null to use <see cref="ModelAllocation.MayBeHosted"/>.
    /// </summary>
    public ImmutableSortedSet<Hash256>? Origins { get; init; }

    /// <summary>The models whose sources have recently sent this node nothing.</summary>
    public ImmutableSortedSet<Hash256> Stalled { get; init; } = [];

    /// <summary>The models for which room should have been made long ago.</summary>
    public ImmutableSortedSet<Hash256> Overdue { get; init; } = [];

    /// <summary>
    /// Whether releases and fetches count as done at once, so that room is made for several copies of a model in turn.
    /// </summary>
    public bool IsForecast { get; init; }
}
