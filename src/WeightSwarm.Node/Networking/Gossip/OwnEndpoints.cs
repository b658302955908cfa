using System.Collections.Immutable;
using System.Net;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>
/// The endpoints this node advertises: the router's mapped ports for IPv4, and its own ports for IPv6.
/// </summary>
internal sealed class OwnEndpoints(DaemonOptions options, GossipServer server, EngineHost engine, Reach reach)
{
    private static readonly AddressRule _public = new(Public: true, Private: false, Loopback: false);

    /// <summary>The current endpoints. 0.0.0.0 and :: stand for the address that peers see.</summary>
    public ImmutableArray<(IPAddress Ip, int GossipPort, int TorrentPort)> Now
    {
        get
        {
            var (gossip, torrent) = (server.Port, engine.Engine.ListenPort);
            var router = reach.Now;
            var (outside, outsideTorrent) = (router.OutsidePort ?? gossip, router.OutsideTorrentPort ?? torrent);
            if (!options.IsEverywhere) return [(options.Listen, outside, outsideTorrent)];
            var all = options.ListenAddresses.Contains(IPAddress.IPv6Any) ? IPv6Addresses.Read() : [];
            var endpoints = ImmutableArray.Create((IPAddress.Any, outside, outsideTorrent));
            // A private address is useful only to peers on that network, and they already see it.
            return all.Count == 0 ? endpoints
                : endpoints.Add((all.FirstOrDefault(_public.Allows) ?? IPAddress.IPv6Any, gossip, torrent));
        }
    }
}
