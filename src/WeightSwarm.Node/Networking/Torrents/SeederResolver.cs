using System.Net.Sockets;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>Resolves seeders that are given as HOST:PORT, such as those of <c>--peer</c>.</summary>
public sealed class SeederResolver(DaemonOptions network, TimeProvider time)
{
    private const int MaxSeeders = 64;
    private static readonly TimeSpan _lookupTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Whether a HOST:PORT is on this machine. Host names are not resolved.</summary>
    public static bool IsLoopback(string peer) => HostAndPort.Parse(peer) is { } parsed
        && (parsed.EndPoint is { } at ? IPAddress.IsLoopback(at.Address) : parsed.Host == "localhost");

    /// <summary>Returns the seeders' addresses. Names that do not resolve are left out.</summary>
    public async Task<IReadOnlyList<IPEndPoint>> ResolveAsync(
        IEnumerable<string> seeders, CancellationToken cancellation)
    {
        var allowed = seeders.Where(seeder => !network.IsLoopbackOnly || IsLoopback(seeder)).Take(MaxSeeders);
        var found = await Task.WhenAll(allowed.Select(HostAndPort.Parse).OfType<HostAndPort>()
            .Select(seeder => ResolveOneAsync(seeder, cancellation)));
        return [.. found.SelectMany(addresses => addresses).Distinct()];
    }

    private async Task<IEnumerable<IPEndPoint>> ResolveOneAsync(HostAndPort seeder, CancellationToken cancellation)
    {
        try
        {
            var addresses = await new InterfaceBoundConnector(network).ResolveAsync(seeder.Host, cancellation)
                .WaitAsync(_lookupTimeout, time, cancellation);
            return addresses.Select(address => new IPEndPoint(address, seeder.Port));
        }
        catch (Exception e) when (e is SocketException or TimeoutException)
        {
            return [];
        }
    }
}
