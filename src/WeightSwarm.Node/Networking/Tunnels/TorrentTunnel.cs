using System.Net.Sockets;

namespace WeightSwarm.Node.Networking.Tunnels;

/// <summary>
/// A loopback listener that accepts one connection from the torrent engine and tunnels it to a remote peer. The tunnel
/// is opened only when the engine connects.
/// </summary>
internal sealed class TorrentTunnel : IDisposable
{
    private static readonly TimeSpan _acceptTimeout = TimeSpan.FromSeconds(15);

    private readonly CancellationTokenSource _closed;
    private readonly Task _running;

    private TorrentTunnel(NodeId holder, Opener open, IDisposable slot, CancellationToken stopping)
    {
        var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        (Holder, Address) = (holder, (IPEndPoint)listener.LocalEndpoint);
        _closed = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        _running = RunAsync(listener, open, slot, _closed.Token);
    }

    /// <summary>Opens the tunnel to the holder; null if no route works.</summary>
    public delegate Task<TunnelConnection?> Opener(CancellationToken cancellation);

    public NodeId Holder { get; }

    /// <summary>The loopback address that the torrent engine connects to in order to reach the remote peer.</summary>
    public IPEndPoint Address { get; }

    public bool HasEnded => _running.IsCompleted;

    /// <summary>Starts listening; null if too many tunnels or files are open.</summary>
    public static TorrentTunnel? TryStart(NodeId holder, Opener open, TunnelQuota quota, CancellationToken stopping)
    {
        if (quota.TryTake(holder) is not { } slot) return null;
        try
        {
            return new TorrentTunnel(holder, open, slot, stopping);
        }
        catch (SocketException)
        {
            slot.Dispose();
            return null;
        }
    }

    public void Dispose()
    {
        _closed.Cancel();
        _closed.Dispose();
    }

    private static async Task<Socket> AcceptOneAsync(TcpListener listener, CancellationToken closed)
    {
        using var owned = listener;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(closed);
        timeout.CancelAfter(_acceptTimeout);
        var refusing = UtpConnectionRejecter.RunAsync((IPEndPoint)listener.LocalEndpoint, timeout.Token);
        try
        {
            return await listener.AcceptSocketAsync(timeout.Token);
        }
        finally
        {
            await timeout.CancelAsync();
            await refusing;
        }
    }

    private static async Task RunAsync(TcpListener listener, Opener open, IDisposable slot, CancellationToken closed)
    {
        using var held = slot;
        try
        {
            await using var engine = new NetworkStream(await AcceptOneAsync(listener, closed), ownsSocket: true);
            engine.Socket.NoDelay = true;
            using var tunnel = await open(closed);
            if (tunnel is not null) await StreamSplice.RunAsync(engine, tunnel.Stream, beforeWrite: null, closed);
        }
        catch (Exception e) when (StreamSplice.IsDisconnect(e))
        {
            // If the download still needs this holder, it stalls and gets a new tunnel.
        }
    }
}
