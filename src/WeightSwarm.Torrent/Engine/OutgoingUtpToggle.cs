using System.Diagnostics;
using WeightSwarm.Torrent.Interop;

namespace WeightSwarm.Torrent.Engine;

/// <summary>
/// Enables or disables uTP for a session's outgoing connections. While it is enabled, libtorrent tries uTP first with
/// every peer; there is no per-peer setting. Incoming uTP is always accepted. Thread-safe.
/// </summary>
internal sealed class OutgoingUtpToggle(NativeTorrentSession session, TorrentEngineOptions options)
{
    private static readonly TimeSpan _requestPeriod = TimeSpan.FromSeconds(30);

    // All uTP connections have the same source port, so a peer rejects a new one as a duplicate until the one that was
    // cut off has timed out there, which takes two minutes or more. TCP is used meanwhile.
    private static readonly TimeSpan _tcpOnlyPeriod = TimeSpan.FromMinutes(5);

    private readonly Lock _lock = new();
    private long? _requestedAt, _cutOffAt;
    private bool _isOn = IsOnAtStart(options);

    public static bool IsOnAtStart(TorrentEngineOptions options) => options is { UsesInternet: true, DialsTcp: false };

    /// <summary>Turns uTP on for the next 30 seconds, for hole punching.</summary>
    public void Request()
    {
        lock (_lock) _requestedAt = Stopwatch.GetTimestamp();
        Update();
    }

    /// <summary>Turns outgoing uTP off for five minutes, after connections were lost abruptly.</summary>
    public void OnCutOff()
    {
        lock (_lock) _cutOffAt = Stopwatch.GetTimestamp();
        Update();
    }

    /// <summary>
    /// Updates libtorrent's uTP setting, undoing a <see cref="Request"/> or <see cref="OnCutOff"/> that has expired.
    /// Call before connecting.
    /// </summary>
    public void Update()
    {
        lock (_lock)
        {
            var isOn = options.UsesInternet && !IsWithin(_cutOffAt, _tcpOnlyPeriod)
                && (!options.DialsTcp || IsWithin(_requestedAt, _requestPeriod));
            if (isOn != _isOn) session.Apply(LibtorrentSettingsBuilder.FormatOutgoingUtp(isOn));
            _isOn = isOn;
        }
    }

    private static bool IsWithin(long? timestamp, TimeSpan period) =>
        timestamp is { } since && Stopwatch.GetElapsedTime(since) <= period;
}
