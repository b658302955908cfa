using System.Net;
using Microsoft.Extensions.Logging;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>
/// Has the router lead ports of its own to gossip and BitTorrent (UPnP, NAT-PMP), and tells the others which: of two
/// nodes in one home only one can have the usual ports, and a router that was started anew may give others. Asks nobody
/// on loopback.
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
            // A router with another address was started anew, and has forgotten what it was asked for. Some providers
            // show each peer another one.
            var isNew = seenAt is not null && !seenAt.Equals(address);
            if ((isNew || ports.Gossip is null) && now - askedMs >= (isNew ? NewAddressMs : AskAgainMs))
            {
                await engine.Engine.MapPortAsync(server.Port, stopping);
                (askedMs, address) = (now, seenAt);
            }
            // What is asked for anew is away for a moment.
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
        "The router leads its port {Gossip} to gossip, and {Torrent} to BitTorrent (0: none)")]
    private partial void LogMapped(int gossip, int torrent);
}
