using System.Net.Sockets;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>
/// Detects changes to this machine's addresses, rebinds BitTorrent and notifies peers. Addresses change when the
/// network comes up after the daemon, when the machine changes networks, when a VPN reconnects, and daily on many home
/// IPv6 connections. libtorrent itself detects only new IPv4 addresses.
/// </summary>
internal sealed partial class LocalAddressMonitor(
    DaemonOptions options, TorrentEngineHost host, NodeDescriptionPublisher description, SwarmHandle swarm,
    Clock clock, ILogger<LocalAddressMonitor> log)
    : PeriodicLoop(clock)
{
    private HashSet<IPAddress> _addresses = [];

    // Read when the service is created, which is before the node first describes itself.
    private BoundNetworkInterface? _bound = BoundInterfaceFinder.Find(options);

    private bool _hasRoute = options.ListensOnAllAddresses && LocalNetworkInterface.ReadAll().Any(i => i.HasGateway);

    protected override bool IsEnabled => options.IsBound || options.ListensOnAllAddresses;

    protected override bool WaitsFirst => !options.IsBound;

    // libtorrent does not listen on a link without a carrier, and a client that is refused waits minutes to try again.
    protected override long IntervalMs => options.IsBound ? 2_000 : _hasRoute ? 10_000 : 1_000;

    protected override void OnStarting()
    {
        if (!options.IsBound) return;
        using var probe = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        if (!LocalNetworkInterface.TryRestrict(probe, "lo")) LogCannotRestrict(options.ListenText);
        if (_bound is null) LogDown(options.ListenText);
    }

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        var hasChanged = options.IsBound ? UpdateInterface() : UpdateAddresses();
        // A missing interface is polled often, so that the node resumes within seconds of its return.
        if (hasChanged || (options.IsBound && _bound is null)) Clock.ReportActivity();
        if (!hasChanged) return;
        await host.Engine.ListenAgainAsync(stopping);
        description.Refresh();
        if (options.IsBound) swarm.Post(new CoreInput.NetworkInterfaceChanged());
    }

    /// <summary>Returns whether the machine's addresses have changed.</summary>
    private bool UpdateAddresses()
    {
        var (before, interfaces) = (_addresses, LocalNetworkInterface.ReadAll());
        _hasRoute = interfaces.Any(i => i.HasGateway);
        _addresses = [.. interfaces.SelectMany(i => i.Addresses).Select(a => a.Ip)];
        return !_addresses.SetEquals(before);
    }

    /// <summary>Returns whether the interface of <c>--listen</c> has changed.</summary>
    private bool UpdateInterface()
    {
        var now = BoundInterfaceFinder.Find(options);
        if (now == _bound) return false;
        _bound = now;
        if (now is null) LogDown(options.ListenText);
        else LogUp(now.Name, now.Addresses);
        return true;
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
