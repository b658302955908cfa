using System.Net.Sockets;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>
/// The seeders of one download that were given as HOST:PORT, such as those of <c>--peer</c>. A node on loopback keeps
/// only those on this machine. Add them all before the download starts.
/// </summary>
public sealed class SeederList(DaemonOptions network, TimeProvider time)
{
    private const int MaxSeeders = 64;
    private static readonly TimeSpan _lookupTimeout = TimeSpan.FromSeconds(5);

    private readonly List<(string[] Names, Func<IPAddress, bool> IsAllowed)> _groups = [];

    /// <summary>The addresses that the seeders had when they were added.</summary>
    public IReadOnlyList<IPEndPoint> Known { get; private set; } = [];

    /// <summary>Looks up more addresses to dial, repeatedly while no data arrives. It must check them itself.</summary>
    public Func<CancellationToken, Task<IReadOnlyCollection<IPEndPoint>>>? FindMore { get; init; }

    /// <summary>Whether a HOST:PORT is on this machine. Host names are not resolved.</summary>
    public static bool IsLoopback(string peer) => HostAndPort.Parse(peer) is { } parsed
        && (parsed.EndPoint is { } at ? IPAddress.IsLoopback(at.Address) : parsed.Host == "localhost");

    /// <summary>Resolves seeders, and keeps the allowed addresses. Names that do not resolve are tried later.</summary>
    public async Task AddAsync(
        IEnumerable<string> seeders, Func<IPAddress, bool> isAllowed, CancellationToken cancellation)
    {
        string[] names = [.. seeders.Where(seeder => !network.IsLoopbackOnly || IsLoopback(seeder)).Take(MaxSeeders)];
        _groups.Add((names, isAllowed));
        Known = [.. Known.Union(await ResolveAsync(names, isAllowed, cancellation))];
    }

    /// <summary>Resolves the seeders' names again, because a home's address may have changed.</summary>
    internal async Task<IReadOnlyCollection<IPEndPoint>> FindAsync(CancellationToken cancellation)
    {
        var found = await Task.WhenAll(_groups.Select(one => ResolveAsync(one.Names, one.IsAllowed, cancellation)));
        var more = FindMore is null ? [] : await FindMore(cancellation);
        return [.. found.SelectMany(addresses => addresses).Union(more)];
    }

    private async Task<IEnumerable<IPEndPoint>> ResolveAsync(
        string[] names, Func<IPAddress, bool> isAllowed, CancellationToken cancellation)
    {
        var found = await Task.WhenAll(names.Select(HostAndPort.Parse).OfType<HostAndPort>()
            .Select(seeder => ResolveOneAsync(seeder, cancellation)));
        return found.SelectMany(addresses => addresses).Where(seeder => isAllowed(seeder.Address));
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
