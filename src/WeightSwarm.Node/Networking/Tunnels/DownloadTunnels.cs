using WeightSwarm.Core.Replication.Transfers;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Networking.Tunnels;

/// <summary>An online node that has a wanted slice.</summary>
/// <param name="Id">The node.</param>
/// <param name="IsDialable">Whether it accepts incoming connections.</param>
/// <param name="HasDirectRoute">Whether it or this node does, so that a tunnel needs no relay.</param>
/// <param name="Addresses">The addresses of its torrent engine.</param>
internal sealed record ReplicaHolder(
    NodeId Id, bool IsDialable, bool HasDirectRoute, IReadOnlyList<IPEndPoint> Addresses);

/// <summary>
/// The tunnels of one download. It opens some while no data arrives, and others for as long as its
/// <see cref="SlowPathProbe"/> wants them. A tunnel that stands in for a direct connection is closed once there is one.
/// </summary>
internal sealed class DownloadTunnels(TunnelDialer dialer, Hash256 model)
{
    private const int HoldersPerStall = 2, MaxStallTunnels = 4;
    private const int MaxTrialTunnels = 9;

    // On a shorter path, TCP recovers from packet loss quickly enough.
    private const uint LongPathRttUs = 10_000;

    // Linux's default send buffer of 4 MiB keeps about 2.8 MB in flight.
    private const long FullWindowBytes = 1_500_000;

    private readonly SlowPathProbe _probe = new();
    private readonly Dictionary<NodeId, (int Count, long LastMs)> _opened = [];
    // Oldest first.
    private readonly List<OpenTunnel> _tunnels = [];

    public TunnelRetrySchedule Schedule { get; } = new();

    /// <summary>When the download last asked for connections, in monotonic milliseconds.</summary>
    public long UsedMs { get; set; }

    /// <summary>Closes the tunnels that are no longer needed, and opens those that are due.</summary>
    /// <param name="engine">The download's engine.</param>
    /// <param name="status">Its current status, with which <see cref="Schedule"/> has been updated.</param>
    /// <param name="holders">The download's sources.</param>
    /// <param name="overdue">The holders for which the download has waited long enough without any data.</param>
    /// <param name="ownLimit">This node's download limit in bytes per second; 0 is unlimited.</param>
    /// <param name="cancellation">Cancels the calls to the engine.</param>
    public async Task UpdateAsync(
        ITorrentEngine engine, TorrentStatus status, List<ReplicaHolder> holders, List<ReplicaHolder> overdue,
        long ownLimit, CancellationToken cancellation)
    {
        var peers = await engine.GetPeersAsync(status.Key, cancellation) ?? [];
        foreach (var open in _tunnels) open.CountReceived(peers);
        if (status is not { State: TorrentState.Downloading, Peers: > 0 } || Schedule.ActiveMs == 0)
            _probe.RestartMeasurement();
        var isMeasured = _probe.Update(status.TotalDownloadedBytes, Schedule.UpdatedMs);

        var direct = FindConnected(holders, peers);
        Close(open => open.Tunnel.HasEnded || open.Trial is { HasEnded: true }
            || open.Routing == TunnelRouting.DirectFirst && direct.Contains(open.Holder));

        var opened = OpenForStall(overdue.Select(holder => holder.Id).Except(direct).Except(GetTunnelled()));
        if (opened.Count == 0 && isMeasured
            && _probe.StartTrial(ListOptions(holders, peers), ownLimit, Schedule.UpdatedMs) is { } trial)
            opened = OpenForTrial(trial, direct);
        foreach (var tunnel in opened) await engine.ConnectPeerAsync(status.Key, tunnel.Address, cancellation);
    }

    public void CloseAll() => Close(_ => true);

    /// <summary>
    /// Returns the holders that are connected directly. A router may change the port, so the address alone identifies a
    /// holder, unless several share it.
    /// </summary>
    private static HashSet<NodeId> FindConnected(List<ReplicaHolder> holders, IEnumerable<TorrentPeer> peers)
    {
        var byAddress = holders
            .SelectMany(holder => holder.Addresses.Select(endpoint => (holder.Id, Endpoint: endpoint)))
            .ToLookup(holder => holder.Endpoint.Address);
        // A peer that is still connecting has no pieces yet.
        return [.. peers.Where(peer => peer.Pieces > 0).SelectMany(peer => byAddress[peer.Address.Address]
            .Where(holder => holder.Endpoint.Equals(peer.Address) || byAddress[peer.Address.Address].Count() == 1)
            .Select(holder => holder.Id))];
    }

    private HashSet<NodeId> GetTunnelled() => [.. _tunnels.Select(open => open.Holder)];

