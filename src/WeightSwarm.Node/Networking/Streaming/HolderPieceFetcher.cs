using Microsoft.Extensions.Hosting;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Tunnels;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Networking.Streaming;

/// <summary>
/// Connects each model's <see cref="BlockQueue"/> to its holders, through tunnels that they treat as outsiders. The
/// torrent engine cannot do this, because it never fetches a piece again once it has had it. Thread-safe.
/// </summary>
public sealed class HolderPieceFetcher(
    SwarmHandle swarm, TunnelDialer dialer, TunnelTransport transport, GatewayTraffic traffic,
    IHostApplicationLifetime lifetime, Clock clock)
{
    private const int MaxHoldersPerSlice = 8;

    private static readonly TimeSpan _interval = TimeSpan.FromMilliseconds(500), _retryDelay = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly Dictionary<(Hash256 Model, int PiecesPerSlice), BlockQueue> _queues = [];
    private readonly Dictionary<HolderPipeline, HolderConnection> _connections = [];

    /// <summary>Adds a request to its model's queue. The requests of one visitor share one turn.</summary>
    public PieceDemand AddDemand(ModelContent content, IPAddress visitor)
    {
        lock (_lock)
        {
            if (_queues.TryGetValue(GetKey(content), out var queue)) return queue.Add(visitor);
            _queues[GetKey(content)] = queue = new BlockQueue(content.Entry.PiecesPerSlice, clock.Time);
            _ = Task.Run(() => ServeAsync(content, queue, lifetime.ApplicationStopping));
            return queue.Add(visitor);
        }
    }

    private static (Hash256, int) GetKey(ModelContent content) => (content.Entry.ModelId, content.Entry.PiecesPerSlice);

    private async Task ServeAsync(ModelContent content, BlockQueue queue, CancellationToken stopping)
    {
        var (model, leaves) = (content.Entry.ModelId, Task.CompletedTask);
        try
        {
            while (!TryRemove(content, queue, evenIfUsed: false))
            {
                var snapshot = await swarm.GetSnapshotAsync(stopping);
                foreach (var slice in queue.ListWantedSlices())
                {
                    var holders = queue.SetHolders(slice, [.. ModelSourceFinder.GetSources(snapshot, model, [slice])]);
                    Connect(content.Metainfo, queue, holders);
                }
                if (leaves.IsCompleted) leaves = FetchLeavesAsync(model, queue, stopping);
                await queue.Changed.WaitAsync(Task.Delay(_interval, clock.Time, stopping));
            }
        }
        catch
        {
            // The next request must not join a queue that nothing serves.
            TryRemove(content, queue, evenIfUsed: true);
            throw;
        }
    }

    private bool TryRemove(ModelContent content, BlockQueue queue, bool evenIfUsed)
    {
        lock (_lock)
        {
            var isUsed = queue.HasDemands || _connections.Values.Any(connection => connection.Queue == queue);
            return (evenIfUsed || !isUsed) && _queues.Remove(GetKey(content));
        }
    }

    private void Connect(Metainfo metainfo, BlockQueue queue, IReadOnlyList<HolderPipeline> holders)
    {
        lock (_lock)
        {
            var open = holders.Count(holder => _connections.GetValueOrDefault(holder) is { IsClosing: false });
            foreach (var holder in holders.Where(one => !_connections.ContainsKey(one)).OrderBy(one => one.HasFailed))
            {
                if (open >= MaxHoldersPerSlice) return;
                // Only spare tunnels are used, so that members' fetches get one.
                if (!dialer.HasSpareSlot(holder.Id) && !TryCloseOne(holder.Id, isFirst: open == 0)) continue;
                if (transport.Quota.TryTake(holder.Id) is not { } slot) continue;
                var connection = _connections[holder] = new(metainfo, queue, holder, traffic, clock.Time);
                _ = Task.Run(() => RunAsync(connection, metainfo.InfoHashV2, slot));
                open++;
            }
        }
    }

    /// <summary>Closes an idle connection. For a slice's first holder, one that only adds speed will do.</summary>
    private bool TryCloseOne(NodeId forHolder, bool isFirst)
    {
        var spare = _connections.Values
            .Where(open => !open.IsClosing && !open.Queue.Needs(open.Holder, alone: isFirst))
            .OrderBy(open => open.Holder.Id != forHolder).ThenBy(open => open.Queue.Needs(open.Holder))
            .FirstOrDefault();
        spare?.Close();
        return spare is not null;
    }

    private async Task RunAsync(HolderConnection connection, Hash256 model, IDisposable slot)
    {
        try
        {
            using (slot)
                await connection.RunAsync(
                    token => OpenAsync(connection.Holder.Id, model, [], token), lifetime.ApplicationStopping);
            // A failed connection stays listed for a while, so that visitors cannot make the node dial in a loop.
            if (connection.Holder.HasFailed) await Task.Delay(_retryDelay, clock.Time);
        }
        finally
        {
            lock (_lock) _connections.Remove(connection.Holder);
        }
    }

    private async Task FetchLeavesAsync(Hash256 model, BlockQueue queue, CancellationToken stopping)
    {
        foreach (var holder in queue.ListLeafSources())
        {
            using var slot = transport.Quota.TryTake(holder.Id);
            var pieces = slot is null ? [] : queue.PullLeafRequests(holder, IBlockHashSender.MaxPieces);
            if (pieces.Count == 0) continue;
            holder.LacksLeaves = !await TryFetchLeavesAsync(holder.Id, model, pieces, stopping);
            return;
        }
    }

    private async Task<bool> TryFetchLeavesAsync(
        NodeId holder, Hash256 model, List<PieceDownload> pieces, CancellationToken stopping)
    {
        try
        {
            using var tunnel = await OpenAsync(holder, model, pieces.ConvertAll(one => (uint)one.Piece), stopping);
            if (tunnel is null) return false;
            foreach (var piece in pieces)
            {
                using var timeout = TunnelTransport.CreateSetupTimeout(stopping);
                var reply = await tunnel.Stream.ReadMessageAsync(
                    BlockHashes.Parser, timeout.Token, IBlockHashSender.MaxMessageBytes);
                piece.OfferLeaves(reply.Hashes.Span);
                await traffic.OnReceivedAsync(reply.Hashes.Length, stopping);
            }
            return true;
        }
        catch (Exception e) when (StreamSplice.IsDisconnect(e))
        {
            return false;
        }
    }

    private Task<TunnelConnection?> OpenAsync(
        NodeId holder, Hash256 model, List<uint> hashPieces, CancellationToken cancellation) => dialer.OpenAsync(
        holder, model, TunnelRouting.DirectFirst, relay: null, cancellation, forOutsiders: true, hashPieces);
}
