using System.Diagnostics;
using WeightSwarm.Torrent.Interop;

namespace WeightSwarm.Torrent.Engine;

/// <summary>
/// Keeps a session's sockets on <see cref="TorrentEngineOptions.FindInterface"/> as the interface comes, goes and
/// changes its addresses. Thread-safe.
/// </summary>
internal sealed class InterfaceBinder : IDisposable
{
    private static readonly TimeSpan _pollInterval = TimeSpan.FromSeconds(2);

    // All uTP connections have the same source port, so a peer rejects a new one as a duplicate until the one that was
    // cut off has timed out there, which takes two minutes or more. TCP is used meanwhile.
    private static readonly TimeSpan _tcpOnlyPeriod = TimeSpan.FromMinutes(5);

    private readonly Lock _lock = new();
    private readonly NativeTorrentSession _session;
    private readonly TorrentEngineOptions _options;
    private readonly Timer _timer;
    private BoundInterface? _current;
    private long? _cutOffAt;
    private bool _isDisposed;

    private InterfaceBinder(NativeTorrentSession session, TorrentEngineOptions options, BoundInterface? initial)
    {
        (_session, _options, _current) = (session, options, initial);
        Bind(initial);
        _timer = new Timer(_ => Poll(), null, _pollInterval, _pollInterval);
    }

    /// <summary>Creates a session, and its binder if the options name an interface. Dispose the binder first.</summary>
    public static (NativeTorrentSession Session, InterfaceBinder? Binder) CreateSession(TorrentEngineOptions options)
    {
        var initial = options.FindInterface?.Invoke();
        var session = NativeTorrentSession.Create(
            LibtorrentSettingsBuilder.FromOptions(options, initial), options.SavedState.Span,
            plainPeers: !options.UsesInternet);
        return (session, options.FindInterface is null ? null : new InterfaceBinder(session, options, initial));
    }

    /// <summary>Rebinds the session if the interface has changed.</summary>
    public void Update()
    {
        lock (_lock)
        {
            if (_isDisposed) return;
            var found = _options.FindInterface!();
            if (_cutOffAt is { } since && Stopwatch.GetElapsedTime(since) > _tcpOnlyPeriod) SetCutOff(null);
            if (found == _current) return;
            if (_current is not null) SetCutOff(Stopwatch.GetTimestamp());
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

    private void SetCutOff(long? timestamp)
    {
        _session.Apply(LibtorrentSettingsBuilder.FormatOutgoingUtp(_options.UsesInternet && timestamp is null));
        _cutOffAt = timestamp;
    }

    private void Bind(BoundInterface? bound) => _session.Bind(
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
