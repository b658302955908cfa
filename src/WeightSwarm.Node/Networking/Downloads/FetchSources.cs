using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Core.Replication.Transfers;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Networking.Downloads;

/// <summary>Says where a <see cref="TorrentFetch"/> looks for data. Its functions are called every second.</summary>
/// <param name="Audience">The peers that the engine may contact.</param>
public sealed record FetchSources(EngineAudience Audience)
{
    /// <summary>The engine's queues, buffers and threads.</summary>
    public EngineTuning Tuning { get; init; } = new();

    /// <summary>The seeders that a link, a site or the user has named; null if there are none.</summary>
    public SeederList? Seeders { get; init; }

    /// <summary>Lists the seeders that the caller's own search has found so far.</summary>
    public Func<IEnumerable<IPEndPoint>> ListFoundSeeders { get; init; } = () => [];

    /// <summary>The longest gap between extra searches for seeders, early in a wait; null for no searches.</summary>
    public long? MaxSearchIntervalMs { get; init; }

    /// <summary>The model; null for a torrent without a manifest, which has no origin.</summary>
    public ModelContent? Content { get; init; }

    /// <summary>The torrent, whose files web seeds need to know if there is no <see cref="Content"/>.</summary>
    public ThirdPartyTorrent? ThirdParty { get; init; }

    /// <summary>Lists the servers that sites or the torrent name for its files.</summary>
    public Func<IEnumerable<ListedWebSeed>> ListWebSeeds { get; init; } = () => [];

    /// <summary>Whether the origin in the model's catalogue entry may be asked.</summary>
    public bool UsesOrigin { get; init; }

    /// <summary>The daemon's record of servers' failures; null to keep one for this download alone.</summary>
    public OriginRegistry? Origins { get; init; }

    /// <summary>Whether the torrent is announced nowhere, and every connection is encrypted.</summary>
    internal bool IsPrivate { get; init; } = !Audience.FindsPeers;

    /// <summary>Connects an engine's torrent to this network's nodes. Returns what they can supply.</summary>
    internal Func<ITorrentEngine, string, CancellationToken, Task<MemberSupply>>? ConnectMembers { get; init; }
}