    private IEnumerable<PathOption> ListOptions(List<ReplicaHolder> holders, IReadOnlyList<TorrentPeer> peers)
    {
        var direct = FindConnected(holders, peers);
        var overTcp = FindConnected(holders, peers.Where(peer => !peer.IsUtp));
        var tunnelled = GetTunnelled();
        var longPaths = TcpSocket.ReadAll().Where(socket => socket.Info.MinRtt is >= LongPathRttUs and < uint.MaxValue)
            .ToLookup(socket => socket.Peer, socket => socket.Info);
        // The random order spreads the downloaders over the holders.
        foreach (var holder in holders.Shuffle())
        {
            var isDirect = direct.Contains(holder.Id);
            if (!isDirect && !tunnelled.Contains(holder.Id))
            {
                yield return new PathOption(PathKind.OtherHolder, holder.Id);
                continue;
            }
            var paths = holder.Addresses.SelectMany(endpoint => longPaths[endpoint.Address]).ToList();
            var isWindowFull = paths.Exists(path => _probe.Rate * path.MinRtt / 1_000_000 >= FullWindowBytes);
            if (isDirect && holder.HasDirectRoute && (isWindowFull || !overTcp.Contains(holder.Id)))
                yield return new PathOption(PathKind.Widening, holder.Id);
            // This node cannot see the losses beyond a relay.
            if (!isDirect || paths.Exists(path => path.OutOfOrderPackets > 0))
                yield return new PathOption(PathKind.Parallel, holder.Id);
            yield return new PathOption(PathKind.Detour, holder.Id);
        }
    }

    private List<TorrentTunnel> OpenForStall(IEnumerable<NodeId> candidates)
    {
        var chosen = candidates.Shuffle()
            .OrderBy(holder => _opened.TryGetValue(holder, out var earlier) ? earlier.LastMs : long.MinValue)
            .Take(HoldersPerStall).ToList();
        List<TorrentTunnel> opened = [];
        foreach (var holder in chosen)
            if (TryOpen(holder, TunnelRouting.DirectFirst, trial: null) is { } tunnel) opened.Add(tunnel);
        if (opened.Count == 0) return opened;
        Schedule.OnOpened();
        _probe.RestartMeasurement();
        // None of the older tunnels is delivering anything.
        Close(_tunnels.Where(open => open.Trial is null).SkipLast(MaxStallTunnels).ToList().Contains);
        return opened;
    }

    private List<TorrentTunnel> OpenForTrial(PathTrial trial, HashSet<NodeId> direct)
    {
        var perHolder = trial.Kind switch
        {
            PathKind.OtherHolder or PathKind.Widening => 3,
            PathKind.Parallel => 4,
            _ => 1,
        };
        List<TorrentTunnel> opened = [];
        foreach (var holder in Enumerable.Repeat(trial.Holders, perHolder).SelectMany(all => all).Take(MaxTrialTunnels))
        {
            var isOptional = trial.Kind is PathKind.Widening or PathKind.Parallel
                || opened.Exists(tunnel => tunnel.Holder == holder);
            if (isOptional && !dialer.HasSpareSlot(holder)) continue;
            var routing = direct.Contains(holder) ? TunnelRouting.DirectOnly : TunnelRouting.DirectFirst;
            if (trial.Kind == PathKind.Detour) routing = TunnelRouting.RelayFirst;
            if (TryOpen(holder, routing, trial) is { } tunnel) opened.Add(tunnel);
        }
        return opened;
    }

    /// <summary>Opens a tunnel. Each one to the same holder prefers another relay, so no slow relay gets all.</summary>
    private TorrentTunnel? TryOpen(NodeId holder, TunnelRouting routing, PathTrial? trial)
    {
        var count = _opened.GetValueOrDefault(holder).Count;
        _opened[holder] = (count + 1, Schedule.UpdatedMs);
        if (dialer.TryListen(holder, model, routing, relayTurn: count) is not { } tunnel) return null;
        _tunnels.Add(new OpenTunnel(tunnel, routing, trial));
        return tunnel;
    }

    private void Close(Predicate<OpenTunnel> shouldClose)
    {
        foreach (var open in _tunnels.FindAll(shouldClose))
        {
            open.Tunnel.Dispose();
            _tunnels.Remove(open);
        }
    }

    /// <summary>A tunnel, and the trial that it belongs to; null if it was opened because no data arrived.</summary>
    private sealed class OpenTunnel(TorrentTunnel tunnel, TunnelRouting routing, PathTrial? trial)
    {
        private long _countedBytes;

        public TorrentTunnel Tunnel => tunnel;
        public NodeId Holder => tunnel.Holder;
        public TunnelRouting Routing => routing;
        public PathTrial? Trial => trial;

        /// <summary>Credits the trial with the payload that has arrived since the last call.</summary>
        public void CountReceived(IReadOnlyList<TorrentPeer> peers)
        {
            var bytes = peers.FirstOrDefault(peer => peer.Address.Equals(tunnel.Address))?.DownloadedBytes ?? 0;
            if (bytes <= _countedBytes) return;
            trial?.AddReceived(bytes - _countedBytes);
            _countedBytes = bytes;
        }
    }
}
