using System.Net.Sockets;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>
/// Detects changes to this machine's addresses, rebinds BitTorrent and notifies peers. Addresses change when the
/// network comes up after the daemon, when the machine changes networks, when a VPN reconnects, and daily on many home
/// IPv6 connections. libtorrent itself detects only new IPv4 addresses.
/// </summary>
internal sealed partial class LocalAddressMonitor(
    DaemonOptions options, TorrentEngineHost engine, NetworkMembershipService network, SwarmHandle swarm,
    Clock clock, ILogger<LocalAddressMonitor> log)
    : BackgroundLoop
{
    private static readonly TimeSpan _pollInterval = TimeSpan.FromSeconds(10),
        _boundPollInterval = TimeSpan.FromSeconds(2);

    // Read when the service is created, which is before the node first describes itself.
    private BoundNetworkInterface? _bound = BoundInterfaceFinder.Find(options);

    protected override Task ExecuteAsync(CancellationToken stopping) =>
        options.IsBound ? FollowInterfaceAsync(stopping) : FollowAllAddressesAsync(stopping);

    private async Task FollowAllAddressesAsync(CancellationToken stopping)
    {
        HashSet<IPAddress> known = [];
        using var timer = new PeriodicTimer(_pollInterval, clock.Time);
        while (await timer.WaitForNextTickAsync(stopping))
        {
            if (!options.ListensOnAllAddresses) continue;
            var now = LocalNetworkInterface.ReadAll().SelectMany(i => i.Addresses).Select(a => a.Ip).ToHashSet();
            if (now.SetEquals(known)) continue;
            known = now;
            await engine.Engine.ListenAgainAsync(stopping);
            network.RefreshDescription();
        }
    }

    private async Task FollowInterfaceAsync(CancellationToken stopping)
    {
        using (var probe = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp))
            if (!LocalNetworkInterface.TryRestrict(probe, "lo"))
                LogCannotRestrict(options.ListenText);
        if (_bound is null) LogDown(options.ListenText);
        while (true)
        {
            await clock.WaitForPollAsync(_boundPollInterval, stopping);
            var now = BoundInterfaceFinder.Find(options);
            if (now == _bound) continue;
            _bound = now;
            if (now is null) LogDown(options.ListenText);
            else LogUp(now.Name, now.Addresses);
            await engine.Engine.ListenAgainAsync(stopping);
            network.RefreshDescription();
            swarm.Post(new CoreInput.NetworkInterfaceChanged());
        }
    }

    [LoggerMessage(1030, LogLevel.Warning,
        "{Listen} is missing or down; nothing is sent to other machines until it is up")]
    private partial void LogDown(string listen);

    [LoggerMessage(1031, LogLevel.Information, "Using the interface {Name} with {Addresses}")]
    private partial void LogUp(string name, IReadOnlyList<IPAddress> addresses);

    [LoggerMessage(1032, LogLevel.Warning,
        "This kernel lets the daemon bind only to an address, not to an interface, so packets from {Listen} may take " +
        "another route; use Linux 5.7 or later, or block that route with a firewall rule")]
    private partial void LogCannotRestrict(string listen);
}
