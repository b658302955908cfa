using System.Net;
using Microsoft.Extensions.Logging;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>
/// Asks the router to forward the gossip and BitTorrent ports (UPnP, NAT-PMP) and announces the external ports. These
/// can vary: only one node in a home gets the default ports, and a restarted router may assign new ones. Disabled on
/// loopback.
/// </summary>
internal sealed partial class PortMapper(
    DaemonOptions options, EngineHost engine, GossipServer server, NetworkService network, SwarmInbox inbox,
    Reach reach, Clock clock, HostFailure failure, ILogger<PortMapper> log) : BackgroundLoop(failure)
{
    private const long AskAgainMs = 30 * 60_000, NewAddressMs = 5 * 60_000;

    private static readonly TimeSpan _look = TimeSpan.FromSeconds(1);

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        if (options.StaysOnLoopback)
        {
            await Task.Delay(Timeout.InfiniteTimeSpan, clock.Time, stopping);
            return;
        }
        var askedMs = long.MinValue / 2;
        IPAddress? address = null;
        (int? Gossip, int? Torrent) seen = (null, null), told = seen;
        while (true)
        {
            var now = clock.Now.MonotonicMs;
            var ports = (Gossip: OutsidePortOf(server.Port), Torrent: OutsidePortOf(engine.Engine.ListenPort));
            var seenAt = await inbox.AskAsync(core => core?.PublicIPv4, stopping);
            address ??= seenAt;
            // A new public address means that the router restarted and lost its mappings. Some providers show each peer
            // a different address.
            var isNew = seenAt is not null && !seenAt.Equals(address);
            if ((isNew || ports.Gossip is null) && now - askedMs >= (isNew ? NewAddressMs : AskAgainMs))
            {
                await engine.Engine.MapPortAsync(server.Port, stopping);
                (askedMs, address) = (now, seenAt);
            }
            // A mapping disappears briefly while it is renewed, so wait for two equal readings.
            if (ports == seen && ports != told)
            {
                LogMapped(ports.Gossip ?? 0, ports.Torrent ?? 0);
                reach.SetOutsidePorts(ports.Gossip, ports.Torrent);
                network.DescribeAgain();
                told = ports;
            }
            seen = ports;
            await Task.Delay(_look, clock.Time, stopping);
        }
    }

    private int? OutsidePortOf(int port) => engine.Engine.OutsidePortOf(port);

    [LoggerMessage(1021, LogLevel.Information,
        "The router forwards port {Gossip} for gossip and port {Torrent} for BitTorrent (0: none)")]
    private partial void LogMapped(int gossip, int torrent);
}
