using System.Net.Sockets;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Torrent;

namespace WeightSwarm.Platform.Runtime;

/// <summary>Finds the network interface that <c>--listen</c> selects, by its name or one of its addresses.</summary>
public static class BoundInterfaceFinder
{
    /// <summary>
    /// Returns the interface's current state. Returns null if it is missing, down or without a usable address, or if
    /// the daemon is not bound.
    /// </summary>
    public static BoundNetworkInterface? Find(DaemonOptions options) =>
        options.IsBound ? Find(options, LocalNetworkInterface.ReadAll()) : null;

    /// <inheritdoc cref="Find(DaemonOptions)"/>
    internal static BoundNetworkInterface? Find(DaemonOptions options, IReadOnlyList<LocalNetworkInterface> all)
    {
        var isNamed = options.ListenInterface.Length > 0;
        var found = all.FirstOrDefault(
            i => isNamed ? i.Name == options.ListenInterface : i.Addresses.Any(a => a.Ip.Equals(options.Listen)));
        if (found is null) return null;
        IPAddress[] addresses = isNamed ? SelectAddresses(found) : IsReady(options.Listen) ? [options.Listen] : [];
        return addresses.Length == 0 ? null : new BoundNetworkInterface(found.Name, found.Index, addresses)
        {
            IsLoopback = found.IsLoopback,
            LinkChanges = found.ReadLinkChanges(),
            HasBypass = all.Any(i => i.Index != found.Index && i.HasGateway),
            OverlapsAnother = all.Where(i => i.Index != found.Index).SelectMany(i => i.Addresses)
                .Any(other => addresses.Any(other.SharesSubnetWith)),
        };
    }

    private static IPAddress[] SelectAddresses(LocalNetworkInterface source)
    {
        var own = source.Addresses.Select(a => a.Ip).ToList();
        var ipv4 = source.Addresses.Where(a => a.Ip.AddressFamily == AddressFamily.InterNetwork)
            .OrderBy(a => a.IsLinkLocal).Select(a => a.Ip);
        return [.. ipv4.Take(1), .. LocalIPv6Addresses.Read().Where(own.Contains).Take(1)];
    }

    /// <summary>Whether an assigned address can be bound. A new IPv6 address is first checked for duplicates.</summary>
    private static bool IsReady(IPAddress address)
    {
        if (address.AddressFamily == AddressFamily.InterNetwork) return true;
        try
        {
            using var socket = new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Bind(new IPEndPoint(address, 0));
            return true;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode != SocketError.AddressNotAvailable;
        }
    }
}
