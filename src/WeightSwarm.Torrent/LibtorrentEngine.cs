using System.Net;
using System.Runtime.InteropServices;
using System.Threading.Channels;
using WeightSwarm.Torrent.Engine;
using WeightSwarm.Torrent.Interop;

namespace WeightSwarm.Torrent;

/// <summary>The BitTorrent engine built on libtorrent-rasterbar 2.0 (v1, v2, hybrid; BEP 3 and BEP 52).</summary>
/// <remarks>
/// <see cref="PieceVerified"/> means that the hash matches, not that the bytes are in the file: blocks may still be
/// queued for the disk threads. After <see cref="FlushAsync"/>, every previously verified block is in its file and
/// visible to any reader, and none of the torrent's files is open; nothing is fsynced. All I/O uses plain system calls,
/// so a truncated file or a full volume causes an error, not a signal.
/// </remarks>
public sealed class LibtorrentEngine : ITorrentEngine
{
    private static readonly TimeSpan _listenTimeout = TimeSpan.FromSeconds(10);

    private readonly NativeTorrentSession _session;
    private readonly OutgoingUtpToggle _utp;
    private readonly NetworkInterfaceBinder? _binder;
    private readonly int? _externalPort;
    private readonly bool _skipsDht;
    private readonly TorrentTable _torrents;
    private readonly TorrentLoadScheduler _scheduler;
    private readonly SessionAlertHandler _alerts;
    private readonly DhtAndPortMappingClient _network;
    private readonly Channel<TorrentEvent> _events = Channel.CreateUnbounded<TorrentEvent>();
    private readonly LibtorrentAlertReader _reader;
    private int _disposed;

    private LibtorrentEngine(TorrentEngineOptions options)
    {
        (_session, _utp, _binder) = NetworkInterfaceBinder.CreateSession(options);
        _alerts = new SessionAlertHandler(options.OnUploading);
        (_externalPort, _skipsDht) = (options.ExternalPort, options.LeavesAnnouncingToCaller);
        _torrents = new TorrentTable(_session, options.Memory);
        _scheduler = new TorrentLoadScheduler(_session, _torrents, options.Memory);
        _network = new DhtAndPortMappingClient(_session, _alerts, options);
        _reader = new LibtorrentAlertReader(_session, _torrents, _alerts, _events);
        _reader.Start();
    }

    /// <summary>The version of the loaded libtorrent, such as 2.0.11.0.</summary>
    public static string Version => Marshal.PtrToStringUTF8(NativeMethods.ws_libtorrent_version())!;

    /// <summary>
    /// Whether the loaded libtorrent is the pinned one with our patches. Only <c>dotnet build</c> uses the system's.
    /// </summary>
    public static bool IsPatched => NativeTorrentSession.IsLibtorrentPatched();

    /// <inheritdoc />
    public int ListenPort { get; private set; }

    /// <summary>Starts an engine and waits until it is listening.</summary>
    /// <exception cref="TorrentEngineException">The address is in use or not local, or the native library cannot be
    /// loaded.</exception>
    public static async Task<LibtorrentEngine> CreateAsync(TorrentEngineOptions options)
    {
        if (options is { UsesInternet: true, FindInterface: null } && IPAddress.IsLoopback(options.Listen.Address))
            throw new TorrentEngineException(
                $"A torrent engine on the loopback address {options.Listen} must not use the internet; listen on " +
                "another address, or disable internet access.");
        // A bound engine also listens on several addresses.
        var scope = options.FindInterface is null ? options.Listen : new IPEndPoint(IPAddress.Any, options.Listen.Port);
        var port = ListenEndpointResolver.ResolveWildcardPort(scope).Port;
        options = options with { Listen = new IPEndPoint(options.Listen.Address, port) };
        var engine = await Task.Run(() => new LibtorrentEngine(options)).ConfigureAwait(false);
        try
        {
            engine.ListenPort = await engine._alerts.WaitUntilListeningAsync().WaitAsync(_listenTimeout)
                .ConfigureAwait(false);
            return engine;
        }
        catch (Exception error) when (error is TorrentEngineException or TimeoutException)
        {
            await engine.DisposeAsync().ConfigureAwait(false);
            var place = options.FindInterface is null ? $"{options.Listen}" : $"port {options.Listen.Port}";
            throw new TorrentEngineException(
                $"Cannot listen on {place} for torrents: {error.Message}. Choose another address or port (0 " +
                "picks a free port), or stop the program that uses it.", error);
        }
    }

