using System.Net;
using WeightSwarm.Torrent.Interop;

namespace WeightSwarm.Torrent.Engine;

/// <summary>
/// A torrent that was added to the engine. If it has a <see cref="OnDiskMetainfo"/>, it moves between loaded (in
/// libtorrent), unloading and idle; otherwise it is always loaded. Its settings are kept here and reapplied on each
/// load, so that no call has to wait for an unload, which may hang on a disk. Thread-safe.
/// </summary>
internal sealed class RegisteredTorrent
{
    private const byte NormalPriority = 4;

    // The network thread must not wait long, because the holder of the lock may be waiting for that thread.
    private static readonly TimeSpan _networkThreadWait = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    private readonly TorrentTable _table;
    private readonly TorrentSpec _spec;
    private readonly RunLengthPieceMap _folders;
    private readonly List<string> _webSeeds = [];
    private readonly List<IPEndPoint> _pendingPeers = [];
    private RunLengthPieceMap _priorities;
    // The verified pieces while the torrent is not loaded.
    private volatile RunLengthPieceMap _have;
    private volatile LoadedTorrent? _loaded;
    private LoadedTorrent? _unloading;
    private Task _unloaded = Task.CompletedTask;
    private (long Downloaded, long Uploaded) _earlier;
    private int _flushes;
    private bool _isStarted, _isRemoved;

    public RegisteredTorrent(TorrentTable table, TorrentSpec spec, string key, int pieces)
    {
        (_table, Key, Pieces) = (table, key, pieces);
        _spec = spec with
        {
            Metainfo = default,
            PiecePriorities = default,
            PieceFolders = default,
            VerifiedPieces = [],
        };
        _folders = RunLengthPieceMap.Encode(spec.PieceFolders.Span);
        _priorities = RunLengthPieceMap.Encode(spec.PiecePriorities.IsEmpty
            ? Enumerable.Repeat(NormalPriority, pieces).ToArray() : spec.PiecePriorities.Span);
        _have = RunLengthPieceMap.Encode(spec.VerifiedPieces as bool[] ?? [.. spec.VerifiedPieces]);
        Bytes = Stored is null ? 0 : TorrentMemoryEstimate.ForTorrent(Stored, pieces);
    }

    public string Key { get; }
    public int Pieces { get; }
    public OnDiskMetainfo? Stored => _spec.Stored;
    public bool IsPrivate => _spec.Private;

    /// <summary>
    /// The estimated memory use when loaded; 0 if the torrent is always loaded and so exempt from limits.
    /// </summary>
    public long Bytes { get; }

    /// <summary>The torrent in libtorrent; null while it is unloading or idle.</summary>
    public LoadedTorrent? Loaded => _loaded;

    /// <summary>Whether any piece is wanted and missing.</summary>
    public bool IsFetching
    {
        get
        {
            lock (_lock) return HasMissingPieces();
        }
    }

    /// <summary>
    /// Loads a newly added torrent into libtorrent and checks its files. Leaves it unloaded instead if
    /// <paramref name="spec"/> allows that and there is nothing to download.
    /// </summary>
    /// <returns>Whether it was loaded.</returns>
    /// <exception cref="TorrentEngineException">The .torrent is unreadable or libtorrent rejects it.</exception>
    public bool Start(TorrentSpec spec)
    {
        lock (_lock)
        {
            _isStarted = true;
            if (spec is { Stored: not null, StartsIdle: true, VerifiedPieces.Count: > 0 } && !HasMissingPieces())
                return false;
            try
            {
                Load(spec.ReadMetainfo(), checksFiles: true, requester: null);
                return true;
            }
            catch (IOException error)
            {
                throw new TorrentEngineException($"Cannot read torrent {Key}: {error.Message}", error);
            }
        }
    }

    /// <summary>Loads the torrent into libtorrent if it is unloaded. Returns whether it is loaded afterwards.</summary>
    public bool TryLoad(IPAddress? requester = null)
    {
        lock (_lock) return EnsureLoaded(requester) is not null;
    }

