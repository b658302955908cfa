using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Protocol.Messages;

/// <summary>The range of model slices that a client of the HTTP endpoint is reading; bounds inclusive.</summary>
public sealed record SliceReadRequest(Hash256 Model, int FirstSlice, int LastSlice)
{
    /// <summary>Whether the request needs the given slice.</summary>
    public bool Covers(Hash256 model, int slice) => model == Model && slice >= FirstSlice && slice <= LastSlice;
}

/// <summary>
/// The slices of a model that are only cached for HTTP clients, rather than stored as replicas.
/// <paramref name="LastReads"/> maps each to a number that is higher the more recently the slice was read.
/// </summary>
public sealed record CachedSliceLruOrder(Hash256 Model, ImmutableSortedDictionary<int, long> LastReads);