    /// <inheritdoc cref="CreateAsync" />
    public static LibtorrentEngine Create(TorrentEngineOptions options) =>
        CreateAsync(options).GetAwaiter().GetResult();

    /// <inheritdoc />
    public IAsyncEnumerable<TorrentEvent> ReadEventsAsync(CancellationToken cancellation) =>
        _events.Reader.ReadAllAsync(cancellation);

    /// <inheritdoc />
    public Task<string> AddAsync(TorrentSpec spec, CancellationToken cancellation) =>
        RunAsync(() =>
        {
            var (key, isIdle) = _torrents.Add(spec with { SkipsDht = _skipsDht });
            if (isIdle) _events.Writer.TryWrite(new TorrentChecked(key) { AdditionId = spec.AdditionId });
            return key;
        }, cancellation);

    /// <inheritdoc />
    public async Task RemoveAsync(string key, CancellationToken cancellation)
    {
        ThrowIfDisposed();
        if (_torrents.RemoveByKey(key) is not { } torrent)
            return;
        var removal = torrent.RemoveAsync();
        _torrents.Encryption.OnRemoved(torrent.IsPrivate);
        await removal.WaitAsync(cancellation).ConfigureAwait(false);
    }

    /// <inheritdoc />
    public Task ExpectPeerAsync(string key, IPAddress peer, CancellationToken cancellation) => RunAsync(() =>
    {
        if (_torrents.FindByKey(key) is { } torrent && _scheduler.Loader.TryLoad(torrent, peer))
            torrent.Loaded?.Usage.Touch();
    }, cancellation);

    /// <summary>Adds a magnet link only to get its metadata. The engine must hold no other torrent.</summary>
    internal NativeTorrent AddMagnet(string magnet, bool isPrivate)
    {
        _torrents.Encryption.OnAdding(isPrivate);
        return _session.AddMagnet(tag: 1, magnet);
    }

    internal int CountLoaded() => _torrents.Loaded.Count();

    /// <inheritdoc />
    public Task SetPiecePrioritiesAsync(string key, ReadOnlyMemory<byte> priorities, CancellationToken cancellation) =>
        RunAsync(() =>
        {
            var torrent = _torrents.GetRequired(key);
            TorrentTable.CheckPriorities(key, torrent.Pieces, priorities.Span);
            torrent.SetPriorities(priorities.Span);
        }, cancellation);

    /// <summary>Returns the current piece priorities; null if the torrent is unknown.</summary>
    internal Task<byte[]?> GetPiecePrioritiesAsync(string key, CancellationToken cancellation) =>
        QueryTorrentAsync(key, static torrent => torrent.GetPriorities(), cancellation);

    /// <inheritdoc />
    public Task ConnectPeerAsync(string key, IPEndPoint peer, CancellationToken cancellation) =>
        RunAsync(() =>
        {
            var torrent = _torrents.GetRequired(key);
            _scheduler.Loader.TryLoad(torrent, peer.Address);
            torrent.Connect(peer);
        }, cancellation);

    /// <inheritdoc />
    public Task PreferUtpAsync(CancellationToken cancellation) => RunAsync(_utp.Request, cancellation);

    /// <inheritdoc />
    public Task<IReadOnlyList<TorrentPeer>?> GetPeersAsync(string key, CancellationToken cancellation) =>
        QueryTorrentAsync<IReadOnlyList<TorrentPeer>>(key, torrent => Array.ConvertAll(
            torrent.GetPeers(), static peer => new TorrentPeer(
                peer.Endpoint.ToEndPoint(), peer.GetClientName(), peer.Pieces, peer.Downloaded, peer.Utp != 0)),
            cancellation);

