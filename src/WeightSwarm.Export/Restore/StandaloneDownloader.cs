using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Export.Restore;

/// <summary>The user's settings for a download without a daemon.</summary>
/// <param name="Peers">Seeders to dial, as HOST:PORT.</param>
/// <param name="DhtNodes">DHT bootstrap nodes as HOST:PORT; empty for the standard ones.</param>
/// <param name="Timeout">How long to wait without receiving data; null for the default.</param>
/// <param name="Time">The source of time.</param>
public sealed record StandaloneOptions(
    IReadOnlyList<string> Peers, IReadOnlyList<string> DhtNodes, TimeSpan? Timeout, TimeProvider Time)
{
    /// <summary>The address or interface to which traffic is confined, as in <c>daemon --listen</c>.</summary>
    public string Listen { get; init; } = "0.0.0.0";

    /// <summary>Whether to contact only the named seeders, without the DHT, trackers or local discovery.</summary>
    public bool IsPrivate { get; init; }

    /// <summary>Returns the addresses to use, as a daemon's options.</summary>
    /// <exception cref="CommandException">An address is invalid.</exception>
    public DaemonOptions ToNetwork()
    {
        if (Peers.Concat(DhtNodes).FirstOrDefault(text => HostAndPort.Parse(text) is null) is { } invalid)
            throw CommandException.Usage(
                ErrorCode.BadAddress, $"'{invalid}' is not an address: write HOST:PORT, such as seed.example.org:6891");
        return new DaemonOptions
        {
            StateFolder = "",
            Listen = IPAddress.TryParse(Listen, out var address) ? address : IPAddress.Any,
            ListenInterface = address is null ? Listen : "",
            DhtNodes = DhtNodes,
        };
    }
}

/// <summary>Downloads a restore's pieces from seeders, with a temporary engine and no membership or state.</summary>
public sealed class StandaloneDownloader
{
    private const int MaxSeeders = 64;
    private const long OriginAfterMs = 3_000, WarnAfterMs = 8_000, AnnounceIntervalMs = 5_000;

    private static readonly TimeSpan _lookupTimeout = TimeSpan.FromSeconds(5),
        _internetTimeout = TimeSpan.FromSeconds(60), _loopbackTimeout = TimeSpan.FromSeconds(15);

    private readonly StandaloneOptions _options;
    private readonly Action<RestoreProgress> _report;
    private readonly Clock _clock;
    private readonly HashSet<IPEndPoint> _seeders = [];
    private readonly DaemonOptions _network;

    /// <param name="options">The user's settings.</param>
    /// <param name="isLocal">Whether the site or link is on loopback. Unless the settings name another machine, nothing
    /// else is then contacted.</param>
    /// <param name="report">Receives the progress. The phase is "waiting" while no seeder sends data.</param>
    /// <exception cref="CommandException">An address in the settings is invalid.</exception>
    public StandaloneDownloader(StandaloneOptions options, bool isLocal, Action<RestoreProgress> report)
    {
        (_options, _report, _clock) = (options, report, new Clock(options.Time));
        if (isLocal && options.Peers.Concat(options.DhtNodes).All(IsLoopback))
            options = options with { Listen = $"{IPAddress.Loopback}" };
        _network = options.ToNetwork();
    }

    /// <summary>The sites whose gateways and origins are used besides the seeders.</summary>
    public IReadOnlyList<PublishedSite> Sites { get; init; } = [];

    /// <summary>Whether private address ranges are not dialled, except for those of the added seeders.</summary>
    public bool AvoidsPrivatePeers { get; init; }

    /// <summary>Whether only this machine is contacted.</summary>
    public bool IsLoopbackOnly => _network.IsLoopbackOnly;

    private TimeSpan Timeout =>
        _options.Timeout
        ?? (IsLoopbackOnly && !_network.Test.HasLongStallTimeouts ? _loopbackTimeout : _internetTimeout);

    /// <summary>Whether a HOST:PORT is on this machine. Host names are not resolved.</summary>
    public static bool IsLoopback(string peer) => HostAndPort.Parse(peer) is { } parsed
        && (parsed.EndPoint is { } at ? IPAddress.IsLoopback(at.Address) : parsed.Host == "localhost");

    /// <summary>Resolves seeders given as HOST:PORT, and keeps the addresses that are allowed.</summary>
    public async Task AddSeedersAsync(
        IEnumerable<string> seeders, Func<IPAddress, bool> isAllowed, CancellationToken cancellation)
    {
        var found = await Task.WhenAll(seeders.Where(seeder => !IsLoopbackOnly || IsLoopback(seeder)).Take(MaxSeeders)
            .Select(HostAndPort.Parse).OfType<HostAndPort>().Select(seeder => ResolveAsync(seeder, cancellation)));
        _seeders.UnionWith(found.SelectMany(addresses => addresses).Where(seeder => isAllowed(seeder.Address)));
    }

