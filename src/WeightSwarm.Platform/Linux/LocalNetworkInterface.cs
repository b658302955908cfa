using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace WeightSwarm.Platform.Linux;

/// <summary>An address of a network interface, with the length of its subnet's prefix in bits.</summary>
public readonly record struct InterfaceAddress(IPAddress Ip, int PrefixLength)
{
    /// <summary>Whether the address is valid only on one link, so that it is useless without the link's name.</summary>
    public bool IsLinkLocal => Ip.IsIPv6LinkLocal || Ip.GetAddressBytes() is [169, 254, _, _];

    /// <summary>Whether another address is within this one's prefix.</summary>
    public bool SharesSubnetWith(IPAddress other) => new IPNetwork(Ip, PrefixLength).Contains(other);
}

/// <summary>A network interface of this machine that is up. <c>Index</c> is the kernel's interface index.</summary>
public sealed record LocalNetworkInterface(string Name, int Index, IReadOnlyList<InterfaceAddress> Addresses)
{
    private const int SocketLevel = 1, BindToDeviceOption = 25;

    /// <summary>Whether this is the loopback interface.</summary>
    public bool IsLoopback { get; init; }

    /// <summary>Whether a default route uses the interface.</summary>
    public bool HasGateway { get; init; }

    /// <summary>The routers that the interface's routes use.</summary>
    public IReadOnlyList<IPAddress> Gateways { get; init; } = [];

    /// <summary>Whether the link is Ethernet or Wi-Fi, and not a tunnel or a VPN's tap device.</summary>
    public bool IsEthernet { get; init; }

    /// <summary>Lists the interfaces that are up; empty if they cannot be read at the moment.</summary>
    public static IReadOnlyList<LocalNetworkInterface> ReadAll()
    {
        try
        {
            return [.. NetworkInterface.GetAllNetworkInterfaces()
                .Where(i => i.OperationalStatus is OperationalStatus.Up or OperationalStatus.Unknown).Select(Read)];
        }
        catch (NetworkInformationException)
        {
            // An interface disappeared during the scan.
            return [];
        }
    }

    /// <summary>
    /// Restricts a socket to an interface (SO_BINDTODEVICE). Returns false if that needs privileges, as it does before
    /// Linux 5.7.
    /// </summary>
    /// <exception cref="SocketException">The interface does not exist.</exception>
    public static bool TryRestrict(Socket socket, string name)
    {
        try
        {
            socket.SetRawSocketOption(SocketLevel, BindToDeviceOption, Encoding.UTF8.GetBytes($"{name}\0"));
            return true;
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AccessDenied)
        {
            return false;
        }
    }

    /// <summary>Returns the MAC address of the interface's IPv4 router; 0 if the kernel does not know it.</summary>
    public ulong ReadRouterHardwareAddress()
    {
        foreach (var line in BoundedFileReader.ReadKernelFile("/proc/self/net/arp").Split('\n'))
            if (line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [var ip, _, _, var mac, _, var device]
                && device == Name && Gateways.Any(gateway => gateway.ToString() == ip)
                && PhysicalAddress.TryParse(mac, out var address))
                return address.GetAddressBytes().Aggregate(0UL, (value, next) => value << 8 | next);
        return 0;
    }

    /// <summary>Returns how often the link has gone up or down; 0 if the kernel does not report it.</summary>
    internal long ReadLinkChanges() => long.TryParse(
        BoundedFileReader.ReadKernelFile($"/sys/class/net/{Name}/carrier_changes"), CultureInfo.InvariantCulture,
        out var changes) ? changes : 0;

    private static LocalNetworkInterface Read(NetworkInterface source)
    {
        var properties = source.GetIPProperties();
        var gateways = properties.GatewayAddresses.Select(g => g.Address).Where(g => !g.Equals(IPAddress.Any)).ToList();
        return new LocalNetworkInterface(
            source.Name, properties.GetIPv4Properties().Index,
            [.. properties.UnicastAddresses.Select(a => new InterfaceAddress(a.Address, a.PrefixLength))])
        {
            IsLoopback = source.NetworkInterfaceType == NetworkInterfaceType.Loopback,
            HasGateway = gateways.Count > 0,
            Gateways = gateways.FindAll(gateway => !gateway.Equals(IPAddress.IPv6Any)),
            IsEthernet =
                source.NetworkInterfaceType is NetworkInterfaceType.Ethernet or NetworkInterfaceType.Wireless80211
                && !File.Exists($"/sys/class/net/{source.Name}/tun_flags"),
        };
    }
}
