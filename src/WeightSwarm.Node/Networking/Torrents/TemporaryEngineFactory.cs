using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>
/// Starts every engine other than the daemon's own. Each obeys <c>network.listen</c>, is read-only in the DHT and maps
/// no port on the router. In the daemon, it also shares the owner's limits. Thread-safe.
/// </summary>
public sealed class TemporaryEngineFactory
{
    private readonly ITorrentEngineFactory _engines;
    private readonly BandwidthLimiter? _bandwidth;

    /// <summary>Creates the daemon's factory.</summary>
    public TemporaryEngineFactory(DaemonOptions network, ITorrentEngineFactory engines, BandwidthLimiter bandwidth) =>
        (Network, _engines, _bandwidth) = (network, engines, bandwidth);

    private TemporaryEngineFactory(DaemonOptions network) =>
        (Network, _engines) = (network, new LibtorrentEngineFactory());

    /// <summary>The addresses that the engines use.</summary>
    public DaemonOptions Network { get; }

    private bool IsStandalone => _bandwidth is null;

    /// <summary>Creates the factory of a command that runs without a daemon, and so without its limits.</summary>
    public static TemporaryEngineFactory CreateStandalone(DaemonOptions network) => new(network);

    /// <summary>Starts an engine on any free port.</summary>
    /// <exception cref="TorrentEngineException">The engine cannot listen.</exception>
    public Task<TemporaryEngine> StartAsync(EngineAudience audience, CancellationToken cancellation) =>
        StartAsync(audience, new EngineTuning(), cancellation);

    /// <inheritdoc cref="StartAsync(EngineAudience, CancellationToken)"/>
    public async Task<TemporaryEngine> StartAsync(
        EngineAudience audience, EngineTuning tuning, CancellationToken cancellation)
    {
        var engine = await Task.Run(() => _engines.Create(CreateOptions(audience, tuning)), cancellation);
        return await JoinLimitsAsync(engine, audience, cancellation);
    }

    /// <summary>Returns a magnet link's .torrent, or null if no peer sent it in time.</summary>
    /// <exception cref="TorrentEngineException">The text is not a magnet link, or the engine cannot listen.</exception>
    public async Task<byte[]?> FetchMetadataAsync(
        EngineAudience audience, string magnet, SeederList seeders, TimeSpan timeout, CancellationToken cancellation)
    {
        // uTP reaches more seeders, but delays those that have only TCP, and a standalone command gives up sooner.
        var engine = await LibtorrentEngine.CreateAsync(
            CreateOptions(audience, new EngineTuning()) with { DialsTcp = IsStandalone || !audience.FindsPeers });
        await using var temporary = await JoinLimitsAsync(engine, audience, cancellation);
        return await MagnetMetadataFetcher.FindAsync(
            engine, magnet, isPrivate: !audience.FindsPeers, seeders.Known, seeders.FindAsync, timeout, cancellation);
    }

    internal TorrentEngineOptions CreateOptions(EngineAudience audience, EngineTuning tuning)
    {
        var common = TorrentEngineHost.CreateOptions(Network, port: 0, FileDescriptorBudget.Current.TemporaryEngine);
        return common with
        {
            DialsTcp = true,
            // With more threads, libtorrent 2.0 may hash a piece before it is written. If the file's hashes arrive from
            // another peer at that moment, it reports a valid hybrid torrent as inconsistent and stops.
            DiskThreads = tuning.MayLackPieceLayers ? 1 : 0,
            PrivateDht = UsesLoopbackDht(),
            Blocked = [.. common.Blocked, .. ListBlocked(audience)],
            IsTemporary = true,
            UsesDht = audience.FindsPeers,
            UsesLocalDiscovery = audience.FindsPeers && !audience.AvoidsLocalRanges,
            Settings = [.. tuning.Settings, .. ListSettings(audience)],
        };
    }

    private bool UsesLoopbackDht() => IsStandalone && Network.IsLoopbackOnly && Network.DhtNodes.Count > 0
        && Network.DhtNodes.All(SeederList.IsLoopback);

    private List<string> ListSettings(EngineAudience audience)
    {
        List<string> settings = IsStandalone
            ? ["tick_interval=100", "dht_announce_interval=30", "stop_tracker_timeout=0"] : [];
        // No connection then leaves the machine, whatever addresses a tracker returns.
        if (Network.IsLoopbackOnly && !audience.IsMembers) settings.Add($"outgoing_interfaces={Network.BindAddress}");
        if (UsesLoopbackDht() && audience.FindsPeers)
            settings.Add($"dht_bootstrap_nodes={string.Join(',', Network.DhtNodes)}");
        // One download has few seeders, so it redials them sooner than the daemon's engine does.
        if (!Network.IsLoopbackOnly) settings.Add("min_reconnect_time=2");
        return settings;
    }

    /// <summary>Lists the local ranges, except for those in which the user has named a seeder or a DHT node.</summary>
    private List<IPNetwork> ListBlocked(EngineAudience audience)
    {
        if (!audience.AvoidsLocalRanges) return [];
        var named = Network.DhtNodes.Select(node => HostAndPort.Parse(node)?.EndPoint).OfType<IPEndPoint>()
            .Concat(audience.Trusted).Select(one => one.Address).ToList();
        var blocked = OutboundAddressPolicy.LocalRanges.Where(range => !named.Exists(range.Contains));
        // libtorrent filters web seeds too, and their proxy is on loopback.
        return [.. blocked.SelectMany(SecretLoopbackAddress.RemoveFrom)];
    }

    private async Task<TemporaryEngine> JoinLimitsAsync(
        ITorrentEngine engine, EngineAudience audience, CancellationToken cancellation)
    {
        var temporary = new TemporaryEngine(engine);
        if (_bandwidth is null) return temporary;
        try
        {
            temporary.Share = await _bandwidth.JoinAsync(engine, cancellation);
            if (audience.IsMembers) await _bandwidth.KeepPrivateAsync(engine, cancellation);
            return temporary;
        }
        catch
        {
            await temporary.DisposeAsync();
            throw;
        }
    }
}

/// <summary>The needs of one kind of download, which do not affect whom its engine contacts.</summary>
public sealed record EngineTuning
{
    /// <summary>Whether the torrent may have come from a magnet link, so that peers send its hashes later.</summary>
    public bool MayLackPieceLayers { get; init; }

    /// <summary>Overrides of libtorrent's settings for queues and buffers.</summary>
    public IReadOnlyList<string> Settings { get; init; } = [];
}
