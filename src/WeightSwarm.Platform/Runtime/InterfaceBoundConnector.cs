using System.Net.Sockets;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Platform.Runtime;

/// <summary>
/// Opens the daemon's outgoing TCP connections. If <c>--listen</c> selects one interface, connections to other machines
/// use only that interface and fail while it is down. With 0.0.0.0, they use only IPv4. Connections to loopback are
/// never restricted. Thread-safe.
/// </summary>
public sealed class InterfaceBoundConnector(DaemonOptions options)
{
    // The connection attempt delay of RFC 8305.
    private static readonly TimeSpan _attemptDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>Connects, with Nagle's algorithm disabled. The caller owns the socket and sets the timeout.</summary>
    /// <exception cref="SocketException">The connection failed, or the interface is down.</exception>
    public async Task<Socket> ConnectAsync(IPEndPoint remote, CancellationToken cancellation)
    {
        if (remote.Address.IsIPv4MappedToIPv6) remote = new IPEndPoint(remote.Address.MapToIPv4(), remote.Port);
        var isRemoteIPv6 =
            remote.AddressFamily == AddressFamily.InterNetworkV6 && !IPAddress.IsLoopback(remote.Address);
        if (options.OnlyIPv4 && isRemoteIPv6)
            throw new SocketException(
                (int)SocketError.NetworkUnreachable,
                $"{remote.Address} needs IPv6, which network.listen = {options.ListenText} turns off");
        var socket = new MeteredSocket(remote.AddressFamily) { NoDelay = true };
        try
        {
            if (options.IsBound && !IPAddress.IsLoopback(remote.Address)) Bind(socket, remote.Address);
            await socket.ConnectAsync(remote, cancellation);
            socket.StartCounting(remote.Address);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Connects to the first of the addresses that accepts. Attempts overlap and alternate between IPv6 and IPv4, so an
    /// address that drops packets costs 250 ms instead of a timeout (RFC 8305).
    /// </summary>
    /// <exception cref="SocketException">All connections failed, or the interface is down.</exception>
    public async Task<Stream> ConnectAsync(IEnumerable<IPAddress> addresses, int port, CancellationToken cancellation)
    {
        var waiting = new Queue<IPAddress>(addresses.GroupBy(address => address.AddressFamily)
            .SelectMany(family => family.Index()).OrderBy(ranked => ranked.Index).Select(ranked => ranked.Item));
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        List<Task<Socket>> attempts = [];
        SocketException? failure = null;
        try
        {
            while (waiting.Count + attempts.Count > 0)
            {
                if (waiting.TryDequeue(out var next))
                    attempts.Add(ConnectAsync(new IPEndPoint(next, port), ended.Token));
                var first = Task.WhenAny(attempts);
                if (waiting.Count > 0 && await Task.WhenAny(first, Task.Delay(_attemptDelay, ended.Token)) != first)
                    continue;
                var attempt = await first;
                attempts.Remove(attempt);
                try
                {
                    return new NetworkStream(await attempt, ownsSocket: true);
                }
                catch (SocketException e)
                {
                    // An address family without a route says less than an error from the server itself.
                    if (failure is null || e.SocketErrorCode != SocketError.NetworkUnreachable) failure = e;
                }
            }
        }
        finally
        {
            await ended.CancelAsync();
            await ((Task)Task.WhenAll(attempts)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            foreach (var late in attempts.Where(attempt => attempt.IsCompletedSuccessfully)) (await late).Dispose();
        }
        throw failure ?? new SocketException((int)SocketError.HostNotFound);
    }

    /// <summary>
    /// Detects a proxy on this machine, whose traffic could bypass the network interface that the daemon is bound to.
    /// Returns that interface's name if so, otherwise null. Also null if the daemon is bound to the loopback interface.
    /// </summary>
    /// <exception cref="SocketException">The interface is down.</exception>
    public string? FindBypassedInterface(IEnumerable<IPAddress> proxyAddresses)
    {
        if (!options.IsBound) return null;
        var all = LocalNetworkInterface.ReadAll();
        var bound = BoundInterfaceFinder.Find(options, all) ?? throw CreateDownError();
        var isLocal = proxyAddresses.Select(address => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address)
            .Any(address => IPAddress.IsLoopback(address) || address.Equals(IPAddress.Any)
                || address.Equals(IPAddress.IPv6Any) || IsOwn(address, all));
        return isLocal && !bound.IsLoopback ? bound.Name : null;
    }

    /// <summary>Resolves and connects; for <see cref="SocketsHttpHandler.ConnectCallback"/>.</summary>
    public async ValueTask<Stream> ConnectHttpAsync(
        SocketsHttpConnectionContext context, CancellationToken cancellation) => await ConnectAsync(
        await ResolveAsync(context.DnsEndPoint.Host, cancellation), context.DnsEndPoint.Port, cancellation);

    /// <summary>
    /// Resolves a host name or parses an address. The system's resolver cannot be bound to an interface, so it is not
    /// asked while the interface is down.
    /// </summary>
    /// <exception cref="SocketException">The name does not resolve, or the interface is down.</exception>
    public async Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellation)
    {
        if (IPAddress.TryParse(host.Trim('[', ']'), out var literal)) return [literal];
        if (options.IsBound && !host.Equals("localhost", StringComparison.OrdinalIgnoreCase) &&
            BoundInterfaceFinder.Find(options) is null)
            throw CreateDownError();
        return await Dns.GetHostAddressesAsync(host, cancellation);
    }

    private static bool IsOwn(IPAddress address, IReadOnlyList<LocalNetworkInterface> all) =>
        all.Any(i => i.Addresses.Any(a => a.Ip.Equals(address)));

    private void Bind(Socket socket, IPAddress remote)
    {
        var all = LocalNetworkInterface.ReadAll();
        if (IsOwn(remote, all)) return;
        var bound = BoundInterfaceFinder.Find(options, all) ?? throw CreateDownError();
        var source = bound.Addresses.FirstOrDefault(a => a.AddressFamily == remote.AddressFamily)
            ?? throw new SocketException(
                (int)SocketError.NetworkUnreachable,
                $"{remote} cannot be reached from {options.ListenText}, to which this daemon is bound");
        // With only a source address, the kernel would use any interface that has a route.
        if (!bound.IsLoopback) LocalNetworkInterface.TryRestrict(socket, bound.Name);
        socket.Bind(new IPEndPoint(source, 0));
    }

    private SocketException CreateDownError() => new(
        (int)SocketError.NetworkDown, $"this daemon is bound to {options.ListenText}, which is down");
}
