namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>
/// Limits how many bytes from one peer may be queued for processing. Above the limit the stream is not read and TCP
/// applies backpressure, so a flood fills the sender's memory, not this node's. Safe for one thread that adds frames
/// and one that removes them.
/// </summary>
internal sealed class ReceiveWindow(int bytes) : IDisposable
{
    private readonly SemaphoreSlim _left = new(0, 1);
    private int _waiting;

    /// <summary>Waits until the window has space, then adds a frame.</summary>
    public async ValueTask EnterAsync(int frameBytes, CancellationToken cancellation)
    {
        while (Volatile.Read(ref _waiting) >= bytes) await _left.WaitAsync(cancellation);
        Interlocked.Add(ref _waiting, frameBytes);
    }

    public void Leave(int frameBytes)
    {
        Interlocked.Add(ref _waiting, -frameBytes);
        if (_left.CurrentCount == 0) _left.Release();
    }

    public void Dispose() => _left.Dispose();
}
