using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Downloads;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Runtime;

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
    public string Listen { get; init; } = "::";

    /// <summary>Whether to contact only the named seeders, without the DHT, trackers or local discovery.</summary>
    public bool IsPrivate { get; init; }

    /// <summary>Returns the addresses to use, as a daemon's options.</summary>
    /// <exception cref="CommandException">An address is invalid.</exception>
    public DaemonOptions ToNetwork()
    {
        if (Peers.Concat(DhtNodes).FirstOrDefault(text => HostAndPort.Parse(text) is null) is { } invalid)
            throw new CommandException(
                ErrorCode.BadAddress, $"'{invalid}' is not an address: write HOST:PORT, such as seed.example.org:6891");
        return new DaemonOptions
        {
            StateFolder = "",
            Listen = IPAddress.TryParse(Listen, out var address) ? address : IPAddress.Any,
            ListenInterface = address is null ? Listen : "",
            OnlyIPv4 = IPAddress.Any.Equals(address),
            DhtNodes = DhtNodes,
        };
    }

    /// <summary>Explains that a command kept to one interface or address, and how to lift that.</summary>
    public static string DescribeBinding(DaemonOptions network) =>
        $"network.listen restricts this command to {network.ListenText}; to use any interface, bypassing a VPN, run " +
        "it with WEIGHTSWARM_LISTEN=::";
}

/// <summary>Downloads a restore's pieces from seeders, with a temporary engine and no membership or state.</summary>
public sealed class StandaloneDownloader
{
    private const long WarnAfterMs = 8_000, AnnounceIntervalMs = 5_000;

    private static readonly TimeSpan _internetTimeout = TimeSpan.FromSeconds(60),
        _loopbackTimeout = TimeSpan.FromSeconds(15);

    private readonly StandaloneOptions _options;
    private readonly Action<RestoreProgress> _report;
    private readonly Clock _clock;
    private readonly DaemonOptions _network;
    private readonly TemporaryEngineFactory _engines;

    /// <param name="options">The user's settings.</param>
    /// <param name="isLocal">Whether the site or link is on loopback. Unless the settings name another machine, nothing
    /// else is then contacted.</param>
    /// <param name="report">Receives the progress. The phase is "waiting" while no seeder sends data.</param>
    /// <exception cref="CommandException">An address in the settings is invalid.</exception>
    public StandaloneDownloader(StandaloneOptions options, bool isLocal, Action<RestoreProgress> report)
    {
        (_options, _report, _clock) = (options, report, new Clock(options.Time));
        if (isLocal && options.Peers.Concat(options.DhtNodes).All(SeederList.IsLoopback))
            options = options with { Listen = $"{IPAddress.Loopback}" };
        _network = options.ToNetwork();
        _engines = TemporaryEngineFactory.CreateStandalone(_network);
        Seeders = new SeederList(_network, options.Time);
    }

    /// <summary>The seeders to dial, which the caller adds.</summary>
    public SeederList Seeders { get; }

    /// <summary>The sites whose gateways and origins are used besides the seeders.</summary>
    public IReadOnlyList<PublishedSite> Sites { get; init; } = [];

    /// <summary>Whether only this machine is contacted.</summary>
    public bool IsLoopbackOnly => _network.IsLoopbackOnly;

    private TimeSpan Timeout =>
        _options.Timeout
        ?? (IsLoopbackOnly && !_network.Test.HasLongStallTimeouts ? _loopbackTimeout : _internetTimeout);

    private EngineAudience Audience => _options.IsPrivate ? EngineAudience.NamedSeeders : EngineAudience.Anyone;

    /// <summary>Gets a magnet link's .torrent from seeders.</summary>
    /// <exception cref="CommandException">No seeder sent it in time.</exception>
    public async Task<byte[]> FetchMetadataAsync(MagnetLink link, CancellationToken cancellation)
    {
        _report(new RestoreProgress(RestorePhase.Locating, 0, 0, 0, 0, ""));
        await using var warning = _clock.Time.CreateTimer(
            _ => _report(new RestoreProgress(RestorePhase.Waiting, 0, 0, 0, 0, "")), null,
            TimeSpan.FromMilliseconds(WarnAfterMs), System.Threading.Timeout.InfiniteTimeSpan);
        return await _engines.FetchMetadataAsync(Audience, link.ToString(), Seeders, Timeout, cancellation)
            ?? throw CreateStallError(link.Hashes[0], "no seeder could be reached");
    }

    /// <summary>Downloads the wanted pieces into the staging folder, and returns the bytes received.</summary>
    /// <exception cref="CommandException">No data arrives, or the disk is full or faulty.</exception>
    public async Task<long> FetchAsync(
        RestoreTorrent torrent, RestoreStagingFolder staging, CancellationToken cancellation)
    {
        var (content, connector) = (torrent.Selection?.Content, new InterfaceBoundConnector(_network));
        var listed = content is null ? [] : Sites.SelectMany(site => site.ListWebSeeds(content, connector)).ToList();
        var sources = new FetchSources(Audience)
        {
            Tuning = new EngineTuning { MayLackPieceLayers = content is null },
            Seeders = Seeders,
            MaxSearchIntervalMs = AnnounceIntervalMs,
            Content = content,
            ListWebSeeds = () => listed,
        };
        await using var fetch = await TorrentFetch.StartAsync(_engines, sources, _clock, cancellation);
        var download = new RestoreDownloader(fetch, torrent, staging, _clock, _report) { WarnAfterMs = WarnAfterMs };
        if (await download.DownloadAsync(Timeout, cancellation)) return download.FetchedBytes;

        var reason = download.ReceivedCorruptPiece ? "a seeder sent damaged data"
            : download.Peers == 0 ? "no seeder could be reached" : "no seeder with the missing parts could be reached";
        reason += fetch.DescribeSilentWebSeeds();
        if (staging.GetAllocatedBytes() == 0) staging.Delete();
        else reason += $"; the partial download is kept in {staging.Folder}";
        throw CreateStallError(torrent.Name, reason);
    }

    private CommandException CreateStallError(string name, string reason)
    {
        var tried = Seeders.Known.Count == 0 ? "No seeder's address is known"
            : $"Tried {SentenceFormatter.JoinFirst([.. Seeders.Known.Select(seeder => $"{seeder}")], 3)}";
        return new CommandException(
            ErrorCode.NoSeeder,
            $"{name}: no data arrived for {Timeout.TotalSeconds:0} s: {reason}. {tried}; " +
            (_options.IsPrivate
                ? "the DHT was not searched, because the link may belong to this node's private network"
                : IsLoopbackOnly ? "only this machine was searched, because the site, link or daemon is on loopback"
                : "the DHT was searched too, which needs outgoing UDP") +
            ". Run the same command again later, wait longer with --timeout 1h, or name a seeder with --peer " +
            "HOST:PORT" + (_network.IsBound ? $". The setting {StandaloneOptions.DescribeBinding(_network)}" : ""));
    }
}
