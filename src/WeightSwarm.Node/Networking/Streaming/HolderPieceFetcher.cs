using Microsoft.Extensions.Hosting;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Tunnels;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Streaming;

/// <summary>
/// Fetches single pieces for the public gateway, through tunnels that the holders treat as outsiders. The torrent
/// engine cannot do this, because it never fetches a piece again once it has had it. Thread-safe.
/// </summary>
public sealed class HolderPieceFetcher(
    SwarmHandle swarm, TunnelDialer dialer, TunnelTransport transport, GatewayTraffic traffic,
    IHostApplicationLifetime lifetime, Clock clock)
{
    private const int MaxHoldersPerPiece = 4;

    private static readonly TimeSpan _retryDelay = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private readonly Dictionary<(NodeId Holder, Hash256 Model), HolderConnection> _connections = [];

    /// <summary>
    /// Writes a piece from the holder that is expected to be quickest, trying others if it fails. Returns the verified
    /// hashes of its 16 KiB blocks; null if no holder supplies it intact now.
    /// </summary>
    /// <exception cref="IOException"><paramref name="write"/> failed.</exception>
    public async Task<byte[]?> FetchAsync(
        ModelContent content, PieceRequest request, PieceBlockWriter write, CancellationToken cancellation)
    {
        var (entry, piece) = (content.Entry, request.Piece);
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        var holders = ModelSourceFinder.GetSources(snapshot, entry.ModelId, [entry.GetSliceIndex(piece)]).ToList();
        while (StartFetch(holders, content.Metainfo, request, write, cancellation) is { } fetch)
            if (await fetch is { } leaves && PieceHashCheck.HasLeaves(content.Metainfo, piece, leaves)) return leaves;
        return null;
    }

    /// <summary>Takes the best of the <paramref name="holders"/> out of the list; null if none is usable.</summary>
    private Task<byte[]?>? StartFetch(
        List<NodeId> holders, Metainfo metainfo, PieceRequest request, PieceBlockWriter write,
        CancellationToken cancellation)
    {
        lock (_lock)
        {
            var usable = holders.Select(id => (Id: id, Connection: FindConnection(id, metainfo.InfoHashV2)))
                .Where(holder => holder.Connection is not { HasFailed: true })
                .OrderBy(holder => holder.Connection is null).Take(MaxHoldersPerPiece)
                .OrderBy(holder => holder.Connection?.EstimateWait() ?? TimeSpan.Zero).ToList();
            foreach (var (id, connection) in usable)
            {
                holders.Remove(id);
                if ((connection ?? TryConnect(id, metainfo)) is { } chosen)
                    return chosen.FetchAsync(request, write, cancellation);
            }
            return null;
        }
    }

    private HolderConnection? FindConnection(NodeId holder, Hash256 model) =>
        _connections.GetValueOrDefault((holder, model)) is { IsRetired: false } connection ? connection : null;

    private HolderConnection? TryConnect(NodeId holder, Metainfo metainfo)
    {
        // Only spare tunnels are used, so that members' fetches get one. An idle connection gives way to another model.
        if (!dialer.HasSpareSlot(holder) && !_connections.OrderBy(open => open.Key.Holder != holder)
            .Any(open => open.Value.TryRetire())) return null;
        if (transport.Quota.TryTake(holder) is not { } slot) return null;
        var connection = new HolderConnection(metainfo, traffic, clock.Time);
        _connections[(holder, metainfo.InfoHashV2)] = connection;
        _ = Task.Run(() => RunAsync(connection, holder, metainfo.InfoHashV2, slot));
        return connection;
    }

    private async Task RunAsync(HolderConnection connection, NodeId holder, Hash256 model, IDisposable slot)
    {
        try
        {
            using (slot)
                await connection.RunAsync(
                    token => dialer.OpenAsync(
                        holder, model, TunnelRouting.DirectFirst, relay: null, token, forOutsiders: true),
                    lifetime.ApplicationStopping);
            // A failed connection stays listed for a while, so that visitors cannot make the node dial in a loop.
            if (connection.HasFailed) await Task.Delay(_retryDelay, clock.Time);
        }
        finally
        {
            lock (_lock)
                if (_connections.GetValueOrDefault((holder, model)) == connection) _connections.Remove((holder, model));
        }
    }
}
