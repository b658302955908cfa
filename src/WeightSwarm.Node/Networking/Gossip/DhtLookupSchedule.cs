namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>
/// Schedules DHT lookups for other nodes. The first runs immediately, as does one after the last peer disconnects.
/// Lookups that find nothing are retried with backoff. A connected node looks up every half hour (about the BEP 5
/// announce interval), which reconnects a partitioned network.
/// </summary>
internal sealed class DhtLookupSchedule
{
    /// <summary>Delay between the first two DHT lookups.</summary>
    public const long FirstWaitMs = 2_000;

    /// <summary>Maximum delay between DHT lookups while the node has no connected peers.</summary>
    public const long MaxWaitMs = 15 * 60_000;

    /// <summary>Delay between DHT lookups while the node has connected peers.</summary>
    public const long ConnectedWaitMs = 30 * 60_000;

    private long _waitMs = FirstWaitMs, _dueMs = long.MinValue;
    private bool _wasAlone = true;
    private int _port;

    /// <summary>
    /// Whether a DHT lookup is due at the given monotonic time. A change of port is announced immediately.
    /// <paramref name="alone"/> means that the node has no neighbours.
    /// </summary>
    public bool IsDue(long nowMs, bool alone, int port)
    {
        if (alone && !_wasAlone || port != _port) (_waitMs, _dueMs) = (FirstWaitMs, nowMs);
        (_wasAlone, _port) = (alone, port);
        return nowMs >= _dueMs;
    }

    /// <summary>
    /// Records a DHT lookup that ended at the given monotonic time. Zero known DHT nodes means that the announcement
    /// reached nobody.
    /// </summary>
    public void OnRoundCompleted(long nowMs, long nodes)
    {
        var isConnected = !_wasAlone && nodes > 0;
        _dueMs = nowMs + (isConnected ? ConnectedWaitMs : _waitMs);
        _waitMs = isConnected ? FirstWaitMs : Backoff.Compute(_waitMs, 1, MaxWaitMs);
    }
}