    /// <inheritdoc />
    public Task AddWebSeedAsync(string key, Uri url, CancellationToken cancellation) =>
        RunAsync(() => _torrents.GetRequired(key).AddWebSeed(url.AbsoluteUri), cancellation);

    /// <inheritdoc />
    public Task RemoveWebSeedAsync(string key, Uri url, CancellationToken cancellation) =>
        RunAsync(() => _torrents.FindByKey(key)?.RemoveWebSeed(url.AbsoluteUri), cancellation);

    /// <inheritdoc />
    public Task<TorrentStatus?> GetStatusAsync(string key, CancellationToken cancellation) =>
        QueryTorrentAsync(key, static torrent => torrent.GetStatus(), cancellation);

    /// <inheritdoc />
    public Task<bool[]?> GetPiecesAsync(string key, CancellationToken cancellation) =>
        QueryTorrentAsync(key, static torrent => torrent.GetPieces(), cancellation);

    /// <inheritdoc />
    public async Task FlushAsync(string key, CancellationToken cancellation)
    {
        ThrowIfDisposed();
        await _torrents.GetRequired(key).FlushAsync(cancellation).ConfigureAwait(false);
    }

    /// <inheritdoc />
    public IReadOnlyList<ulong> GetStalledVolumes(TimeSpan duration) =>
        _session.GetStalledVolumes((int)duration.TotalMilliseconds);

    /// <inheritdoc />
    public Task ListenAgainAsync(CancellationToken cancellation) => RunAsync(() =>
    {
        _binder?.Update();
        _network.ListenAgain(ListenPort);
    }, cancellation);

    /// <inheritdoc />
    public Task SetLimitsAsync(
        int uploadBytesPerSecond, int downloadBytesPerSecond, CancellationToken cancellation) =>
        RunAsync(
            () => _session.Apply(LibtorrentSettingsBuilder.FormatLimits(uploadBytesPerSecond, downloadBytesPerSecond)),
            cancellation);

    /// <inheritdoc />
    public Task SetMembersAsync(IReadOnlyCollection<AddressRange> members, CancellationToken cancellation) =>
        RunAsync(() => _session.SetMembers(members), cancellation);

    /// <inheritdoc />
    public Task LimitOutsidersAsync(int? bytesPerSecond, CancellationToken cancellation) =>
        RunAsync(() => _session.LimitOutsiders(bytesPerSecond), cancellation);

    /// <inheritdoc />
    public UploadedPayload GetUploaded() => _session.GetUploaded();

    /// <inheritdoc />
    public Task SetPausedAsync(bool isPaused, CancellationToken cancellation) =>
        RunAsync(isPaused ? _session.Pause : _session.Resume, cancellation);

    /// <inheritdoc />
    public async Task<IReadOnlyDictionary<string, long>> GetCountersAsync(CancellationToken cancellation)
    {
        ThrowIfDisposed();
        var reply = _alerts.Counters.Enqueue();
        await RunAsync(_session.PostCounters, CancellationToken.None).ConfigureAwait(false);
        return await reply.WaitAsync(cancellation).ConfigureAwait(false);
    }

    /// <inheritdoc />
    public IPAddress? PublicAddress => _alerts.Address.Current;

    /// <inheritdoc />
    public Task ProbeAddressAsync(CancellationToken cancellation) => RunAsync(_session.DhtProbeAddress, cancellation);

    /// <summary>Saves the DHT nodes and id for the next run's <see cref="TorrentEngineOptions.SavedState"/>.</summary>
    public Task<byte[]> SaveStateAsync(CancellationToken cancellation) => RunAsync(_session.SaveState, cancellation);

    /// <inheritdoc />
    public Task AddDhtNodeAsync(IPEndPoint node, CancellationToken cancellation) =>
        RunAsync(() => _session.DhtAddNode(node), cancellation);

    /// <inheritdoc />
    public Task AnnounceAsync(string key, CancellationToken cancellation) =>
        RunAsync(() => _torrents.FindByKey(key)?.Announce(), cancellation);

