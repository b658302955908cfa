using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>How fast a fetch receives data, best first.</summary>
internal enum FetchPace
{
    /// <summary>Fetching has not run for long enough to tell.</summary>
    Unknown,
    /// <summary>At least 1 MiB a second arrives for the model, or 32 KiB in a large network.</summary>
    Fast,
    /// <summary>Data arrives for the model, but more slowly, or not for this slice.</summary>
    Slow,
    /// <summary>Nothing has arrived for the model for <c>SlowFetchMs</c>, or its fetches have failed.</summary>
    Silent,
    /// <summary>Nothing has arrived for the model for <c>U0.ClaimTtlMs</c>.</summary>
    Stalled,
}

/// <summary>Where a slice can be fetched from now, and the pace that is measured or expected.</summary>
/// <param name="Model">The slice's model.</param>
/// <param name="Senders">The ids of the online holders in ascending order, then the model's id if its origin can be
/// used.</param>
/// <param name="Pace">The pace of the slice's fetch, or of its model if it is not being fetched.</param>
internal sealed record FetchSource(Hash256 Model, ImmutableArray<Hash256> Senders, FetchPace Pace);
