namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>This node's DHT announcements and their estimated cost. Empty while it knows no DHT node.</summary>
public sealed record AnnouncementState
{
    /// <summary>The number of models that it announces.</summary>
    public int Models { get; init; }

    /// <summary>The number of models that the limit leaves out.</summary>
    public int Omitted { get; init; }

    /// <summary>The number of torrents that it announces; two for a model with a v1 variant.</summary>
    public int Torrents { get; init; }

    /// <summary>The time between two announcements of a key, in milliseconds.</summary>
    public long IntervalMs { get; init; }

    /// <summary>The DHT traffic, in bytes a month, without replies to other nodes.</summary>
    public long MonthlyBytes { get; init; }

    /// <summary>The omitted models with a name that no other model brings into the DHT.</summary>
    internal IReadOnlySet<Hash256> Unfindable { get; init; } = new HashSet<Hash256>();

    /// <summary>The value of <see cref="MonthlyBytes"/> without a limit.</summary>
    internal long FullMonthlyBytes { get; init; }

    /// <summary>The entries of the router's NAT table that announcing everything would occupy.</summary>
    internal long FullNatEntries { get; init; }

    /// <summary>Whether the default limit would leave models out.</summary>
    internal bool ExceedsDefault { get; init; }
}
