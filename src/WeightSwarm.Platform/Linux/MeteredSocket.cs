using System.Net.Sockets;

namespace WeightSwarm.Platform.Linux;

/// <summary>Bytes sent to and received from other machines, including IP headers.</summary>
public readonly record struct WireBytes(long Sent, long Received)
{
    /// <summary>The bytes in both directions.</summary>
    public long Total => Sent + Received;

    /// <summary>Returns the sum in each direction.</summary>
    public WireBytes Add(WireBytes other) => new(Sent + other.Sent, Received + other.Received);
}

/// <summary>The traffic of the process's TCP sockets, and its parts for gossip and for the LAN port.</summary>
public readonly record struct SocketTraffic(WireBytes All, WireBytes Gossip, WireBytes Lan);

/// <summary>
/// A TCP socket whose traffic counts towards the totals of the process. The kernel does the counting, so transfers cost
/// nothing extra, and TLS and acknowledgements are included. Thread-safe.
/// </summary>
public sealed class MeteredSocket(AddressFamily family) : Socket(family, SocketType.Stream, ProtocolType.Tcp)
{
    // IP and TCP headers with the timestamp option.
    private const int IPv4HeaderBytes = 52, IPv6HeaderBytes = 72;

    private static readonly Lock _lock = new();
    private static readonly HashSet<MeteredSocket> _open = [];
    private static SocketTraffic _closed;

    private int _headerBytes;

    /// <summary>Whether the connection carries a gossip session, which includes audits and metadata.</summary>
    public bool IsGossip { get; set; }

    /// <summary>Whether the connection is to the port that serves only the local network.</summary>
    internal bool IsLan { get; init; }

    /// <summary>Returns the traffic of all open and closed connections.</summary>
    public static SocketTraffic GetTotals()
    {
        lock (_lock) return _open.Aggregate(_closed, (totals, socket) => socket.AddTo(totals));
    }

    /// <summary>Counts the connection from its first packet, unless the peer is on loopback.</summary>
    internal void StartCounting(IPAddress peer)
    {
        if (peer.IsIPv4MappedToIPv6) peer = peer.MapToIPv4();
        if (IPAddress.IsLoopback(peer)) return;
        _headerBytes = peer.AddressFamily == AddressFamily.InterNetwork ? IPv4HeaderBytes : IPv6HeaderBytes;
        lock (_lock) _open.Add(this);
    }

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        lock (_lock)
            if (_open.Remove(this))
                _closed = AddTo(_closed, isClosing: true);
        base.Dispose(disposing);
    }

    private SocketTraffic AddTo(SocketTraffic totals, bool isClosing = false)
    {
        var info = TcpSocket.ReadInfo((int)SafeHandle.DangerousGetHandle());
        var sent = Math.Max(info.SentBytes, info.AckedBytes);
        // The kernel sends what is queued after the socket has been closed.
        if (isClosing) sent += info.UnsentBytes;
        var bytes = new WireBytes(
            sent + (long)info.SentSegments * _headerBytes,
            info.ReceivedBytes + (long)info.ReceivedSegments * _headerBytes);
        return new(
            totals.All.Add(bytes), totals.Gossip.Add(IsGossip ? bytes : default),
            totals.Lan.Add(IsLan ? bytes : default));
    }
}
