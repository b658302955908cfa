using System.Net;
using System.Net.Sockets;

namespace WeightSwarm.Torrent.Engine;

internal static class ListenEndpointResolver
{
    /// <summary>
    /// Replaces port 0 with a currently free port if the engine listens on several addresses: a wildcard (0.0.0.0 or
    /// ::), or loopback and an interface. Otherwise libtorrent would pick a different port for each address.
    /// </summary>
    public static IPEndPoint ResolvePort(TorrentEngineOptions options)
    {
        var listen = options.Listen;
        var isIPv6 = listen.AddressFamily == AddressFamily.InterNetworkV6;
        var wildcard = isIPv6 ? IPAddress.IPv6Any : IPAddress.Any;
        if (listen.Port != 0 || !listen.Address.Equals(wildcard) && options.FindInterface is null)
            return listen;
        using var socket = new Socket(listen.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        if (isIPv6) socket.DualMode = true;
        socket.Bind(new IPEndPoint(wildcard, 0));
        return new IPEndPoint(listen.Address, ((IPEndPoint)socket.LocalEndPoint!).Port);
    }
}
