using WeightSwarm.Core.Replication.Transfers;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Networking.Tunnels;

/// <summary>An online node that has a wanted slice.</summary>
/// <param name="Id">The node.</param>
/// <param name="IsDialable">Whether it accepts incoming connections.</param>
/// <param name="HasDirectRoute">Whether it or this node does, so that a tunnel needs no relay.</param>
/// <param name="Addresses">The addresses of its torrent engine.</param>
/// <param name="GetRelays">Lists its relays, which takes a pass over all nodes.</param>
internal sealed record ReplicaHolder(
    NodeId Id, bool IsDialable, bool HasDirectRoute, IReadOnlyList<IPEndPoint> Addresses,
    Func<IReadOnlyList<NodeId>> GetRelays);

/// <summary>
/// The tunnels of one download. It opens some while no data arrives, and others for as long as its
/// <see cref="SlowPathProbe"/> wants them. A tunnel that stands in for a direct connection is closed once there is one.
/// </summary>
internal sealed class DownloadTunnels(TunnelDialer dialer, Hash256 model)
{
    private const int HoldersPerStall = 2, MaxStallTunnels = 4;
    private const int TunnelsPerHolder = 4, MaxTrialTunnels = 12;

    // A younger tunnel's rate is mostly its setup time.
    private const long MinMeasuredMs = 3_000;

    // On a shorter path, TCP recovers from packet loss quickly enough.
    private const uint LongPathRttUs = 10_000;

    // Linux's default send buffer of 4 MiB keeps about 2.8 MB in flight.
    private const long FullWindowBytes = 1_500_000;

    private readonly SlowPathProbe _probe = new();
    private readonly Dictionary<NodeId, long> _triedMs = [];
    private readonly Dictionary<NodeId, RelayChooser> _relays = [];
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
        foreach (var open in _tunnels) Measure(open, peers);
        if (status is not { State: TorrentState.Downloading, Peers: > 0 } || Schedule.ActiveMs == 0)
            _probe.RestartMeasurement();
        var isMeasured = _probe.Update(status.TotalDownloadedBytes, Schedule.UpdatedMs);

        var direct = FindConnected(holders, peers);
        Close(open => open.Tunnel.HasEnded || open.Trial is { HasEnded: true }
            || (open.Routing == TunnelRouting.DirectFirst && direct.Contains(open.Holder)));

        var opened = OpenForStall(overdue.ExceptBy(direct.Union(GetTunnelled()), holder => holder.Id));
        if (opened.Count == 0 && isMeasured
            && _probe.StartTrial(ListOptions(holders, peers), ownLimit, Schedule.UpdatedMs) is { } trial)
            opened = OpenForTrial(trial, holders, direct);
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

    private List<TorrentTunnel> OpenForStall(IEnumerable<ReplicaHolder> candidates)
    {
        var chosen = candidates.Shuffle().OrderBy(holder => _triedMs.GetValueOrDefault(holder.Id, long.MinValue))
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

    private List<TorrentTunnel> OpenForTrial(PathTrial trial, List<ReplicaHolder> holders, HashSet<NodeId> direct)
    {
        var chosen = holders.FindAll(holder => trial.Holders.Contains(holder.Id));
        var rounds = trial.Kind == PathKind.Detour ? 1 : TunnelsPerHolder;
        List<TorrentTunnel> opened = [];
        foreach (var holder in Enumerable.Repeat(chosen, rounds).SelectMany(round => round).Take(MaxTrialTunnels))
        {
            var isOptional = trial.Kind is PathKind.Widening or PathKind.Parallel
                || opened.Exists(tunnel => tunnel.Holder == holder.Id);
            if (isOptional && !dialer.HasSpareSlot(holder.Id)) continue;
            var routing = direct.Contains(holder.Id) ? TunnelRouting.DirectOnly : TunnelRouting.DirectFirst;
            if (trial.Kind == PathKind.Detour) routing = TunnelRouting.RelayFirst;
            if (TryOpen(holder, routing, trial) is { } tunnel) opened.Add(tunnel);
        }
        return opened;
    }

    private TorrentTunnel? TryOpen(ReplicaHolder holder, TunnelRouting routing, PathTrial? trial)
    {
        _triedMs[holder.Id] = Schedule.UpdatedMs;
        _relays.TryAdd(holder.Id, new RelayChooser());
        var relay = routing == TunnelRouting.DirectOnly ? null : _relays[holder.Id].Choose(holder.GetRelays());
        if (dialer.TryListen(holder.Id, model, routing, relay) is not { } tunnel) return null;
        _tunnels.Add(new OpenTunnel(tunnel, routing, relay, trial, Schedule.UpdatedMs));
        return tunnel;
    }

    /// <summary>Credits a tunnel's trial and relay with the payload that has arrived.</summary>
    private void Measure(OpenTunnel open, IReadOnlyList<TorrentPeer> peers)
    {
        var bytes = peers.FirstOrDefault(peer => peer.Address.Equals(open.Tunnel.Address))?.DownloadedBytes ?? 0;
        if (bytes > open.ReceivedBytes)
        {
            open.Trial?.AddReceived(bytes - open.ReceivedBytes);
            open.ReceivedBytes = bytes;
        }
        var ageMs = Schedule.UpdatedMs - open.OpenedMs;
        if (open.Relay is { } relay && ageMs >= MinMeasuredMs)
            _relays[open.Holder].OnMeasured(relay, open.ReceivedBytes * 1000 / ageMs);
    }

    private void Close(Predicate<OpenTunnel> shouldClose)
    {
        foreach (var open in _tunnels.FindAll(shouldClose))
        {
            open.Tunnel.Dispose();
            _tunnels.Remove(open);
        }
    }

    /// <summary>A tunnel with its preferred relay. It has no trial if it was opened because no data arrived.</summary>
    private sealed record OpenTunnel(
        TorrentTunnel Tunnel, TunnelRouting Routing, NodeId? Relay, PathTrial? Trial, long OpenedMs)
    {
        public NodeId Holder => Tunnel.Holder;
        public long ReceivedBytes { get; set; }
    }
}