    /// <inheritdoc />
    public Task OfferPeersAsync(string key, IReadOnlyList<IPEndPoint> peers, CancellationToken cancellation) =>
        RunAsync(() =>
        {
            if (_torrents.FindByKey(key) is { } torrent) _scheduler.FoundPeers.OnPeersFound(torrent, peers);
        }, cancellation);

    /// <inheritdoc />
    public Task<IPEndPoint[]> ListDhtNodesAsync(CancellationToken cancellation) =>
        RunAsync(_session.ListDhtNodes, cancellation);

    /// <inheritdoc />
    public Task<byte[]?> QueryDhtAsync(
        IPEndPoint node, ReadOnlyMemory<byte> query, IPAddress? from, CancellationToken cancellation)
    {
        ThrowIfDisposed();
        return _alerts.Queries.QueryAsync(id => _session.DhtQuery(id, node, query, from), cancellation);
    }

    /// <inheritdoc />
    public Task LimitDhtUploadAsync(long bytesPerSecond, CancellationToken cancellation) =>
        RunAsync(() => _session.Apply(LibtorrentSettingsBuilder.FormatDhtUpload(bytesPerSecond)), cancellation);

    /// <inheritdoc />
    public Task BootstrapDhtAsync(CancellationToken cancellation) => RunAsync(_network.BootstrapDht, cancellation);

    /// <inheritdoc />
    public Task DhtAnnounceAsync(ReadOnlyMemory<byte> key, int port, CancellationToken cancellation)
    {
        DhtAndPortMappingClient.CheckDhtKey(key);
        return RunAsync(() => _session.DhtAnnounce(key.Span, port), cancellation);
    }

    /// <inheritdoc />
    public async Task<IReadOnlyList<IPEndPoint>> DhtLookupAsync(
        ReadOnlyMemory<byte> key, TimeSpan wait, CancellationToken cancellation)
    {
        DhtAndPortMappingClient.CheckDhtKey(key);
        ThrowIfDisposed();
        return await _network.LookupAsync(key, wait, cancellation).ConfigureAwait(false);
    }

    /// <inheritdoc />
    public Task MapPortAsync(int localPort, CancellationToken cancellation) =>
        RunAsync(() => _network.MapPort(localPort, ListenPort), cancellation);

    /// <inheritdoc />
    public int? GetExternalPort(int localPort) =>
        localPort == ListenPort ? _externalPort ?? _alerts.Ports.GetExternalPort(isOther: false)
        : localPort == _alerts.Ports.OtherPort ? _alerts.Ports.GetExternalPort(isOther: true) : null;

    /// <inheritdoc/>
    public IPAddress? RouterAddress => _alerts.Ports.RouterAddress;

    /// <inheritdoc />
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
            return;
        await Task.Run(() =>
        {
            _binder?.Dispose();
            _utp.Dispose();
            _scheduler.Dispose();
            _session.Pause();
            _reader.Stop();
            _session.Dispose();
        }).ConfigureAwait(false);
        var disposed = new ObjectDisposedException(nameof(LibtorrentEngine));
        _alerts.Fail(disposed);
        foreach (var torrent in _torrents.Loaded)
        {
            torrent.Fail(disposed);
            torrent.Removed.TrySetResult();
        }
    }

    // Returns null if the torrent is unknown or is removed during the call.
    private Task<T?> QueryTorrentAsync<T>(string key, Func<RegisteredTorrent, T> query, CancellationToken cancellation)
        where T : class => RunAsync(() =>
    {
        if (_torrents.FindByKey(key) is not { } torrent)
            return null;
        var result = query(torrent);
        return _torrents.FindByKey(key) == torrent ? result : null;
    }, cancellation);

    private Task RunAsync(Action action, CancellationToken cancellation)
    {
        ThrowIfDisposed();
        return Task.Run(action, cancellation);
    }

    private Task<T> RunAsync<T>(Func<T> action, CancellationToken cancellation)
    {
        ThrowIfDisposed();
        return Task.Run(action, cancellation);
    }

    private void ThrowIfDisposed() => ObjectDisposedException.ThrowIf(Volatile.Read(ref _disposed) != 0, this);
}
