using Microsoft.Extensions.Logging.Abstractions;
using WeightSwarm.Core.Replication.Transfers;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Networking.Downloads;

/// <summary>
/// Owns the temporary engine of one download, and connects its torrent to seeders, members and web seeds.
/// <see cref="TorrentDownloadLoop"/> drives it. Not thread-safe.
/// </summary>
public sealed class TorrentFetch : IAsyncDisposable
{
    private const long SearchAfterMs = 3_000, UtpAfterMs = 16_000;

    // Longer than a request for uTP lasts. While it does, a seeder that once answered uTP is never dialled with TCP.
    private const long UtpIntervalMs = 50_000;

    // The engine redials a seeder itself, but pings it whenever it is named.
    private const long IdleNamingIntervalMs = 20_000;

    // A download may wait for weeks, so the gap between its searches grows to a fraction of the time it has waited.
    private const long IdleToSearchGapRatio = 60, LongWaitSearchGapMs = 300_000;

    private readonly TemporaryEngine _engine;
    private readonly FetchSources _sources;
    private readonly Clock _clock;
    private readonly OriginRegistry _origins;
    private readonly OriginRule _originRule = new();
    private readonly WebSeedProxyServer _proxy;
    private readonly WebSeedAttacher _webSeeds;
    private readonly ListedServers? _listed;
    private readonly SeederRefresher _refresher;
    private readonly HashSet<IPEndPoint> _named = [];
    private long _searchAtMs, _utpAtMs, _nameAllAtMs;
    private int _searches;

    internal TorrentFetch(TemporaryEngine engine, DaemonOptions network, FetchSources sources, Clock clock)
    {
        (_engine, _sources, _clock) = (engine, sources, clock);
        _origins = sources.Origins ?? new(network, clock, NullLogger<OriginRegistry>.Instance);
        _proxy = new WebSeedProxyServer(_origins)
        {
            Address = sources.Audience.AvoidsLocalRanges ? SecretLoopbackAddress.Value : IPAddress.Loopback,
        };
        _webSeeds = new WebSeedAttacher(_origins, _proxy, Engine);
        var files = sources.Content is { } content ? new WebSeedFiles(content)
            : sources.ThirdParty is { } torrent ? new WebSeedFiles(torrent) : null;
        if (files is not null) _listed = new(_origins, files, sources.ListWebSeeds);
        _refresher = new SeederRefresher(sources.Seeders is { } seeders ? seeders.FindAsync : null);
    }

    internal ITorrentEngine Engine => _engine.Engine;

    /// <inheritdoc cref="FetchSources.IsPrivate"/>
    internal bool IsPrivate => _sources.IsPrivate;

    /// <summary>If set, the engine is closed in the background, and this is released afterwards.</summary>
    internal IDisposable? Slot { get; set; }

    /// <summary>Starts the engine. Nothing is contacted for the torrent until a download runs.</summary>
    /// <exception cref="TorrentEngineException">The engine cannot listen.</exception>
    public static async Task<TorrentFetch> StartAsync(
        TemporaryEngineFactory engines, FetchSources sources, Clock clock, CancellationToken cancellation) =>
        new(await engines.StartAsync(sources.Audience, sources.Tuning, cancellation), engines.Network, sources, clock);

    /// <summary>Continues the reason for a stall with a clause for each listed server that was asked.</summary>
    public string DescribeSilentWebSeeds() => string.Concat((_listed?.Asked ?? []).Select(asked =>
        $", and {asked.Server} sent nothing" + (asked.Error is { } e ? $" ({PlainText.Sanitise(e.Detail)})" : "")));

    /// <summary>Closes the engine and its web seeds.</summary>
    public async ValueTask DisposeAsync()
    {
        // The download has closed its files by now. Closing the engine may wait seconds for DNS.
        var closing = CloseAsync();
        if (Slot is null) await closing;
    }

    /// <summary>Connects the torrent to the sources that are due. Call it about once a second.</summary>
    /// <param name="key">The torrent.</param>
    /// <param name="doneBytes">The download's progress; null while the engine is hashing the folder.</param>
    /// <param name="idleMs">The time since the download last advanced.</param>
    /// <param name="cancellation">Stops the call.</param>
    internal async Task ConnectAsync(string key, long? doneBytes, long idleMs, CancellationToken cancellation)
    {
        await NameSeedersAsync(key, idleMs, cancellation);
        var members = _sources.ConnectMembers is { } connect ? await connect(Engine, key, cancellation) : null;
        if (doneBytes is { } done)
        {
            var needsOrigin = _originRule.ShouldAsk(members, done, _clock.Now.MonotonicMs, _origins.Timings);
            var origin = needsOrigin && _sources is { UsesOrigin: true, Content: { } content }
                ? _origins.ListUsable(content) : [];
            await _webSeeds.UpdateAsync(key, [.. origin, .. _listed?.ListUsable(needsOrigin) ?? []], cancellation);
        }
        await SearchAsync(key, idleMs, cancellation);
    }

    /// <summary>Forgets which sources the torrent was given. Call it when the engine has removed the torrent.</summary>
    internal void OnRemoved()
    {
        _named.Clear();
        _webSeeds.Dispose();
    }

    private async Task NameSeedersAsync(string key, long idleMs, CancellationToken cancellation)
    {
        var nowMs = _clock.Now.MonotonicMs;
        if (idleMs >= SearchAfterMs) await _refresher.UpdateAsync(nowMs, cancellation);
        if (idleMs < IdleNamingIntervalMs || nowMs >= _nameAllAtMs)
        {
            _named.Clear();
            _nameAllAtMs = nowMs + IdleNamingIntervalMs;
        }
        IPEndPoint[] seeders = [.. _sources.Seeders?.Known ?? [], .. _sources.ListFoundSeeders(), .. _refresher.Found];
        foreach (var seeder in seeders)
            if (_named.Add(seeder)) await Engine.ConnectPeerAsync(key, seeder, cancellation);
    }

    private async Task SearchAsync(string key, long idleMs, CancellationToken cancellation)
    {
        if (_sources.MaxSearchIntervalMs is not { } maxIntervalMs || idleMs < SearchAfterMs) return;
        var nowMs = _clock.Now.MonotonicMs;
        // TCP is faster, but some seeders behind NAT can be reached only over UDP.
        if (idleMs >= UtpAfterMs && nowMs >= _utpAtMs)
        {
            _utpAtMs = nowMs + UtpIntervalMs;
            await Engine.PreferUtpAsync(cancellation);
        }
        if (nowMs < _searchAtMs) return;
        var maxGapMs = Math.Max(maxIntervalMs, Math.Min(idleMs / IdleToSearchGapRatio, LongWaitSearchGapMs));
        // The engine's own search may have run before any DHT node was known, and it waits minutes for the next.
        _searchAtMs = nowMs + Backoff.Compute(SearchAfterMs, _searches++, maxGapMs);
        await Engine.AnnounceAsync(key, cancellation);
    }

    private async Task CloseAsync()
    {
        using var slot = Slot;
        _webSeeds.Dispose();
        _listed?.Dispose();
        await _engine.DisposeAsync();
        await _proxy.DisposeAsync();
        if (_sources.Origins is null) _origins.Dispose();
    }
}
