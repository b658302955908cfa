using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>
/// Asks the router to forward the gossip and BitTorrent ports (UPnP, NAT-PMP) and announces the external ports. These
/// can vary: only one node in a home gets the default ports, and a restarted router may assign new ones. A port that
/// the owner announces takes precedence. Disabled on loopback.
/// </summary>
internal sealed partial class PortMapper(
    DaemonOptions options, TorrentEngineHost engine, GossipServer server, NetworkMembershipService network,
    SwarmHandle swarm, ReachabilityTracker reach, Clock clock,
    ILogger<PortMapper> log)
    : BackgroundLoop
{
    private const long RetryIntervalMs = 30 * 60_000, NewAddressRetryMs = 5 * 60_000;

    private static readonly TimeSpan _pollInterval = TimeSpan.FromSeconds(1);

    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        if (options.IsLoopbackOnly) await Task.Delay(Timeout.InfiniteTimeSpan, clock.Time, stopping);
        var requestedMs = long.MinValue / 2;
        IPAddress? address = null;
        (int? Gossip, int? Torrent) seen = (null, null), announced = seen;
        while (true)
        {
            var now = clock.Now.MonotonicMs;
            var ports = (
                Gossip: options.AnnouncedGossipPort ?? engine.Engine.GetExternalPort(server.Port),
                Torrent: engine.Engine.GetExternalPort(engine.Engine.ListenPort));
            var publicAddress = await swarm.QueryAsync(core => core?.PublicIPv4, stopping);
            address ??= publicAddress;
            // A new public address means that the router restarted and lost its mappings. Some providers show each peer
            // a different address.
            var isNew = publicAddress is not null && !publicAddress.Equals(address);
            if ((isNew || ports.Gossip is null) && now - requestedMs >= (isNew ? NewAddressRetryMs : RetryIntervalMs))
            {
                await engine.Engine.MapPortAsync(server.Port, stopping);
                (requestedMs, address) = (now, publicAddress);
            }
            // A mapping disappears briefly while it is renewed, so wait for two equal readings.
            if (ports == seen && ports != announced)
            {
                LogMapped(ports.Gossip ?? 0, ports.Torrent ?? 0);
                reach.SetExternalPorts(ports.Gossip, ports.Torrent);
                network.RefreshDescription();
                announced = ports;
            }
            seen = ports;
            await clock.WaitForPollAsync(_pollInterval, stopping);
        }
    }

    [LoggerMessage(1021, LogLevel.Information,
        "The router forwards port {Gossip} for gossip and port {Torrent} for BitTorrent (0 means not forwarded)")]
    private partial void LogMapped(int gossip, int torrent);
}
