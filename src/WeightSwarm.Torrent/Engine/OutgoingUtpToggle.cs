namespace WeightSwarm.Torrent.Engine;

/// <summary>
/// Enables or disables uTP for a session's outgoing connections. While it is enabled, libtorrent tries uTP first with
/// every peer; there is no per-peer setting. Incoming uTP is always accepted. Dispose it before the session.
/// Thread-safe.
/// </summary>
internal sealed class OutgoingUtpToggle : IDisposable
{
    private static readonly TimeSpan _requestPeriod = TimeSpan.FromSeconds(30);

    // All uTP connections have the same source port, so a peer rejects a new one as a duplicate until the one that was
    // cut off has timed out there, which takes two minutes or more. TCP is used meanwhile.
    private static readonly TimeSpan _tcpOnlyPeriod = TimeSpan.FromMinutes(5);

    private readonly Lock _lock = new();
    private readonly Action<string> _applySettings;
    private readonly TorrentEngineOptions _options;
    private readonly ITimer _requestTimer, _cutOffTimer;
    private bool _isOn, _isRequested, _isCutOff, _isDisposed;

    /// <summary>The timers from <paramref name="createTimer"/> must be stopped at first.</summary>
    public OutgoingUtpToggle(
        Action<string> applySettings, TorrentEngineOptions options, Func<TimerCallback, ITimer> createTimer)
    {
        (_applySettings, _options, _isOn) = (applySettings, options, IsOnAtStart(options));
        _requestTimer = createTimer(_ => Set(ref _isRequested, false));
        _cutOffTimer = createTimer(_ => Set(ref _isCutOff, false));
    }

    public static bool IsOnAtStart(TorrentEngineOptions options) => options is { UsesInternet: true, DialsTcp: false };

    /// <summary>Turns uTP on for the next 30 seconds, for hole punching.</summary>
    public void Request()
    {
        _requestTimer.Change(_requestPeriod, Timeout.InfiniteTimeSpan);
        Set(ref _isRequested, true);
    }

    /// <summary>Turns outgoing uTP off for five minutes, after connections were lost abruptly.</summary>
    public void OnCutOff()
    {
        _cutOffTimer.Change(_tcpOnlyPeriod, Timeout.InfiniteTimeSpan);
        Set(ref _isCutOff, true);
    }

    public void Dispose()
    {
        lock (_lock) _isDisposed = true;
        _requestTimer.Dispose();
        _cutOffTimer.Dispose();
    }

    private void Set(ref bool flag, bool value)
    {
        lock (_lock)
        {
            flag = value;
            var isOn = _options.UsesInternet && !_isCutOff && (!_options.DialsTcp || _isRequested);
            if (isOn != _isOn && !_isDisposed) _applySettings(LibtorrentSettingsBuilder.FormatOutgoingUtp(isOn));
            _isOn = isOn;
        }
    }
}
