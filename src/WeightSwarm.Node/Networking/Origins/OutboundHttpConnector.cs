using System.Net.Sockets;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>
/// Opens connections to servers, directly or through a proxy. A direct connection goes only to IP addresses that
/// <paramref name="policy"/> allows at that moment, checked after DNS resolution. A proxy resolves host names itself
/// and so bypasses that check; pass <paramref name="proxies"/> only for a server that the owner chose.
/// Thread-safe.
/// </summary>
public sealed class OutboundHttpConnector(
    Func<OutboundAddressPolicy> policy, InterfaceBoundConnector connector, ProxySettings? proxies = null)
{
    /// <summary>
    /// A host that the user named, with the addresses that it resolved to. They are exempt from the policy, and the
    /// name is not resolved again, which prevents DNS rebinding.
    /// </summary>
    public (string Host, IPAddress[] Addresses)? Pinned { get; init; }

    /// <summary>Returns the proxy for a URL; null to connect directly.</summary>
    /// <exception cref="ForbiddenAddressException">The URL's host is a disallowed IP address.</exception>
    /// <exception cref="ConnectionSetupException">The proxy's URL is invalid.</exception>
    public ProxyEndpoint? SelectProxy(Uri url)
    {
        // A proxy would carry a loopback-only daemon's requests off the machine.
        if (proxies is null || policy() is not { Public: true } current) return null;
        if (url.IdnHost != Pinned?.Host && IPAddress.TryParse(url.IdnHost, out var literal) && !current.Allows(literal))
            throw CreateAddressError(url.IdnHost, current);
        try
        {
            return proxies.Select(url);
        }
        catch (FormatException e)
        {
            throw new ConnectionSetupException(e.Message);
        }
    }

    /// <summary>Like <see cref="SelectProxy"/>, but returns null for a URL whose request would be refused.</summary>
    public ProxyEndpoint? FindProxy(Uri url)
    {
        try
        {
            return SelectProxy(url);
        }
        catch (Exception e) when (e is ForbiddenAddressException or ConnectionSetupException)
        {
            return null;
        }
    }

    /// <inheritdoc cref="ResolveAllowedAsync" path="/exception"/>
    internal async Task<Stream> ConnectAsync(string host, int port, CancellationToken cancellation) =>
        await connector.ConnectAsync(await ResolveAllowedAsync(host, cancellation), port, cancellation);

    /// <inheritdoc cref="ResolveProxyAsync" path="/exception"/>
    internal async Task<Stream> ConnectAsync(ProxyEndpoint proxy, CancellationToken cancellation) =>
        await connector.ConnectAsync(await ResolveProxyAsync(proxy, cancellation), proxy.Address.Port, cancellation);

    /// <summary>Resolves a host name and returns its permitted IP addresses; throws if there are none.</summary>
    /// <exception cref="ForbiddenAddressException">The rule allows none of the addresses.</exception>
    /// <exception cref="SocketException">The host name does not resolve.</exception>
    public async Task<IPAddress[]> ResolveAllowedAsync(string host, CancellationToken cancellation)
    {
        if (Pinned is { } pinned && pinned.Host == host.Trim('[', ']')) return pinned.Addresses;
        var current = policy();
        // A loopback-only daemon makes no DNS queries either.
        var mayResolve = current.Public || IPAddress.TryParse(host.Trim('[', ']'), out _)
            || host.Equals("localhost", StringComparison.OrdinalIgnoreCase);
        var allowed = mayResolve ? Array.FindAll(await connector.ResolveAsync(host, cancellation), current.Allows) : [];
        return allowed.Length > 0 ? allowed : throw CreateAddressError(host, current);
    }

    /// <summary>Returns a proxy's IP addresses.</summary>
    /// <exception cref="ConnectionSetupException">The proxy would bypass the daemon's interface.</exception>
    /// <exception cref="SocketException">The host name does not resolve, or the interface is down.</exception>
    public async Task<IPAddress[]> ResolveProxyAsync(ProxyEndpoint proxy, CancellationToken cancellation)
    {
        var addresses = await connector.ResolveAsync(proxy.Address.IdnHost, cancellation);
        // A variable that happens to be set in a shell must not undo --listen.
        if (connector.FindBypassedInterface(addresses) is { } name && !proxy.IsConfigured)
            throw new ConnectionSetupException(
                $"this daemon is bound to {name}, but the proxy {proxy} runs on this machine and may use any " +
                "interface: unset the proxy variables, or allow this proxy by naming it in the setting hub.proxy");
        return addresses;
    }

    private ForbiddenAddressException CreateAddressError(string host, OutboundAddressPolicy policy) => new(
        Pinned is { } site ? $"{site.Host} may not redirect to {host}; if you trust that server, use its URL directly"
        : policy.Public
            ? $"{host} is not a server on the public internet, and this daemon does not fetch from such hosts " +
                "unless it is started with --local-origins"
            : $"this daemon does not fetch from {host}: it listens on loopback only");
}

/// <summary>Thrown when a download origin's host name resolves only to forbidden IP addresses.</summary>
public sealed class ForbiddenAddressException(string message) : IOException(message);

/// <summary>
/// Thrown when a connection fails because of a certificate or the proxy settings, so that an immediate retry would fail
/// too. The message includes a remedy.
/// </summary>
public sealed class ConnectionSetupException(string message) : IOException(message);
