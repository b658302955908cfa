using System.Net.Sockets;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Import.Sites;
using WeightSwarm.Node.Networking.Finding;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Anywhere.Searching;

/// <summary>
/// Decides how the gateways that strangers name are used. A request goes only to the public address that answered the
/// search, so that a stranger cannot direct this machine at anyone else.
/// </summary>
public static class FoundGateways
{
    // A gateway may be the only source. Its Retry-After grows to minutes for the sake of clients that give up early.
    private const long MaxBackoffMs = 10_000;

    private static readonly OutboundAddressPolicy _public = new(Public: true, Private: false, Loopback: false),
        _nowhere = new(Public: false, Private: false, Loopback: false);

    private static readonly TimeSpan _stepTimeout = TimeSpan.FromSeconds(2.5);

    /// <summary>Lists the web seeds of the copies that have a torrent.</summary>
    public static IEnumerable<ListedWebSeed> ListWebSeeds(
        IEnumerable<FoundCopy> copies, ModelContent content, DaemonOptions network)
    {
        foreach (var copy in copies.Where(one => one.Commit.ModelId == content.Entry.ModelId))
            foreach (var gateway in copy.Gateways)
                if (gateway.GetFolder(content) is { } folder)
                    yield return new(folder, CreateRouter(gateway, copy.Holder.Address, network), IsOrigin: false)
                    {
                        MaxBackoffMs = MaxBackoffMs,
                    };
    }

    /// <summary>
    /// Returns the gateway's own port if it is open, or else its reverse proxies. A web seed behind a firewall would
    /// hold back the pieces that it was asked for.
    /// </summary>
    internal static async Task<IReadOnlyList<GatewayUrl>> SelectAsync(
        FinderListing listing, DaemonOptions network, TimeProvider time, CancellationToken cancellation)
    {
        var (holder, connector) = (listing.Seeder.Address, new InterfaceBoundConnector(network));
        if (listing.GatewayPort is 0 or > IPEndPoint.MaxPort || !_public.Allows(holder)) return [];
        var direct = new IPEndPoint(holder, (int)listing.GatewayPort);
        using var socket = await TryAsync(token => connector.ConnectAsync(direct, token), time, cancellation);
        if (socket is not null) return GatewayUrl.ParseAll([$"http://{direct}"]);
        return await SelectUrlsAsync(
            listing, host => TryAsync(token => connector.ResolveAsync(host, token), time, cancellation));
    }

    /// <summary>
    /// Returns the URLs whose host has the holder's address. Errors are recorded by host, so a borrowed name would
    /// otherwise make this machine avoid its real server.
    /// </summary>
    internal static async Task<IReadOnlyList<GatewayUrl>> SelectUrlsAsync(
        FinderListing listing, Func<string, Task<IPAddress[]?>> resolve)
    {
        var urls = GatewayUrl.ParseAll(listing.GatewayUrls.Take(SiteCatalogueCodec.MaxGateways))
            .Where(url => PublicCommits.IsPublicHost(GetHost(url))).ToList();
        var addresses = await Task.WhenAll(urls.Select(url => resolve(GetHost(url))));
        return [.. urls.Where((_, index) => Array.IndexOf(addresses[index] ?? [], listing.Seeder.Address) >= 0)];
    }

    /// <summary>Creates a connector that resolves no name, and follows no redirect to another host.</summary>
    internal static OutboundHttpConnector CreateRouter(GatewayUrl gateway, IPAddress holder, DaemonOptions network)
    {
        IPAddress[] addresses = _public.Allows(holder) ? [holder] : [];
        return new(() => _nowhere, new InterfaceBoundConnector(network)) { Pinned = (GetHost(gateway), addresses) };
    }

    private static string GetHost(GatewayUrl gateway) => new Uri($"{gateway}").IdnHost;

    private static async Task<T?> TryAsync<T>(
        Func<CancellationToken, Task<T>> step, TimeProvider time, CancellationToken cancellation)
        where T : class
    {
        using var timeout = new CancellationTokenSource(_stepTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            // The system's resolver cannot be cancelled.
            return await step(either.Token).WaitAsync(either.Token);
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException or ArgumentException)
        {
            cancellation.ThrowIfCancellationRequested();
            return null;
        }
    }
}