    /// <summary>Whether the torrent is not loaded and has something to serve. Never blocks.</summary>
    public bool IsWorthLoading => _loaded is null && _have.CountSet() > 0;

    /// <summary>
    /// Loads the torrent into libtorrent because an incoming peer asked for it in its handshake. Runs on libtorrent's
    /// network thread.
    /// </summary>
    public void LoadForHandshake(IPAddress requester, byte[] metainfo)
    {
        if (!_lock.TryEnter(_networkThreadWait)) return;
        try
        {
            EnsureLoaded(requester, metainfo);
        }
        finally
        {
            _lock.Exit();
        }
    }

    /// <summary>Starts removing the torrent from libtorrent to free memory; returns false if it is in use.</summary>
    public bool TryUnload(TorrentStatus status)
    {
        lock (_lock)
        {
            if (_loaded is not { } torrent || _flushes > 0 || HasMissingPieces()
                || torrent.TryFreeze() is not { } have) return false;
            (_have, _loaded, _unloading) = (have, null, torrent);
            _unloaded = Task.Run(() => UnloadAsync(torrent, status));
            return true;
        }
    }

    /// <summary>Removes the torrent permanently. The task completes when its files are closed.</summary>
    public Task RemoveAsync()
    {
        lock (_lock)
        {
            _isRemoved = true;
            var torrent = _loaded ?? _unloading;
            _loaded = null;
            return torrent?.RemoveAsync() ?? Task.CompletedTask;
        }
    }

    public void SetPriorities(ReadOnlySpan<byte> priorities)
    {
        lock (_lock)
        {
            _priorities = RunLengthPieceMap.Encode(priorities);
            if (HasMissingPieces()) _loaded?.Usage.OnFetching();
            if (_loaded is { } torrent) torrent.Native.SetPriorities(priorities.ToArray());
            else if (HasMissingPieces() && EnsureLoaded(requester: null) is null) _table.RetryLater(this);
        }
    }

    public byte[] GetPriorities() => Use(torrent => torrent.Native.GetPriorities(Pieces), () => _priorities.ToBytes());

    /// <summary>
    /// Connects the torrent to a peer. If the torrent is being unloaded from libtorrent, connects once it is loaded
    /// again. Does nothing if it is already unloaded.
    /// </summary>
    public void Connect(IPEndPoint peer)
    {
        lock (_lock)
        {
            if (!HasMissingPieces()) _loaded?.Usage.Touch();
            if (_loaded is { } torrent) torrent.Native.Connect(peer);
            else if (_unloading is not null && !_pendingPeers.Contains(peer)) _pendingPeers.Add(peer);
        }
    }

    public void AddWebSeed(string url)
    {
        lock (_lock)
        {
            if (!_webSeeds.Contains(url)) _webSeeds.Add(url);
            _loaded?.Native.AddWebSeed(url);
        }
    }

    public void RemoveWebSeed(string url)
    {
        lock (_lock)
        {
            _webSeeds.Remove(url);
            _loaded?.Native.RemoveWebSeed(url);
        }
    }

    public TorrentStatus GetStatus()
    {
        var status = Use(torrent => torrent.GetStatus(), GetIdleStatus);
        lock (_lock)
            return status with
            {
                TotalDownloadedBytes = status.TotalDownloadedBytes + _earlier.Downloaded,
                TotalUploadedBytes = status.TotalUploadedBytes + _earlier.Uploaded,
            };
    }

    public bool[] GetPieces() => Use(torrent => torrent.Native.GetHave(Pieces), () => _have.ToFlags());

    public NativePeer[] GetPeers() => Use(torrent => torrent.Native.GetPeers(), () => []);

