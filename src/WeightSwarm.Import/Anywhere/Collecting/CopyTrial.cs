using WeightSwarm.Import.Anywhere.Transfer;

namespace WeightSwarm.Import.Anywhere.Collecting;

/// <summary>
/// Measures one transfer, and decides when it yields. A proof does not cover piece hashes, so a false file shows only
/// once it has arrived, and its seeder could put that off for ever. Times exclude this machine's own hashing.
/// </summary>
internal sealed class CopyTrial(RemoteSource source, long requestedBytes, TimeSpan started, TimeSpan? timeout)
{
    // A switch loses the unfinished pieces, so a copy at a home's speed keeps its turn unless there is much to gain.
    private const int ShortTurnWindows = 4, LongTurnWindows = 40, FinishSeconds = 120;
    private const int MaxResends = 4;

    // A gateway sends nothing until it has a whole piece from its holder.
    private static readonly TimeSpan _stallTime = TimeSpan.FromSeconds(12), _gatewayTime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan _window = TimeSpan.FromSeconds(15), _pauseTime = TimeSpan.FromSeconds(5),
        _reportGap = TimeSpan.FromSeconds(3);

    // The other holders of the torrent, with the time since which they have been dialled.
    private readonly Dictionary<RemoteSource, TimeSpan> _twins = [];
    private TimeSpan _now = started, _lastData = started, _windowStart = started, _lastReport;
    private TransferStatus? _status;
    private double _rate = double.PositiveInfinity;
    private long _windowBytes;
    private int _slowWindows;
    private bool _hasStarted, _isRateNew, _usesGateway;

    /// <summary>Whether nothing has arrived for some seconds.</summary>
    public bool IsPaused => _now - _lastData >= _pauseTime;

    /// <summary>Whether so little arrives that other holders should be searched for.</summary>
    public bool IsStarved => IsPaused || _rate < RemoteSource.PoorRate;

    private TimeSpan StallTime => _usesGateway ? _gatewayTime : _stallTime;

    private TimeSpan Patience => timeout < StallTime ? timeout.Value : StallTime;

    private bool IsStalled => _now - _lastData >= Patience;

    private long BytesLeft => requestedBytes - (_status?.DoneBytes ?? 0);

    private bool IsTorrentRunning => _status is not null && _now - _lastReport < _reportGap;

    /// <summary>Records the status that was reported since the last call, if any. Returns whether data came.</summary>
    public bool Observe(TransferStatus? status, bool hasNewFile, TimeSpan now)
    {
        _now = now;
        var received = 0L;
        if (status is not null)
        {
            received = Math.Max(0, status.ReceivedBytes - (_status?.ReceivedBytes ?? 0));
            source.ReceivedBytes += received;
            var staged = _status is { IsChecking: false } ? status.DoneBytes - _status.DoneBytes : 0;
            source.StagedBytes += staged;
            source.BytesSinceProgress = staged > 0 || hasNewFile ? 0 : source.BytesSinceProgress + received;
            (_status, _lastReport) = (status, now);
        }
        var repeatsItself = BytesLeft > 0 && source.BytesSinceProgress / MaxResends > BytesLeft;
        if (source.SendsGarbage || repeatsItself) received = 0;
        var hasData = hasNewFile || received > 0;
        // The wait for a connection says nothing about its speed.
        if (!_hasStarted || IsStalled) (_windowStart, _windowBytes) = (now, 0);
        if (hasData) (_lastData, _hasStarted) = (now, true);
        source.HasSent |= received > 0;
        _windowBytes += received;
        if (now - _windowStart >= _window)
        {
            _isRateNew = true;
            _rate = _windowBytes / (now - _windowStart).TotalSeconds;
            _slowWindows = _rate < RemoteSource.GoodRate ? _slowWindows + 1 : 0;
            (_windowStart, _windowBytes) = (now, 0);
        }
        return hasData;
    }

    /// <summary>Returns whether another copy should have a turn, and if so records this one's rate.</summary>
    public bool TryYield(IReadOnlyList<RemoteSource> sources)
    {
        TrackTwins(sources);
        var yields = sources.Any(
            other => other != source && other.IsReady && !_twins.ContainsKey(other) && ShouldYieldTo(other));
        _isRateNew = false;
        if (!yields) return false;
        // A holder that has only just been found, as at a new address, is not to blame.
        var tried = _twins.Where(twin => _now - twin.Value >= Patience / 2).Select(twin => twin.Key);
        foreach (var one in tried.Append(source)) one.RecordSetback(IsStalled ? 0 : _rate, _now);
        return true;
    }

    // All holders of a torrent seed it together, so they share its turn. Before it runs, the holder may be dragging out
    // the metadata, which the others have too.
    private void TrackTwins(IReadOnlyList<RemoteSource> sources)
    {
        var twins = sources.Where(
            other => IsTorrentRunning && other != source && other.IsOnline && other.HasSameContent(source.Copy))
            .ToList();
        foreach (var gone in _twins.Keys.Except(twins).ToList()) _twins.Remove(gone);
        foreach (var twin in twins)
        {
            _twins.TryAdd(twin, _now);
            twin.FirstTurn ??= _now;
        }
        _usesGateway = twins.Append(source).Any(one => one is { IsOnline: true, Copy.Gateways.Count: > 0 });
    }

    private bool ShouldYieldTo(RemoteSource other)
    {
        var expected = other.EstimateRate(_now);
        if (source.IsRefuted && expected > RemoteSource.PoorRate) return true;
        if (IsStalled)
        {
            // Copies that are all slow to start must not interrupt each other for ever.
            var factor = 1 << Math.Min(source.Setbacks, IsTorrentRunning ? 1 : 4);
            return expected > 0 || _now - _lastData >= Patience * factor;
        }
        if (!_isRateNew || expected <= 2 * _rate) return false;
        if (_slowWindows >= LongTurnWindows) return true;
        // Between the bursts of a gateway, one window may be empty.
        if (_rate < RemoteSource.PoorRate && !_usesGateway) return true;
        var endsSoon = BytesLeft < _rate * FinishSeconds;
        return _slowWindows >= ShortTurnWindows && !endsSoon && other.LastRate > 2 * _rate
            && other.Pending.Keys.Any(source.Pending.ContainsKey);
    }
}
