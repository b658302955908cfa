using System.Net.NetworkInformation;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>
/// Detects changes to this machine's addresses, rebinds BitTorrent and notifies peers. Addresses change when the
/// network comes up after the daemon, when the machine changes networks, and daily on many home IPv6 connections.
/// libtorrent itself detects only new IPv4 addresses.
/// </summary>
internal sealed class LocalAddressMonitor(
    DaemonOptions options, TorrentEngineHost engine, NetworkMembershipService network, Clock clock,
    BackgroundFailureHandler failure)
    : BackgroundLoop(failure)
{
    private static readonly TimeSpan _pollInterval = TimeSpan.FromSeconds(10);

    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        HashSet<IPAddress> known = [];
        using var timer = new PeriodicTimer(_pollInterval, clock.Time);
        while (await timer.WaitForNextTickAsync(stopping))
        {
            if (!options.ListensOnAllAddresses) continue;
            var now = GetLocalAddresses();
            if (now.SetEquals(known)) continue;
            known = now;
            await engine.Engine.ListenAgainAsync(stopping);
            network.RefreshDescription();
        }
    }

    private static HashSet<IPAddress> GetLocalAddresses()
    {
        try
        {
            return [.. NetworkInterface.GetAllNetworkInterfaces()
                .Where(i => i.OperationalStatus is OperationalStatus.Up or OperationalStatus.Unknown)
                .SelectMany(i => i.GetIPProperties().UnicastAddresses).Select(a => a.Address)];
        }
        catch (NetworkInformationException)
        {
            // An interface disappeared during the scan; the next poll finds the others.
            return [];
        }
    }
}
