namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>
/// Schedules DHT rounds, in which this node announces its gossip port and looks up other nodes. A round runs at startup
/// and when the last peer disconnects, and repeats with backoff while the node has no peers. A connected node runs one
/// every half hour (about the BEP 5 announce interval), which heals a partitioned network.
/// </summary>
internal sealed class DhtLookupSchedule
{
    public const long FirstWaitMs = 2_000;

    /// <summary>Maximum delay between rounds while the node has no peers.</summary>
    public const long MaxWaitMs = 15 * 60_000;

    public const long ConnectedWaitMs = 30 * 60_000;

    private long _waitMs = FirstWaitMs, _dueMs = long.MinValue;
    private bool _wasAlone = true;
    private int _port;

    /// <summary>
    /// Whether a DHT round is due at this monotonic time. It is due as soon as the gossip port changes.
    /// </summary>
    public bool IsDue(long nowMs, bool alone, int port)
    {
        if ((alone && !_wasAlone) || port != _port) (_waitMs, _dueMs) = (FirstWaitMs, nowMs);
        (_wasAlone, _port) = (alone, port);
        return nowMs >= _dueMs;
    }

    /// <summary>Schedules the next round. A round with no known DHT nodes is retried with backoff.</summary>
    public void OnRoundCompleted(long nowMs, long nodes)
    {
        var isConnected = !_wasAlone && nodes > 0;
        _dueMs = nowMs + (isConnected ? ConnectedWaitMs : _waitMs);
        _waitMs = isConnected ? FirstWaitMs : Backoff.Compute(_waitMs, 1, MaxWaitMs);
    }
}
