using Microsoft.AspNetCore.Connections;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>
/// The connection that carries an inbound stream. Queues for a handshake slot, and is closed if the peer is banned, so
/// that the peer cannot keep sending on it.
/// </summary>
internal sealed class GossipConnection : IDisposable
{
    /// <summary>A handshake that takes longer is waiting for the peer, not for the CPU.</summary>
    private static readonly TimeSpan _longestTurn = TimeSpan.FromMilliseconds(100), _farewell = TimeSpan.FromSeconds(1);

    private readonly ConnectionContext _connection;
    private readonly SemaphoreSlim _turns;
    private readonly Timer _turnOver, _over;
    private int _hasTurn;

    public GossipConnection(ConnectionContext connection, SemaphoreSlim turns)
    {
        (_connection, _turns) = (connection, turns);
        _turnOver = new Timer(_ => EndTurn());
        _over = new Timer(_ => connection.Abort());
    }

    /// <summary>Waits for a handshake slot; false if the peer disconnects first.</summary>
    public async Task<bool> TakeTurnAsync()
    {
        try
        {
            await _turns.WaitAsync(_connection.ConnectionClosed);
        }
        catch (OperationCanceledException)
        {
            return false;
        }
        Volatile.Write(ref _hasTurn, 1);
        _turnOver.Change(_longestTurn, Timeout.InfiniteTimeSpan);
        return true;
    }

    /// <summary>Releases the slot once the handshake is complete or is waiting for the peer.</summary>
    public void EndTurn()
    {
        if (Interlocked.Exchange(ref _hasTurn, 0) == 1) _turns.Release();
    }

    /// <summary>Closes the connection, if still open, after one second so that the peer can read the reason.</summary>
    public void EndSoon() => _over.Change(_farewell, Timeout.InfiniteTimeSpan);

    public void Dispose()
    {
        EndTurn();
        _turnOver.Dispose();
        _over.Dispose();
    }
}
