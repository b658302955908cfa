using System.Net.Sockets;
using Microsoft.AspNetCore.Http;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Web.Http;

/// <summary>Distinguishes clients on the local network from those on the internet. Thread-safe.</summary>
internal sealed class LanAddressClassifier(Clock clock, Func<IReadOnlyList<LocalNetworkInterface>> readInterfaces)
{
    private const long RefreshMs = 10_000;

    private static readonly OutboundAddressPolicy _private = new(Public: false, Private: true, Loopback: true);

    private readonly Lock _lock = new();
    private IReadOnlyList<LocalNetworkInterface> _interfaces = [];
    private long _readMs;

    public LanAddressClassifier(Clock clock) : this(clock, LocalNetworkInterface.ReadAll) { }

    /// <summary>
    /// Whether an address is on the local network: private, or on one of this machine's subnets. Subnets are checked
    /// because some LANs, such as labs and homes with IPv6, use public addresses.
    /// </summary>
    public bool Contains(IPAddress address) => _private.Allows(address)
        || GetInterfaces().Any(link => link.Addresses.Any(own => own.SharesSubnetWith(Unmap(address))));

    /// <summary>
    /// Returns why a port for the local network refuses a request; null if the client is local.
    /// <paramref name="remedy"/> is the advice for a client on the internet.
    /// </summary>
    public string? ExplainRefusal(HttpContext context, string remedy)
    {
        const string Refusal = "this port is only for the local network";
        var peer = Unmap(context.Connection.RemoteIpAddress!);
        if (!Contains(peer)) return $"{Refusal}, and {peer} is outside it: {remedy}";
        // docker-proxy hides where a caller is, but one that asks for a public address is probably outside.
        var asksForPublic = IPAddress.TryParse(context.Request.Host.Host, out var asked) && !Contains(asked);
        return asksForPublic && ContainerNetwork.IsProxy(peer)
            ? $"{Refusal}: use the host's name or its private address" : null;
    }

    /// <summary>Returns a client's rate-limiting key: its address, or its /64 if it is a non-local IPv6 one.</summary>
    public IPAddress GetClientKey(IPAddress address) =>
        Unmap(address) is { AddressFamily: AddressFamily.InterNetworkV6 } && !Contains(address)
            ? new IPNetwork(address, 64).BaseAddress : Unmap(address);

    /// <summary>Returns the address at which the local network most likely reaches this machine, if any.</summary>
    public IPAddress? FindOwnAddress(bool onlyIPv4) => GetInterfaces().Where(link => !link.IsLoopback)
        .OrderByDescending(link => link.HasGateway).SelectMany(link => link.Addresses)
        .Where(own => !own.IsLinkLocal && (!onlyIPv4 || own.Ip.AddressFamily == AddressFamily.InterNetwork))
        .Select(own => own.Ip).OrderBy(ip => ip.AddressFamily != AddressFamily.InterNetwork).FirstOrDefault();

    /// <summary>Converts an IPv4-mapped IPv6 address to IPv4, and returns other addresses unchanged.</summary>
    public static IPAddress Unmap(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

    private IReadOnlyList<LocalNetworkInterface> GetInterfaces()
    {
        lock (_lock)
        {
            var now = clock.Now.MonotonicMs;
            if (now - _readMs >= RefreshMs) (_interfaces, _readMs) = (readInterfaces(), now);
            return _interfaces;
        }
    }
}
