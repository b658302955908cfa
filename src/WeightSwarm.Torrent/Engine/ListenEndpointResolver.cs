using System.Net;
using System.Net.Sockets;

namespace WeightSwarm.Torrent.Engine;

internal static class ListenEndpointResolver
{
    /// <summary>
    /// Replaces port 0 on a wildcard address (0.0.0.0 or ::) with a currently free port. Otherwise libtorrent would
    /// pick a different port for each interface.
    /// </summary>
    public static IPEndPoint ResolveWildcardPort(IPEndPoint listen)
    {
        var all = listen.Address.Equals(IPAddress.Any) || listen.Address.Equals(IPAddress.IPv6Any);
        if (!all || listen.Port != 0)
            return listen;
        using var socket = new Socket(listen.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        if (listen.AddressFamily == AddressFamily.InterNetworkV6) socket.DualMode = true;
        socket.Bind(listen);
        return new IPEndPoint(listen.Address, ((IPEndPoint)socket.LocalEndPoint!).Port);
    }
}
