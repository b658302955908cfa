using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>
/// Asks the router to forward the gossip and BitTorrent ports (UPnP, NAT-PMP) and announces the external ports. These
/// can vary: only one node in a home gets the default ports, and a restarted router may assign new ones. A port that
/// the owner announces takes precedence. Disabled on loopback.
/// </summary>
internal sealed partial class PortMapper(
    DaemonOptions options, TorrentEngineHost host, AdvertisedEndpoints endpoints, SwarmHandle swarm, Clock clock,
    ReachabilityTracker reachability, ILogger<PortMapper> log)
    : PeriodicLoop(clock)
{
    private const long RetryIntervalMs = 30 * 60_000, NewAddressRetryMs = 5 * 60_000;

    private long _requestedMs = long.MinValue / 2;
    private IPAddress? _address;
    private (int? Gossip, int? Torrent) _seen, _announced;

    protected override bool IsEnabled => !options.IsLoopbackOnly;

    protected override long IntervalMs => 1_000;

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        var now = Clock.Now.MonotonicMs;
        var ports = (
            Gossip: options.AnnouncedGossipPort ?? host.Engine.GetExternalPort(endpoints.LocalPorts.Gossip),
            Torrent: host.Engine.GetExternalPort(host.Engine.ListenPort));
        var publicAddress = swarm.Current?.PublicIPv4;
        _address ??= publicAddress;
        // A new public address means that the router restarted and lost its mappings. Some providers show each peer
        // a different address.
        var isNew = publicAddress is not null && !publicAddress.Equals(_address);
        if ((isNew || ports.Gossip is null) && now - _requestedMs >= (isNew ? NewAddressRetryMs : RetryIntervalMs))
        {
            await host.Engine.MapPortAsync(endpoints.LocalPorts.Gossip, stopping);
            (_requestedMs, _address) = (now, publicAddress);
        }
        reachability.SetRouterAddress(host.Engine.RouterAddress);
        // A mapping disappears briefly while it is renewed, so wait for two equal readings.
        if (ports == _seen && ports != _announced)
        {
            LogMapped(ports.Gossip ?? 0, ports.Torrent ?? 0);
            endpoints.SetMappedPorts(ports.Gossip, ports.Torrent);
            _announced = ports;
        }
        _seen = ports;
    }

    [LoggerMessage(1021, LogLevel.Information,
        "The router forwards port {Gossip} for gossip and port {Torrent} for BitTorrent (0 means not forwarded)")]
    private partial void LogMapped(int gossip, int torrent);
}
