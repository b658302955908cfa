using System.Net;
using System.Net.NetworkInformation;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>
/// Sees when this machine gets other addresses: at a start before the network is there, with another network, and over
/// IPv6 at many homes every day. BitTorrent then listens on them, and the others are told. (libtorrent itself notices
/// new addresses of IPv4 alone.)
/// </summary>
internal sealed class AddressWatch(
    DaemonOptions options, EngineHost engine, NetworkService network, Clock clock, HostFailure failure)
    : BackgroundLoop(failure)
{
    private static readonly TimeSpan _look = TimeSpan.FromSeconds(10);

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        HashSet<IPAddress> known = [];
        using var timer = new PeriodicTimer(_look, clock.Time);
        while (await timer.WaitForNextTickAsync(stopping))
        {
            if (!options.IsEverywhere) continue;
            var now = Addresses();
            if (now.SetEquals(known)) continue;
            known = now;
            await engine.Engine.ListenAgainAsync(stopping);
            network.DescribeAgain();
        }
    }

    private static HashSet<IPAddress> Addresses()
    {
        try
        {
            return [.. NetworkInterface.GetAllNetworkInterfaces()
                .Where(i => i.OperationalStatus is OperationalStatus.Up or OperationalStatus.Unknown)
                .SelectMany(i => i.GetIPProperties().UnicastAddresses).Select(a => a.Address)];
        }
        catch (NetworkInformationException)
        {
            // An interface that went while we looked: the next look finds the rest.
            return [];
        }
    }
}
