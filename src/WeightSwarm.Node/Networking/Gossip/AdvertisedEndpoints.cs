using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>The endpoints this node advertises: the router's mapped ports for IPv4, its own for IPv6.</summary>
internal sealed class AdvertisedEndpoints(
    DaemonOptions options, GossipServer server, TorrentEngineHost engine, ReachabilityTracker reach)
{
    private static readonly OriginAddressPolicy _public = new(Public: true, Private: false, Loopback: false);

    /// <summary>The current endpoints. 0.0.0.0 and :: stand for the address that peers see.</summary>
    public ImmutableArray<(IPAddress Ip, int GossipPort, int TorrentPort)> Current
    {
        get
        {
            var (gossip, torrent) = (server.Port, engine.Engine.ListenPort);
            var router = reach.Current;
            var (externalGossip, externalTorrent) =
                (router.ExternalPort ?? gossip, router.ExternalTorrentPort ?? torrent);
            if (!options.ListensOnAllAddresses) return [(options.Listen, externalGossip, externalTorrent)];
            var all = options.ListenAddresses.Contains(IPAddress.IPv6Any) ? LocalIPv6Addresses.Read() : [];
            var endpoints = ImmutableArray.Create((IPAddress.Any, externalGossip, externalTorrent));
            // A private address is useful only to peers on that network, and they already see it.
            return all.Count == 0 ? endpoints
                : endpoints.Add((all.FirstOrDefault(_public.Allows) ?? IPAddress.IPv6Any, gossip, torrent));
        }
    }
}
