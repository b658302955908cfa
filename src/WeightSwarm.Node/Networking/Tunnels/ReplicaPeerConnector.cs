using Microsoft.Extensions.Hosting;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Networking.Tunnels;

/// <summary>
/// Connects a download to the nodes that store the model, trying the cheapest method first: a direct connection; asking
/// nodes behind NAT to connect back (which also hole-punches uTP if both NATs preserve ports); then tunnels, if no data
/// arrives. A tunnel is closed once its node is connected directly. Thread-safe, with one caller per download.
/// </summary>
internal sealed class ReplicaPeerConnector(
    DaemonOptions options, SwarmCoreWorkQueue inbox, NatConnectBackRequester connectBack, PeerConnector peers,
    TunnelTransport transport, TunnelDialer dialer, Clock clock, IHostApplicationLifetime lifetime)
{
    private const int MaxCalled = 8, TunnelsPerAttempt = 2, MaxTunnels = 4;
    private const long ForgetAfterMs = 5 * 60_000;

    // How long to wait for direct data before tunnelling, capped at 1/5 and 1/2 of a restore's timeout respectively.
    // A holder that accepts gossip connections nearly always accepts BitTorrent too, so it gets longer.
    private const long GraceMs = 5_000, DialableGraceMs = 15_000;

    // This node's router must be open before the holder dials back, and the engine dials only every half second.
    private const long PunchLeadMs = 700, PunchPeriodMs = 30_000;

    private readonly Lock _lock = new();
    private readonly Dictionary<(int EnginePort, Hash256 Model), Download> _downloads = [];

    /// <summary>
    /// Connects the torrent <paramref name="key"/> to the nodes that store the <paramref name="wanted"/> slices, by
    /// whichever methods are due. Call it about once a second until the download is complete.
    /// </summary>
    public async Task ConnectAsync(
        ITorrentEngine engine, string key, Hash256 model, IReadOnlyList<int> wanted, CancellationToken cancellation)
    {
        var (addresses, holders, needsPunch, timings) = await inbox.QueryAsync(
            core => (ModelSourceFinder.GetSourceAddresses(core, model), FindHolders(core, model, wanted),
                ModelSourceFinder.HasSourceBehindNat(core, model),
                core?.Charter?.Policy.Timings ?? TimingProfile.Real),
            cancellation);
        if (needsPunch) await engine.PreferUtpAsync(cancellation);
        if (options.IsLoopbackOnly || holders.Count == 0)
        {
            foreach (var address in addresses) await engine.ConnectPeerAsync(key, address, cancellation);
            await connectBack.RequestAsync(model, engine, cancellation);
            return;
        }
        foreach (var holder in holders.Where(holder => !holder.IsDialable).Take(MaxCalled))
            peers.ConnectInBackground(holder.Id);
        var status = await engine.GetStatusAsync(key, cancellation);
        if (status is null or { State: TorrentState.Checking }) return;
        var download = GetDownload(engine.ListenPort, model);
        download.Schedule.Update(status.TotalDownloadedBytes, status.TotalWantedDoneBytes, clock.Now.MonotonicMs);
        var due = holders.FindAll(holder => status.State == TorrentState.Downloading && download.Schedule.IsDue(
            holder.IsDialable ? Math.Min(DialableGraceMs, timings.RestoreTimeoutMs / 2)
                : Math.Min(GraceMs, timings.RestoreTimeoutMs / 5)));

        // If a holder dials back while this node is dialling it, libtorrent keeps the working connection only if this
        // engine has the higher port. Otherwise a DHT query from the same socket opens the router instead.
        var contested = holders.Except(due).Where(holder => !holder.IsDialable).SelectMany(holder => holder.Addresses)
            .Where(address => IpAddressPrefix.IsPublic(address.Address) && address.Port >= engine.ListenPort).ToList();
        foreach (var address in addresses.Except(contested)) await engine.ConnectPeerAsync(key, address, cancellation);
        if (download.Schedule.ActiveMs < PunchPeriodMs)
            foreach (var address in contested.Take(MaxCalled))
                await engine.AddDhtNodeAsync(address, cancellation);
        if (download.Schedule.ActiveMs >= PunchLeadMs) await connectBack.RequestAsync(model, engine, cancellation);
        if (due.Count == 0 && download.Tunnels.Count == 0) return;

        var direct = FindConnected(holders, await engine.GetPeersAsync(key, cancellation) ?? []);
        download.Close(tunnel => tunnel.HasEnded || direct.Contains(tunnel.Holder));
        foreach (var tunnel in Open(download, model, due.Select(holder => holder.Id).Except(direct)))
            await engine.ConnectPeerAsync(key, tunnel.Address, cancellation);
    }

    /// <summary>Returns the other online nodes that have a wanted slice and can use tunnels.</summary>
    private static List<ReplicaHolder> FindHolders(SwarmCore? core, Hash256 model, IReadOnlyList<int> wanted) =>
    [
        .. (core?.View?.Find(model)?.Holders ?? [])
            .Where(holding => holding.Node != core!.Self &&
                wanted.Any(slice => holding.Verified.Contains(slice) || holding.Trash.Contains(slice)))
            .Select(holding => core!.View!.Nodes.GetValueOrDefault(holding.Node))
            .Where(node => node is { UsesRelays: true, AbsentSinceMs: null })
            .Select(
                node =>
                    new ReplicaHolder(node!.Id, node.IsDialable, PeerAddressReader.GetTorrentAddresses(core, node.Id))),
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

    private List<TorrentTunnel> Open(Download download, Hash256 model, IEnumerable<NodeId> candidates)
    {
        List<TorrentTunnel> opened =
        [
            .. candidates.Except(download.Tunnels.Select(tunnel => tunnel.Holder))
                .OrderBy(holder => download.TriedMs.GetValueOrDefault(holder, long.MinValue))
                .ThenBy(_ => Random.Shared.Next()).Take(TunnelsPerAttempt)
                .Select(holder =>
                    TorrentTunnel.TryStart(holder, model, dialer, transport.Quota, lifetime.ApplicationStopping))
                .OfType<TorrentTunnel>(),
        ];
        if (opened.Count == 0) return opened;
        download.Schedule.OnOpened();
        foreach (var tunnel in opened) download.TriedMs[tunnel.Holder] = download.Schedule.UpdatedMs;
        download.Tunnels.AddRange(opened);
        // None of the older tunnels is delivering anything.
        download.Close(download.Tunnels.SkipLast(MaxTunnels).ToList().Contains);
        return opened;
    }

    private Download GetDownload(int enginePort, Hash256 model)
    {
        lock (_lock)
        {
            var now = clock.Now.MonotonicMs;
            foreach (var (id, old) in _downloads.Where(pair => now - pair.Value.UsedMs > ForgetAfterMs).ToList())
            {
                old.Close(_ => true);
                _downloads.Remove(id);
            }
            if (!_downloads.TryGetValue((enginePort, model), out var download))
                _downloads.Add((enginePort, model), download = new Download());
            download.UsedMs = now;
            return download;
        }
    }

    private sealed record ReplicaHolder(NodeId Id, bool IsDialable, IReadOnlyList<IPEndPoint> Addresses);

    private sealed class Download
    {
        public TunnelRetrySchedule Schedule { get; } = new();

        /// <summary>The open tunnels, oldest first.</summary>
        public List<TorrentTunnel> Tunnels { get; } = [];

        public Dictionary<NodeId, long> TriedMs { get; } = [];
        public long UsedMs { get; set; }

        public void Close(Func<TorrentTunnel, bool> shouldClose)
        {
            foreach (var tunnel in Tunnels.Where(shouldClose).ToList())
            {
                tunnel.Dispose();
                Tunnels.Remove(tunnel);
            }
        }
    }
}
