using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>The bytes and model slices that a node fetches in one planning interval; 0 if not measured.</summary>
internal readonly record struct FetchThroughput(long Bytes, int Slices);

/// <summary>The planner's local inputs: this node's free space, slices, fetches and settings.</summary>
internal sealed record LocalPlannerInput
{
    /// <summary>
    /// Bytes free for another model slice: the most on any one volume, after quota, reserve and running fetches.
    /// </summary>
    public required long FreeBytes { get; init; }

    /// <summary>Bytes that are free on the other volumes.</summary>
    public long OtherVolumesBytes { get; init; }

    /// <summary>
    /// Overrides of <see cref="FreeBytes"/>, by model id, for models that cannot use all of this node's free space.
    /// </summary>
    public ImmutableSortedDictionary<Hash256, long> FreeBytesByModel { get; init; } =
        ImmutableSortedDictionary<Hash256, long>.Empty;
    /// <summary>Model slices that this node is fetching, by model id.</summary>
    public required ImmutableSortedDictionary<Hash256, SliceSet> Fetching { get; init; }
    /// <summary>The pace of the models that are being fetched, or whose last fetch has just ended.</summary>
    public ImmutableSortedDictionary<Hash256, FetchPace> Paces { get; init; } =
        ImmutableSortedDictionary<Hash256, FetchPace>.Empty;
    /// <summary>Slices that this node stores, by model id. They are never fetched again.</summary>
    public required ImmutableSortedDictionary<Hash256, SliceSet> Held { get; init; }
    /// <summary>
    /// Local health score as in SWIM Lifeguard, from 0 (healthy) to 8. At 3 and above no new model slices are fetched.
    /// </summary>
    public int Health { get; init; }
    /// <summary>Whether the node has just started and does not yet know what it and its peers hold.</summary>
    public bool InStartupQuiet { get; init; }
    /// <summary>Whether the <see cref="OutageCircuitBreaker"/> is open, so that only urgent repairs run.</summary>
    public bool CircuitBreakerOpen { get; init; }
    /// <summary>Whether another node is running with this node's key.</summary>
    public bool IsCloned { get; init; }
    /// <summary>Whether the node is handing off its data (draining), and so accepts no new model slices.</summary>
    public bool Draining { get; init; }
    /// <summary>Whether transfers are paused, so that the node accepts no new model slices.</summary>
    public bool IsPaused { get; init; }
    public ModelDeclineRuleSet Declines { get; init; } = ModelDeclineRuleSet.None;
    /// <summary>The pinned models: those that the owner wants this node to store in full.</summary>
    public ImmutableSortedSet<Hash256> Pinned { get; init; } = [];
    /// <summary>Models that can currently be downloaded from their origin URL, as far as this node knows.</summary>
    public ImmutableSortedSet<Hash256> Origins { get; init; } = [];
    /// <summary>
    /// Base number of concurrent fetches, which <see cref="ConcurrentFetchLimiter"/> adjusts for free space, slice
    /// size and <see cref="Throughput"/>.
    /// </summary>
    public int ClaimLimit { get; init; } = 4;
    public FetchThroughput Throughput { get; init; }

    /// <summary>Why this node starts no fetch of any kind for now; null if it may.</summary>
    public string? HoldReason => IsCloned ? "another node is using this node's key"
        : InStartupQuiet ? "just started: still finding other nodes"
        : Health >= LocalNodeHealthScore.DegradedScore
            ? "this machine is busy or its network is slow: copying is paused" : null;

    /// <summary>Whether this node knows the network well enough to start or cancel fetches, or verify peers'.</summary>
    public bool TrustsView => HoldReason is null;
}
