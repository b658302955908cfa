using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Replication.Transfers;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Networking.Tunnels;

/// <summary>
/// Connects a download to the nodes that store the model, trying the cheapest method first: a direct connection; asking
/// nodes behind NAT to connect back (which also hole-punches uTP if both NATs preserve ports); then tunnels, if no data
/// arrives. A tunnel is closed once its node is connected directly. A slow download opens further tunnels for as long
/// as a <see cref="SlowPathProbe"/> wants them. Thread-safe, with one caller per download.
/// </summary>
public sealed class ReplicaPeerConnector(
    DaemonOptions options, SwarmHandle swarm, NatConnectBackRequester connectBack, TunnelDialer dialer,
    BandwidthLimiter bandwidth, Clock clock)
{
    private const int MaxCalled = 8, TunnelsPerAttempt = 2, MaxTunnels = 4, ParallelPerHolder = 4, MaxParallel = 9;
    private const long ForgetAfterMs = 5 * 60_000;

    // This node's router must be open before the holder dials back, and the engine dials only every half second.
    private const long PunchLeadMs = 700, PunchPeriodMs = 30_000;

    // On a shorter path, TCP recovers from packet loss quickly enough.
    private const uint LongPathRttUs = 10_000;

    private readonly Lock _lock = new();
    private readonly Dictionary<(int EnginePort, Hash256 Model), Download> _downloads = [];

    /// <summary>
    /// Connects the torrent <paramref name="key"/> to the nodes that store the <paramref name="wanted"/> slices, by
    /// whichever methods are due. Call it about once a second until the download is complete.
    /// </summary>
    public async Task ConnectAsync(
        ITorrentEngine engine, string key, Hash256 model, IReadOnlyList<int> wanted, CancellationToken cancellation)
    {
        var snapshot = await swarm.GetSourceSnapshotAsync(model, cancellation);
        var addresses = ModelSourceFinder.GetSourceAddresses(snapshot, model);
        var (holders, timings) = (FindHolders(snapshot, model, wanted), swarm.Timings);
        if (ModelSourceFinder.HasSourceBehindNat(snapshot, model)) await engine.PreferUtpAsync(cancellation);
        if (options.IsLoopbackOnly || holders.Count == 0)
        {
            foreach (var address in addresses) await engine.ConnectPeerAsync(key, address, cancellation);
            connectBack.Request(snapshot, model, engine);
            return;
        }
        foreach (var holder in holders.Where(holder => !holder.IsDialable).Take(MaxCalled))
            connectBack.Prepare(holder.Id);
        var status = await engine.GetStatusAsync(key, cancellation);
        if (status is null or { State: TorrentState.Checking }) return;
        var download = GetDownload(engine.ListenPort, model);
        download.Schedule.Update(status.TotalDownloadedBytes, status.TotalWantedDoneBytes, clock.Now.MonotonicMs);
        var due = holders.FindAll(holder => status.State == TorrentState.Downloading && download.Schedule.IsDue(
            holder.IsDialable ? timings.DialableTunnelDelayMs : timings.TunnelDelayMs));

        // If a holder dials back while this node is dialling it, libtorrent keeps the working connection only if this
        // engine has the higher port. Otherwise a DHT query from the same socket opens the router instead.
        var contested = holders.Except(due).Where(holder => !holder.IsDialable).SelectMany(holder => holder.Addresses)
            .Where(address => IpAddressPrefix.IsPublic(address.Address) && address.Port >= engine.ListenPort).ToList();
        foreach (var address in addresses.Except(contested)) await engine.ConnectPeerAsync(key, address, cancellation);
        if (download.Schedule.ActiveMs < PunchPeriodMs)
            foreach (var address in contested.Take(MaxCalled))
                await engine.AddDhtNodeAsync(address, cancellation);
        if (download.Schedule.ActiveMs >= PunchLeadMs) connectBack.Request(snapshot, model, engine);
        await UpdateTunnelsAsync(engine, status, download, holders, due, cancellation);
    }

    private async Task UpdateTunnelsAsync(
        ITorrentEngine engine, TorrentStatus status, Download download, List<ReplicaHolder> holders,
        List<ReplicaHolder> due, CancellationToken cancellation)
    {
        var wantsParallel = UpdateProbe(download, download.Parallel, download.OtherPaths, status);
        var wantsOtherPaths = !wantsParallel && UpdateProbe(download, download.OtherPaths, download.Parallel, status);
        if (due.Count == 0 && download.Tunnels.Count == 0 && !wantsParallel && !wantsOtherPaths) return;

        var direct = FindConnected(holders, await engine.GetPeersAsync(status.Key, cancellation) ?? []);
        var nowDirect = direct.Intersect(download.Tunnels.Select(tunnel => tunnel.Holder)).ToList();
        foreach (var tunnels in new[] { download.Tunnels, download.Parallel.Tunnels })
            Close(tunnels, tunnel => tunnel.HasEnded || nowDirect.Contains(tunnel.Holder));
        var connected = direct.Union(download.Tunnels.Select(tunnel => tunnel.Holder)).ToHashSet();
        var opened = wantsParallel ? OpenParallel(download, [.. holders.Where(holder => direct.Contains(holder.Id))])
            : wantsOtherPaths ? OpenOtherPaths(download, holders.Select(holder => holder.Id), connected)
            : OpenForStall(download, due.Select(holder => holder.Id).Except(connected));
        foreach (var tunnel in opened) await engine.ConnectPeerAsync(status.Key, tunnel.Address, cancellation);
    }

    /// <summary>Closes the tunnels that a probe no longer wants, and returns whether it wants new ones.</summary>
    private bool UpdateProbe(Download download, ProbedTunnels own, ProbedTunnels other, TorrentStatus status)
    {
        if (status is not { State: TorrentState.Downloading, Peers: > 0 } || download.Schedule.ActiveMs == 0
            || other is { Probe.IsTrying: true, Tunnels.Count: > 0 })
            own.Probe.RestartMeasurement();
        var isDue = own.Probe.Update(
            status.TotalDownloadedBytes, bandwidth.GetCurrentDecision().Limits.Down, download.Schedule.UpdatedMs);
        Close(own.Tunnels, tunnel => tunnel.HasEnded || !own.Probe.WantsConnections);
        return isDue;
    }

    /// <summary>Returns the other online nodes that have a wanted slice and can use tunnels.</summary>
    private static List<ReplicaHolder> FindHolders(SwarmSnapshot? snapshot, Hash256 model, IReadOnlyList<int> wanted) =>
    [
        .. ModelSourceFinder.GetSources(snapshot, model, wanted).Select(id => snapshot!.View!.Nodes[id])
            .Where(node => node.UsesRelays)
            .Select(node =>
                new ReplicaHolder(node.Id, node.IsDialable, PeerAddressReader.GetTorrentAddresses(snapshot, node.Id))),
    ];

    /// <summary>
    /// Returns the holders that are connected directly. A router may change the port, so the address alone identifies a
    /// holder, unless several share it.
    /// </summary>
    private static HashSet<NodeId> FindConnected(List<ReplicaHolder> holders, IReadOnlyList<TorrentPeer> peers)
    {
        var byAddress = holders
            .SelectMany(holder => holder.Addresses.Select(endpoint => (holder.Id, Endpoint: endpoint)))
            .ToLookup(holder => holder.Endpoint.Address);
        // A peer that is still connecting has no pieces yet.
        return [.. peers.Where(peer => peer.Pieces > 0).SelectMany(peer => byAddress[peer.Address.Address]
            .Where(holder => holder.Endpoint.Equals(peer.Address) || byAddress[peer.Address.Address].Count() == 1)
            .Select(holder => holder.Id))];
    }

    private static void Close(List<TorrentTunnel> tunnels, Func<TorrentTunnel, bool> shouldClose)
    {
        foreach (var tunnel in tunnels.Where(shouldClose).ToList())
        {
            tunnel.Dispose();
            tunnels.Remove(tunnel);
        }
    }

    private List<TorrentTunnel> OpenForStall(Download download, IEnumerable<NodeId> candidates)
    {
        var opened = Open(download, download.Choose(candidates, TunnelsPerAttempt), TunnelRouting.DirectFirst);
        if (opened.Count == 0) return opened;
        download.Schedule.OnOpened();
        download.Parallel.Probe.RestartMeasurement();
        download.OtherPaths.Probe.RestartMeasurement();
        download.Tunnels.AddRange(opened);
        // None of the older tunnels is delivering anything.
        Close(download.Tunnels, download.Tunnels.SkipLast(MaxTunnels).ToList().Contains);
        return opened;
    }

    /// <summary>
    /// Opens more connections to the holders in use whose paths are long and lose packets. Uses a relay only if all
    /// data already takes one; this node cannot see the losses beyond it.
    /// </summary>
    private List<TorrentTunnel> OpenParallel(Download download, List<ReplicaHolder> direct)
    {
        var lossy = TcpSocket.ReadAll()
            .Where(socket => socket.Info is { MinRtt: >= LongPathRttUs, OutOfOrderPackets: > 0 })
            .Select(socket => socket.Peer).ToHashSet();
        var holders = direct.Count == 0 ? download.Tunnels.Select(tunnel => tunnel.Holder)
            : direct.Where(holder => holder.Addresses.Any(at => lossy.Contains(at.Address)))
                .Select(holder => holder.Id);
        var routing = direct.Count == 0 ? TunnelRouting.DirectFirst : TunnelRouting.DirectOnly;
        var inTurn = Enumerable.Repeat(holders, ParallelPerHolder).SelectMany(round => round).Take(MaxParallel);
        download.Parallel.Tunnels.AddRange(Open(download, inTurn.Where(dialer.HasSpareSlot), routing));
        return download.Parallel.Tunnels;
    }

    /// <summary>Opens tunnels to holders that are not in use, and one through a relay to a holder that is.</summary>
    private List<TorrentTunnel> OpenOtherPaths(
        Download download, IEnumerable<NodeId> holders, HashSet<NodeId> connected)
    {
        download.OtherPaths.Tunnels.AddRange([
            .. Open(download, download.Choose(holders.Except(connected), TunnelsPerAttempt), TunnelRouting.DirectFirst),
            .. Open(download, download.Choose(connected, 1), TunnelRouting.RelayFirst)]);
        return download.OtherPaths.Tunnels;
    }

    private List<TorrentTunnel> Open(Download download, IEnumerable<NodeId> holders, TunnelRouting routing) =>
        [.. holders.Select(holder => dialer.TryListen(holder, download.Model, routing)).OfType<TorrentTunnel>()];

    private Download GetDownload(int enginePort, Hash256 model)
    {
        lock (_lock)
        {
            var now = clock.Now.MonotonicMs;
            foreach (var (id, old) in _downloads.Where(pair => now - pair.Value.UsedMs > ForgetAfterMs).ToList())
            {
                Close([.. old.Tunnels, .. old.Parallel.Tunnels, .. old.OtherPaths.Tunnels], _ => true);
                _downloads.Remove(id);
            }
            if (!_downloads.TryGetValue((enginePort, model), out var download))
                _downloads.Add((enginePort, model), download = new Download(model));
            download.UsedMs = now;
            return download;
        }
    }

    private sealed record ReplicaHolder(NodeId Id, bool IsDialable, IReadOnlyList<IPEndPoint> Addresses);

    private sealed record ProbedTunnels(SlowPathProbe Probe, List<TorrentTunnel> Tunnels);

    private sealed class Download(Hash256 model)
    {
        private readonly Dictionary<NodeId, long> _triedMs = [];

        public Hash256 Model => model;
        public TunnelRetrySchedule Schedule { get; } = new();

        /// <summary>The tunnels that were opened because no data arrived, oldest first.</summary>
        public List<TorrentTunnel> Tunnels { get; } = [];

        public ProbedTunnels Parallel { get; } = new(SlowPathProbe.ForParallelConnections(), []);
        public ProbedTunnels OtherPaths { get; } = new(SlowPathProbe.ForOtherPaths(), []);
        public long UsedMs { get; set; }

        /// <summary>Picks the holders that were tried least recently, and records the attempt.</summary>
        public List<NodeId> Choose(IEnumerable<NodeId> holders, int count)
        {
            var chosen = holders.OrderBy(holder => _triedMs.GetValueOrDefault(holder, long.MinValue))
                .ThenBy(_ => Random.Shared.Next()).Take(count).ToList();
            foreach (var holder in chosen) _triedMs[holder] = Schedule.UpdatedMs;
            return chosen;
        }
    }
}