    public async Task FlushAsync(CancellationToken cancellation)
    {
        Interlocked.Increment(ref _flushes);
        try
        {
            // An unload flushes, or puts the torrent back if that fails.
            Task unloaded;
            lock (_lock) unloaded = _unloaded;
            await unloaded.WaitAsync(cancellation).ConfigureAwait(false);
            LoadedTorrent? torrent;
            lock (_lock)
                torrent = _isRemoved ? throw new TorrentEngineException($"Torrent {Key} was removed.") : _loaded;
            if (torrent is not null) await torrent.FlushAsync(cancellation).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _flushes);
        }
    }

    /// <summary>Announces the torrent in the DHT if it is loaded.</summary>
    public void Announce()
    {
        lock (_lock) _loaded?.Native.Announce();
    }

    private bool HasMissingPieces() => !_spec.ReadOnly && (_loaded is { } torrent
        ? torrent.HasMissingPieces(_priorities) : _priorities.HasSetPieceMissingFrom(_have));

    // The lock is held, so that an unload cannot remove the torrent from libtorrent during the call.
    private T Use<T>(Func<LoadedTorrent, T> loaded, Func<T> idle)
    {
        lock (_lock) return _loaded is { } torrent ? loaded(torrent) : idle();
    }

    private TorrentStatus GetIdleStatus()
    {
        var wanted = _priorities.CountSet() * (Stored?.PieceLength ?? 0);
        var state = _have.CountSet() == Pieces ? TorrentState.Seeding
            : HasMissingPieces() ? TorrentState.Checking : TorrentState.Finished;
        return new TorrentStatus(Key, state, "", 0, 0, wanted, state == TorrentState.Checking ? 0 : wanted, 0, 0);
    }

    private LoadedTorrent? EnsureLoaded(IPAddress? requester, byte[]? metainfo = null)
    {
        if (_loaded is not null || _unloading is not null || _isRemoved || !_isStarted || Stored is null)
            return _loaded;
        try
        {
            Load(metainfo ?? Stored.Read(), checksFiles: false, requester);
        }
        catch (Exception error) when (error is IOException or TorrentEngineException or ObjectDisposedException)
        {
            // The caller learns of an unreadable .torrent through its own Read function.
        }
        return _loaded;
    }

    private void Load(ReadOnlyMemory<byte> metainfo, bool checksFiles, IPAddress? requester)
    {
        var torrent = _table.Create(this, _spec);
        if (Stored is not null) torrent.MarkVerified(_have, checksFiles);
        if (HasMissingPieces()) torrent.Usage.OnFetching();
        (torrent.Usage.Requester, torrent.Usage.EarlierBytes) = (requester, _earlier.Downloaded + _earlier.Uploaded);
        try
        {
            var spec = _spec with
            {
                Metainfo = metainfo,
                PiecePriorities = _priorities.ToBytes(),
                PieceFolders = _folders.ToBytes(),
            };
            torrent.Native.Add(spec, _have.ToBytes(), checksFiles);
        }
        catch (TorrentEngineException)
        {
            _table.Forget(torrent);
            throw;
        }
        _loaded = torrent;
        foreach (var url in _webSeeds) torrent.Native.AddWebSeed(url);
        foreach (var peer in _pendingPeers) torrent.Native.Connect(peer);
        _pendingPeers.Clear();
    }

    private async Task UnloadAsync(LoadedTorrent torrent, TorrentStatus status)
    {
        try
        {
            // Otherwise a write could fail unnoticed, and its piece would count as present.
            if (torrent.Usage.HasFetched) await torrent.FlushAsync(CancellationToken.None).ConfigureAwait(false);
            await torrent.RemoveAsync().ConfigureAwait(false);
        }
        catch (Exception error) when (error is TorrentEngineException or ObjectDisposedException)
        {
            // The caller has been told of the file error, and must find the torrent stopped.
            lock (_lock) (_loaded, _unloading) = (_isRemoved ? null : torrent, null);
            return;
        }
        lock (_lock)
        {
            _unloading = null;
            _earlier = (status.TotalDownloadedBytes, status.TotalUploadedBytes);
            var isNeeded = _pendingPeers.Count > 0 || HasMissingPieces();
            if (isNeeded && EnsureLoaded(requester: null) is null) _table.RetryLater(this);
        }
    }
}
