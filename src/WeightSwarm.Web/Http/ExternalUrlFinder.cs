using System.Net.Sockets;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Web.Http;

/// <summary>
/// Finds this node's URLs for a CLI user whose browser or tools run outside its machine or container. A URL has no
/// trailing slash, and is empty if none is known to work.
/// </summary>
internal sealed class ExternalUrlFinder(
    DaemonOptions options, LiveSettings settings, HttpServerPorts ports, LanAddressClassifier lan)
{
    private Uri? ConfiguredUrl => settings.Latest.GetAll<Uri>(SettingTable.DashboardUrl).FirstOrDefault();

    public bool ServesLan => options.LanPort is not null;

    /// <summary>Creates a reply with only the dashboard's addresses.</summary>
    public DashboardReply DescribeDashboard(UserLocation user) => new()
    {
        Port = (uint)ports.Loopback,
        Listen = $"{ports.Dashboard}",
        Url = FindDashboardUrl(user),
    };

    public string FindDashboardUrl(UserLocation user) =>
        ports.Dashboard is not { } listen ? ""
        : ConfiguredUrl?.GetLeftPart(UriPartial.Authority)
            ?? FormatUrl(FindHost(listen.Address, user), listen.Port);

    /// <summary>Returns the URL at which this node serves models to the LAN.</summary>
    public string FindEndpointUrl(UserLocation user)
    {
        if (ports.Lan == 0) return "";
        // A public name may be a proxy's, and the LAN port rejects it.
        if (user.InContainer && ConfiguredUrl is { Scheme: "http", IdnHost: var host }
            && LanHttpServer.IsLocalHostName(host, "")) return FormatUrl(host, ports.Lan);
        var bound = options.ListensOnAllAddresses ? options.BindAddress
            : options.ListenAddresses is [var first, ..] ? first : IPAddress.Loopback;
        return FormatUrl(FindHost(bound, user), ports.Lan);
    }

    private string? FindHost(IPAddress bound, UserLocation user)
    {
        var client = Parse(user.SshClient);
        if (IPAddress.IsLoopback(bound) || (client is not null && !lan.Contains(client))) return null;
        var onlyIPv4 = bound.Equals(IPAddress.Any);
        if (!onlyIPv4 && !bound.Equals(IPAddress.IPv6Any)) return $"{bound}";
        // A container's own address is unreachable from other machines, and it cannot see its host's.
        if (user.InContainer && !ContainerNetwork.IsHost) return $"{IPAddress.Loopback}";
        // Of several addresses, the one that the user has connected to is known to be reachable.
        return Parse(user.SshServer) is { IsIPv6LinkLocal: false } server && !IPAddress.IsLoopback(server)
            && (!onlyIPv4 || server.AddressFamily == AddressFamily.InterNetwork)
            ? $"{server}" : lan.FindOwnAddress(onlyIPv4)?.ToString();
    }

    private static IPAddress? Parse(string text) =>
        IPAddress.TryParse(text, out var address) ? LanAddressClassifier.Unmap(address) : null;

    private static string FormatUrl(string? host, int port) =>
        host is null ? "" : $"http://{new HostAndPort(host, port)}";
}
