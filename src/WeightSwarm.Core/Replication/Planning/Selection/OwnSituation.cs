using System.Collections.Immutable;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Replication.Planning.Selection;

/// <summary>What the node knows of itself when it plans.</summary>
internal sealed record OwnSituation
{
    /// <summary>
    /// Bytes that another slice may take: the largest room on one volume, quota and reserve respected, and what is
    /// being fetched already taken off.
    /// </summary>
    public required long RoomBytes { get; init; }
    /// <summary>Models that lie in a donation with less room than that, and what they may take.</summary>
    public ImmutableSortedDictionary<Hash256, long> ModelRooms { get; init; } =
        ImmutableSortedDictionary<Hash256, long>.Empty;
    /// <summary>Sum of all quotas, bytes.</summary>
    public required long DonatedBytes { get; init; }
    /// <summary>Slices that this node is fetching now, by model id.</summary>
    public required ImmutableSortedDictionary<Hash256, SliceSet> Fetching { get; init; }
    /// <summary>Slices that it holds or keeps files of, by model id; never taken again.</summary>
    public required ImmutableSortedDictionary<Hash256, SliceSet> Held { get; init; }
    /// <summary>Lifeguard's local health, 0 (well) to 8; at 3 and above the node takes nothing.</summary>
    public int Health { get; init; }
    /// <summary>The node has just started, and judges nobody yet.</summary>
    public bool InStartupQuiet { get; init; }
    /// <summary>Too many nodes vanished together, or this node lost its neighbours: only U0 and U1 run.</summary>
    public bool StormBreakerOpen { get; init; }
    /// <summary>Another node runs with this node's key.</summary>
    public bool IsCloned { get; init; }
    /// <summary>Nothing new is taken: the owner drains the node.</summary>
    public bool Draining { get; init; }
    /// <summary>Nothing new is taken: nothing may move on this machine now.</summary>
    public bool IsPaused { get; init; }
    /// <summary>Models of which its owner wants nothing taken.</summary>
    public Declines Declines { get; init; } = Declines.None;
    /// <summary>Models whose origin can be fetched from now, as far as this node knows.</summary>
    public ImmutableSortedSet<Hash256> Origins { get; init; } = [];
    /// <summary>
    /// At most so many claims of its own at once, for slices of about 1 GiB; the planner also applies
    /// room / 100 GiB + 1. Smaller slices count by their bytes, and may be up to four times as many.
    /// </summary>
    public int ClaimLimit { get; init; } = 4;
}
