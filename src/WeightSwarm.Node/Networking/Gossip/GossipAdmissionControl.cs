using Microsoft.AspNetCore.Connections;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Gossip.Admission;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>
/// Admission control for the gossip port. Rejects banned addresses before the expensive TLS handshake, and limits the
/// connection rate and the number of connections, per address and in total. Thread-safe.
/// </summary>
public sealed class GossipAdmissionControl(Clock clock) : IDisposable
{
    private const int MaxConnectionsPerHost = 16, MaxAddresses = 4096;

    private static readonly TokenBucketRate _perHost = new(32, 1_000), _perPrivateAddress = new(128, 10_000);

    // Handshakes are expensive; limiting them keeps a flood of new peers from delaying established ones.
    private readonly SemaphoreSlim _handshakes = new(2, 2);
    private readonly Lock _lock = new();
    private readonly Dictionary<IPAddress, PerHostAdmissionState> _hosts = [];
    private BanList _bans = new();
    private int _open;

    internal int MaxConnections { get; init; } = FileDescriptorBudget.Current.GossipConnections;

    private sealed class PerHostAdmissionState
    {
        public TokenBucket Bucket;
        public int Open;
    }

    internal void AddBan(PeerBan ban)
    {
        lock (_lock) _bans.Put(ban, clock.Now.MonotonicMs);
    }

    internal void ClearBans()
    {
        lock (_lock) _bans = new BanList();
    }

    internal bool IsBanned(NodeId peer)
    {
        lock (_lock) return _bans.Find(peer, clock.Now.MonotonicMs) is not null;
    }

    internal bool IsBanned(IPAddress address)
    {
        lock (_lock) return _bans.IsBanned(address, clock.Now.MonotonicMs);
    }

    /// <summary>
    /// Passes a new connection to the next handler if the bans and limits allow it. Otherwise aborts it before reading
    /// any data.
    /// </summary>
    internal async Task RunAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var address = GetHostKey(connection);
        if (!TryEnter(address))
        {
            connection.Abort();
            return;
        }
        using var guarded = new GossipConnection(connection, _handshakes);
        connection.Features.Set(guarded);
        try
        {
            if (await guarded.AcquireSlotAsync()) await next(connection);
        }
        finally
        {
            Leave(guarded.CountsForHost ? address : null);
        }
    }

    /// <summary>
    /// Exempts a connection from the per-host limit, but not from the total limit. Used for tunnels, which have their
    /// own limit and must not use up the connections that the same peer needs for gossip.
    /// </summary>
    internal void ExemptFromHostLimit(ConnectionContext connection)
    {
        if (connection.Features.Get<GossipConnection>() is not { CountsForHost: true } guarded) return;
        guarded.CountsForHost = false;
        lock (_lock)
            if (_hosts.TryGetValue(GetHostKey(connection), out var host))
                host.Open--;
    }

    /// <summary>Releases the connection's TLS handshake slot and calls the next handler.</summary>
    internal static Task OnHandshakeCompletedAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        connection.Features.Get<GossipConnection>()?.ReleaseSlot();
        return next(connection);
    }

    /// <inheritdoc/>
    public void Dispose() => _handshakes.Dispose();

    /// <summary>Admits a connection; false if the address is banned or a connection or rate limit is reached.</summary>
    internal bool TryEnter(IPAddress address)
    {
        // Many nodes may share a private or loopback address.
        var shared = IpAddressPrefix.GetHost(address) is null;
        lock (_lock)
        {
            var now = clock.Now.MonotonicMs;
            if (_open >= MaxConnections || _bans.IsBanned(address, now)) return false;
            if (!_hosts.TryGetValue(address, out var host))
            {
                if (_hosts.Count >= MaxAddresses) RemoveIdleHosts(now);
                if (_hosts.Count >= MaxAddresses) return false;
                _hosts.Add(address, host = new PerHostAdmissionState());
            }
            if (!shared && host.Open >= MaxConnectionsPerHost) return false;
            if (!host.Bucket.TryTake(shared ? _perPrivateAddress : _perHost, 1, now)) return false;
            host.Open++;
            _open++;
            return true;
        }
    }

    internal void Leave(IPAddress? address)
    {
        lock (_lock)
        {
            _open--;
            if (address is not null && _hosts.TryGetValue(address, out var host)) host.Open--;
        }
    }

    /// <summary>Returns the key for per-host limits. IPv6 is masked to /64, as a host has 2^64 addresses.</summary>
    internal static IPAddress GetHostKey(IPAddress address)
    {
        if (address.IsIPv4MappedToIPv6) return address.MapToIPv4();
        if (IpAddressPrefix.GetHost(address) is not { IsV6: true }) return address;
        var bytes = address.GetAddressBytes();
        Array.Clear(bytes, 8, 8);
        return new IPAddress(bytes);
    }

    private static IPAddress GetHostKey(ConnectionContext connection) =>
        connection.RemoteEndPoint is IPEndPoint remote ? GetHostKey(remote.Address) : IPAddress.None;

    private void RemoveIdleHosts(long now)
    {
        foreach (var (address, host) in _hosts)
            if (host.Open == 0 && host.Bucket.IsFull(_perHost, now))
                _hosts.Remove(address);
    }
}
