using WeightSwarm.Import.Anywhere.Transfer;

namespace WeightSwarm.Import.Anywhere.Collecting;

/// <summary>
/// Measures one transfer, and decides when it yields. A proof does not cover piece hashes, so a false file shows only
/// once it has arrived, and its seeder could put that off for ever. Times exclude this machine's own hashing.
/// </summary>
internal sealed class CopyTrial(CopyOffer offer, TimeSpan started, TimeSpan? timeout)
{
    private const int MaxSlowWindows = 4;
    private static readonly TimeSpan _stallTime = TimeSpan.FromSeconds(12), _window = TimeSpan.FromSeconds(15),
        _pauseTime = TimeSpan.FromSeconds(5), _reportGap = TimeSpan.FromSeconds(3);

    private readonly TimeSpan _patience = timeout < _stallTime ? timeout.Value : _stallTime;
    private TimeSpan _now = started, _lastData = started, _windowStart = started, _lastReport;
    private TransferStatus? _status;
    private double _rate = double.PositiveInfinity;
    private long _windowBytes;
    private int _slowWindows;

    /// <summary>Whether nothing has arrived for some seconds.</summary>
    public bool IsPaused => _now - _lastData >= _pauseTime;

    /// <summary>Whether so little arrives that other holders should be searched for.</summary>
    public bool IsStarved => IsPaused || _rate < CopyOffer.PoorRate;

    private bool IsStalled => _now - _lastData >= _patience;

    private bool IsTorrentRunning => _status is not null && _now - _lastReport < _reportGap;

    /// <summary>Records the status that was reported since the last call, if any. Returns whether data came.</summary>
    public bool Observe(TransferStatus? status, bool hasNewFile, TimeSpan now)
    {
        _now = now;
        var received = 0L;
        if (status is not null)
        {
            received = Math.Max(0, status.ReceivedBytes - (_status?.ReceivedBytes ?? 0));
            offer.ReceivedBytes += received;
            if (_status is { IsChecking: false }) offer.StagedBytes += status.DoneBytes - _status.DoneBytes;
            (_status, _lastReport) = (status, now);
        }
        if (offer.SendsGarbage) received = 0;
        var hasData = hasNewFile || received > 0;
        if (hasData) _lastData = now;
        offer.HasSent |= received > 0;
        _windowBytes += received;
        if (now - _windowStart >= _window)
        {
            _rate = _windowBytes / (now - _windowStart).TotalSeconds;
            _slowWindows = _rate < CopyOffer.GoodRate ? _slowWindows + 1 : 0;
            (_windowStart, _windowBytes) = (now, 0);
        }
        return hasData;
    }

    /// <summary>Returns whether another copy should have a turn, and if so records this one's rate.</summary>
    public bool TryYield(IReadOnlyList<CopyOffer> offers)
    {
        // All holders of a torrent seed it together, so it is as slow for the others. Before it runs, the holder may
        // be dragging out the metadata, which they have too.
        var together = offers.Where(other => IsTorrentRunning && other.HasSameContent(offer.Copy)).ToHashSet();
        together.Add(offer);
        if (!offers.Any(other => other.IsReady && !together.Contains(other) && ShouldYieldTo(other))) return false;
        foreach (var one in together) one.RecordSetback(IsStalled ? 0 : _rate, _now);
        return true;
    }

    private bool ShouldYieldTo(CopyOffer other)
    {
        var expected = other.EstimateRate(_now);
        if (offer.IsRefuted && expected > CopyOffer.PoorRate) return true;
        if (IsStalled)
        {
            // Copies that are all slow to start must not interrupt each other for ever.
            var factor = 1 << Math.Min(offer.Setbacks, IsTorrentRunning ? 1 : 4);
            return expected > 0 || _now - _lastData >= _patience * factor;
        }
        var isSlow = _rate < CopyOffer.PoorRate || _slowWindows >= MaxSlowWindows;
        return isSlow && expected > 2 * _rate;
    }
}
