using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>Whether a fetch receives data, best first.</summary>
internal enum FetchPace
{
    /// <summary>Fetching has not run for long enough to tell.</summary>
    Unknown,
    /// <summary>Data arrives for the model, at any rate.</summary>
    Receiving,
    /// <summary>Nothing has arrived for the model for <c>SilentFetchMs</c>, or its fetches have failed.</summary>
    Silent,
    /// <summary>Nothing has arrived for the model for <c>LastCopy.ClaimTtlMs</c>.</summary>
    Stalled,
}

/// <summary>How long ago a model was catalogued, oldest first.</summary>
internal enum ModelAge
{
    /// <summary>At least <c>CuratorSettleMs</c>.</summary>
    Settled,
    /// <summary>At least <c>RecentMs</c>.</summary>
    Recent,
    /// <summary>Less than <c>RecentMs</c>.</summary>
    FirstDay,
}

/// <summary>The sources of a slice, and the facts besides urgency that decide its place in their queues.</summary>
/// <param name="Model">The slice's model.</param>
/// <param name="Senders">The ids of the online holders in ascending order, then a hash of the origin's server if it can
/// be used. Never empty.</param>
internal sealed record FetchSource(Hash256 Model, ImmutableArray<Hash256> Senders)
{
    /// <summary>A placeholder that puts all slices without a known source into one queue.</summary>
    public static FetchSource Unknown { get; } = new(default, [default]);

    public long ModelBytes { get; init; }
    public ModelAge Age { get; init; }
    public FetchStall Stall { get; init; }
}