    /// <summary>Gets a magnet link's .torrent from seeders.</summary>
    /// <exception cref="CommandException">No seeder sent it in time.</exception>
    public async Task<byte[]> FetchMetadataAsync(MagnetLink link, CancellationToken cancellation)
    {
        _report(new RestoreProgress(RestorePhase.Locating, 0, 0, 0, 0, ""));
        await using var warning = _clock.Time.CreateTimer(
            _ => _report(new RestoreProgress(RestorePhase.Waiting, 0, 0, 0, 0, "")), null,
            TimeSpan.FromMilliseconds(WarnAfterMs), System.Threading.Timeout.InfiniteTimeSpan);
        return await MagnetMetadataFetcher
            .FindAsync(CreateEngineOptions(), link.ToString(), [.. _seeders], Timeout, cancellation)
            ?? throw CreateStallError(link.Hashes[0], "no seeder could be reached");
    }

    /// <summary>Downloads the wanted pieces into the staging folder, and returns the bytes received.</summary>
    /// <exception cref="CommandException">No data arrives, or the disk is full or faulty.</exception>
    public async Task<long> FetchAsync(
        RestoreTorrent torrent, RestoreStagingFolder staging, CancellationToken cancellation)
    {
        var (content, connector) = (torrent.Selection?.Content, new InterfaceBoundConnector(_network));
        var listed = content is null ? [] : Sites.SelectMany(site => site.ListWebSeeds(content, connector)).ToList();
        using var origins = new OriginRegistry(_network, _clock, NullLogger<OriginRegistry>.Instance);
        await using var proxy = new WebSeedProxyServer(origins);
        // A magnet link's torrent lacks piece layers, and libtorrent 2.0 may reject them if it has more disk threads.
        await using var engine = await LibtorrentEngine.CreateAsync(
            CreateEngineOptions() with { DiskThreads = content is null ? 1 : 0 });
        using var webSeeds = content is null
            ? null : new SiteWebSeedAttacher(origins, proxy, engine, content, () => listed);
        var download = new RestoreDownloader(engine, torrent, staging, _clock, _report)
        {
            SiteWebSeeds = webSeeds,
            OriginAfterIdleMs = OriginAfterMs,
            Seeders = _seeders,
            MaxSearchIntervalMs = AnnounceIntervalMs,
            WarnAfterMs = WarnAfterMs,
            IsPrivate = _options.IsPrivate,
        };
        if (await download.RunAsync(sources: null, Timeout, cancellation)) return download.FetchedBytes;

        var reason = download.ReceivedCorruptPiece ? "a seeder sent damaged data"
            : download.Peers == 0 ? "no seeder could be reached" : "no seeder with the missing parts could be reached";
        foreach (var (server, error) in webSeeds?.Asked ?? [])
            reason += $", and {server} sent nothing" + (error is null ? "" : $" ({PlainText.Sanitise(error.Detail)})");
        if (staging.GetAllocatedBytes() == 0) staging.Delete();
        else reason += $"; the partial download is kept in {staging.Folder}";
        throw CreateStallError(torrent.Name, reason);
    }

    private TorrentEngineOptions CreateEngineOptions()
    {
        // A single download opens no port on the router, and redials a seeder sooner than a daemon does.
        string[] settings = IsLoopbackOnly
            ? [$"outgoing_interfaces={_network.Listen}", $"dht_bootstrap_nodes={string.Join(',', _network.DhtNodes)}"]
            : ["enable_upnp=0", "enable_natpmp=0", "tick_interval=100", "min_reconnect_time=2", "max_failcount=30"];
        if (_options.IsPrivate) settings = [.. settings, "enable_dht=0", "enable_lsd=0", "dht_bootstrap_nodes="];
        return TorrentEngineHost.CreateTemporaryOptions(_network) with
        {
            PrivateDht = IsLoopbackOnly && _network.DhtNodes.Count > 0 && _network.DhtNodes.All(IsLoopback),
            Blocked = AvoidsPrivatePeers ? TorrentEngineHost.ListBlocked(_network, _seeders) : [],
            Settings = [.. settings, "dht_announce_interval=30", "stop_tracker_timeout=0"],
        };
    }

    private async Task<IEnumerable<IPEndPoint>> ResolveAsync(HostAndPort seeder, CancellationToken cancellation)
    {
        try
        {
            var addresses = await new InterfaceBoundConnector(_network).ResolveAsync(seeder.Host, cancellation)
                .WaitAsync(_lookupTimeout, _clock.Time, cancellation);
            return addresses.Select(address => new IPEndPoint(address, seeder.Port));
        }
        catch (Exception e) when (e is SocketException or TimeoutException)
        {
            return [];
        }
    }

    private CommandException CreateStallError(string name, string reason)
    {
        var tried = _seeders.Count == 0 ? "No seeder's address is known"
            : $"Tried {SentenceFormatter.JoinFirst([.. _seeders.Select(seeder => $"{seeder}")], 3)}";
        return new CommandException(
            CommandExitCode.Incomplete, ErrorCode.NoSeeder,
            $"{name}: no data arrived for {Timeout.TotalSeconds:0} s: {reason}. {tried}; " +
            (_options.IsPrivate
                ? "the DHT was not searched, because the link may belong to this node's private network"
                : IsLoopbackOnly ? "only this machine was searched, because the site, link or daemon is on loopback"
                : "the DHT was searched too, which needs outgoing UDP") +
            ". Run the same command again later, wait longer with --timeout 1h, or name a seeder with --peer " +
            "HOST:PORT");
    }
}
