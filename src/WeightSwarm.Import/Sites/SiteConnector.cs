using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Sites;

/// <summary>Decides which addresses the daemon may contact for a site that its owner has named.</summary>
internal static class SiteConnector
{
    /// <summary>Creates the connector for the site whose folder is <paramref name="root"/>.</summary>
    public static OutboundHttpConnector Create(Uri root, DaemonOptions options) => HubClient.CreateRouter(
        options.LocalOrigins || IsLocal(root) ? new HubServerUrl(root) : HubServerUrl.Public, options);

    /// <summary>Whether a URL is evidently local. Any other site must not lead the daemon into its LAN.</summary>
    public static bool IsLocal(Uri url) => IPAddress.TryParse(url.IdnHost, out var address)
        ? !new OutboundAddressPolicy(Public: true, Private: false, Loopback: false).Allows(address)
        : url.IdnHost.Split('.') is [_] or [.., "local" or "lan" or "internal"] or [.., "home", "arpa"];
}
