using WeightSwarm.Torrent.Interop;

namespace WeightSwarm.Torrent.Engine;

/// <summary>
/// Keeps a session's sockets bound to one network interface as it comes, goes and changes its addresses. Polls
/// <see cref="TorrentEngineOptions.FindInterface"/> for the interface's state. Thread-safe.
/// </summary>
internal sealed class NetworkInterfaceBinder : IDisposable
{
    private static readonly TimeSpan _pollInterval = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly NativeTorrentSession _session;
    private readonly TorrentEngineOptions _options;
    private readonly OutgoingUtpToggle _utp;
    private readonly Timer _timer;
    private BoundNetworkInterface? _current;
    private bool _isDisposed;

    private NetworkInterfaceBinder(
        NativeTorrentSession session, OutgoingUtpToggle utp, TorrentEngineOptions options,
        BoundNetworkInterface? initial)
    {
        (_session, _utp, _options, _current) = (session, utp, options, initial);
        Bind(initial);
        _timer = new Timer(_ => Poll(), null, _pollInterval, _pollInterval);
    }

    /// <summary>Creates a session, and its binder if the options name an interface. Dispose the binder first.</summary>
    public static (NativeTorrentSession Session, OutgoingUtpToggle Utp, NetworkInterfaceBinder? Binder) CreateSession(
        TorrentEngineOptions options)
    {
        var initial = options.FindInterface?.Invoke();
        var session = NativeTorrentSession.Create(
            LibtorrentSettingsBuilder.FromOptions(options, initial), options.SavedState,
            plainPeers: !options.UsesInternet || !options.UsesDht);
        if (options.Blocked.Count > 0) session.Block(options.Blocked);
        // These periods follow libtorrent's own timeouts, which run in real time.
        var utp = new OutgoingUtpToggle(session.Apply, options, callback => new Timer(callback));
        var binder = options.FindInterface is null ? null : new NetworkInterfaceBinder(session, utp, options, initial);
        return (session, utp, binder);
    }

    /// <summary>Rebinds the session if the interface has changed.</summary>
    public void Update()
    {
        lock (_lock)
        {
            if (_isDisposed) return;
            var found = _options.FindInterface!();
            if (found == _current) return;
            if (_current is not null) _utp.OnCutOff();
            // Close the sockets first: libtorrent would keep those of a deleted interface whose address is back.
            _session.Apply(LibtorrentSettingsBuilder.FormatBinding(_options, null));
            if (found is not null) _session.Apply(LibtorrentSettingsBuilder.FormatBinding(_options, found));
            Bind(found);
            _current = found;
        }
    }

    public void Dispose()
    {
        lock (_lock) _isDisposed = true;
        _timer.Dispose();
    }

    private void Bind(BoundNetworkInterface? bound) => _session.Bind(
        bound is null ? "" : bound.IsLoopback ? $"{bound.Addresses[0]}" : bound.Name, _options.Listen.Address);

    private void Poll()
    {
        try
        {
            Update();
        }
        catch (TorrentEngineException)
        {
            // The session stays bound to the previous interface, and the next poll retries.
        }
    }
}
