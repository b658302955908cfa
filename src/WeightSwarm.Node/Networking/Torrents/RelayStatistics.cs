namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>The activity of this node's relay, for <c>status</c> and the metrics. Thread-safe.</summary>
public sealed class RelayStatistics
{
    private long _bytes;

    /// <summary>Bytes forwarded since the daemon started.</summary>
    internal long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>The number of connections currently being relayed.</summary>
    public int Circuits { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Whether this node currently offers to relay for other members.</summary>
    public bool IsOffered { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Records forwarded bytes. A byte that is received and sent on counts once.</summary>
    internal void AddBytes(long bytes) => Interlocked.Add(ref _bytes, bytes);
}
