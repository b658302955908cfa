namespace WeightSwarm.Core.Replication.Transfers;

/// <summary>The kernel's measurements of one TCP connection. Times are in microseconds.</summary>
/// <param name="DeliveredBytes">The total that the peer has acknowledged.</param>
/// <param name="BusyUs">The total time during which the connection had data that the peer was ready for.</param>
/// <param name="RttUs">The smoothed round-trip time.</param>
/// <param name="MinRttUs">The shortest round-trip time of the last few minutes.</param>
/// <param name="HasBacklog">Whether data is waiting to be sent.</param>
public readonly record struct TcpSample(long DeliveredBytes, long BusyUs, long RttUs, long MinRttUs, bool HasBacklog);

/// <summary>
/// Chooses the rate of one TCP connection so that the router's queue stays short, which loss-based TCP would fill. As
/// in LEDBAT (RFC 6817), the queueing delay is the round-trip time above its minimum. The rate is unlimited until that
/// delay exceeds a target. Packet loss is left to TCP.
/// </summary>
public sealed class UploadPacer
{
    /// <summary>How often to call <see cref="Update"/> while <see cref="IsActive"/>.</summary>
    public const int IntervalMs = 200;

    private const long TargetUs = 45_000, Second = 1_000_000;

    // A deviation from the target is corrected over several intervals and round trips, because the effect shows late.
    private const long MinCorrectionUs = 600_000, CorrectionRoundTrips = 5;

    // The node's connections together may queue this much beyond the target. That evens out their rates, and keeps
    // them moving when the delay is not theirs, as on a mobile link.
    private const long AllowanceBytes = 6_000;

    // Linux sends this much at once if the round trip is very short, and half as much for each step that it is longer
    // (tcp_tso_rtt_log). Such a burst queues at any rate, so slowing down would only leave the line idle.
    private const long MaxBurstBytes = 65_536, BurstStepUs = 512;

    private const long MinRate = 4_000, MinSampleBytes = 16_000, MinBulkRate = 16_000, IdleMs = 10_000;

    // All connections slow down together at this period. Otherwise the queue would never empty, and new connections
    // would take it for part of their minimum round-trip time and add a queue of their own.
    private const long DrainPeriodMs = 15_000, DrainMs = 2 * IntervalMs;

    private TcpSample _last;
    private long? _rate, _seenBytes;
    private long _sentAtMs = long.MinValue / 2, _createdAtMs = long.MinValue / 2, _lastQueueUs;

    /// <summary>Whether the connection has recently sent more than small messages.</summary>
    public bool IsActive { get; private set; }

    /// <summary>
    /// Creates the pacer of a new connection. If the others have filled the line, it starts with part of their rate,
    /// because TCP's slow start would fill the queue.
    /// </summary>
    public static UploadPacer CreateBeside(IReadOnlyList<UploadPacer> active, long nowMs) => new()
    {
        _createdAtMs = nowMs,
        _rate = active.Count > 0 && active.All(other => other._rate is not null)
            ? Math.Max(MinRate, active.Sum(other => other._rate!.Value) / (active.Count + 2)) : null,
    };

    /// <summary>Returns the bytes delivered since the last <see cref="Update"/>; 0 before the first.</summary>
    public long CountNewBytes(TcpSample sample) => Math.Max(0, sample.DeliveredBytes - (_seenBytes ?? long.MaxValue));

    /// <summary>Returns the connection's rate limit in bytes per second, or null for none.</summary>
    /// <param name="sample">The current measurements.</param>
    /// <param name="activeConnections">The number of this node's connections that are active.</param>
    /// <param name="nowMs">Monotonic time.</param>
    /// <param name="isLineFree">See <see cref="UploadUsage.IsBelowHalf"/>.</param>
    public long? Update(TcpSample sample, int activeConnections, long nowMs, bool isLineFree = false)
    {
        var (bytes, busyUs) = (sample.DeliveredBytes - _last.DeliveredBytes, sample.BusyUs - _last.BusyUs);
        _seenBytes = sample.DeliveredBytes;
        var isDraining = _rate is not null && nowMs % DrainPeriodMs < DrainMs;
        if (sample.HasBacklog) _sentAtMs = nowMs;
        var isLargeSample = bytes >= MinSampleBytes && busyUs > TargetUs;
        if (isDraining) _last = sample;
        else if (busyUs >= Second || isLargeSample)
        {
            _last = sample;
            var delivered = Math.Max(0, bytes) * Second / busyUs;
            if (delivered >= MinBulkRate) _sentAtMs = nowMs;
            if (_sentAtMs == nowMs) Adjust(delivered, sample, Math.Max(1, activeConnections), isLineFree);
        }
        IsActive = nowMs - _sentAtMs < IdleMs;
        if (!IsActive && nowMs - _createdAtMs >= IdleMs) _rate = null;
        return isDraining ? _rate * 2 / 3 : _rate;
    }

    private void Adjust(long delivered, TcpSample sample, int connections, bool isLineFree)
    {
        var (queueUs, lastQueueUs) = (sample.RttUs - sample.MinRttUs, _lastQueueUs);
        _lastQueueUs = queueUs;
        // The last reduction is already emptying the queue.
        if (_rate is not null && queueUs > TargetUs && queueUs < lastQueueUs * 7 / 8) return;
        // While there is a queue, the delivered rate is this connection's share of the line. Without one, only a limit
        // that is being used may grow.
        if ((queueUs > TargetUs ? delivered : _rate <= 2 * delivered ? _rate : null) is not { } rate) return;
        // A connection that started among forty would otherwise take half a minute to use the line that they leave it.
        if (isLineFree && queueUs < TargetUs / 4)
        {
            _rate = 2 * rate;
            return;
        }
        var burst = MaxBurstBytes >> (int)Math.Min(sample.MinRttUs / BurstStepUs, 32);
        var allowance = AllowanceBytes / connections + burst / Math.Max(4, connections + 1);
        var correctionUs = Math.Max(MinCorrectionUs, CorrectionRoundTrips * sample.MinRttUs);
        var change = rate * Math.Max(TargetUs - queueUs, -correctionUs / 2) + allowance * Second;
        _rate = Math.Max(MinRate, rate + change / correctionUs);
    }
}
