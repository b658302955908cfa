using Microsoft.AspNetCore.Connections;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>
/// Manages one inbound connection to the gossip port: holds its TLS handshake slot, and closes it if the peer is
/// banned, so that the peer cannot keep sending on it.
/// </summary>
internal sealed class GossipConnection : IDisposable
{
    // A TLS handshake that takes longer is waiting for the peer, not using the CPU, so it loses its slot.
    private static readonly TimeSpan _maxSlotTime = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan _closeDelay = TimeSpan.FromSeconds(1);

    private readonly ConnectionContext _connection;
    private readonly SemaphoreSlim _slots;
    private readonly Timer _slotTimer, _closeTimer;
    private int _hasSlot;

    public GossipConnection(ConnectionContext connection, SemaphoreSlim slots)
    {
        (_connection, _slots) = (connection, slots);
        _slotTimer = new Timer(_ => ReleaseSlot());
        _closeTimer = new Timer(_ => connection.Abort());
    }

    /// <summary>Whether the connection counts against the connection limit of the peer's host.</summary>
    public bool CountsForHost { get; set; } = true;

    /// <summary>Waits for a handshake slot; false if the peer disconnects first.</summary>
    public async Task<bool> AcquireSlotAsync()
    {
        try
        {
            await _slots.WaitAsync(_connection.ConnectionClosed);
        }
        catch (OperationCanceledException)
        {
            return false;
        }
        Volatile.Write(ref _hasSlot, 1);
        _slotTimer.Change(_maxSlotTime, Timeout.InfiniteTimeSpan);
        return true;
    }

    /// <summary>Frees this connection's TLS handshake slot for another connection. Idempotent.</summary>
    public void ReleaseSlot()
    {
        if (Interlocked.Exchange(ref _hasSlot, 0) == 1) _slots.Release();
    }

    /// <summary>Closes the connection, if still open, after one second so that the peer can read the reason.</summary>
    public void CloseAfterDelay() => _closeTimer.Change(_closeDelay, Timeout.InfiniteTimeSpan);

    public void Dispose()
    {
        ReleaseSlot();
        _slotTimer.Dispose();
        _closeTimer.Dispose();
    }
}
