using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Networking.Gossip;

/// <summary>
/// Discovers other nodes of the network through the mainline DHT (BEP 5). Announces the gossip port under the SHA-1 of
/// the network id, and passes addresses announced by others to the protocol state machine. Anyone can announce
/// anything, so an address is only a dial candidate until a member key responds there. Disabled on loopback.
/// </summary>
internal sealed partial class DhtPeerDiscovery(
    DaemonOptions options, TorrentEngineHost host, SwarmHandle swarm, AdvertisedEndpoints endpoints,
    ReachabilityTracker reachability, Clock clock, ILogger<DhtPeerDiscovery> log)
    : PeriodicLoop(clock)
{
    private const int MaxAddressesPerRound = 32, MaxRemembered = 4096;
    private const string NodesCounter = "dht.dht_nodes";

    private static readonly TimeSpan _lookupTimeout = TimeSpan.FromSeconds(8), _saveTimeout = TimeSpan.FromSeconds(2),
        _restartDelay = TimeSpan.FromSeconds(1);

    private readonly OutboundAddressPolicy _policy = CreateAddressPolicy(options);
    private readonly HashSet<IPEndPoint> _found = [];
    private DhtLookupSchedule _schedule = new();
    private NetworkId? _network;
    private BoundNetworkInterface? _bound;
    private bool _justBootstrapped = true;

    public static byte[] GetDhtKey(NetworkId network) => Sha1.Compute(network.Hash.ToArray());

    /// <summary>
    /// Returns which addresses from the DHT may be contacted. Private ones are rejected, so that strangers cannot send
    /// this node into its owner's LAN, unless the owner configured the bootstrap nodes.
    /// </summary>
    public static OutboundAddressPolicy CreateAddressPolicy(DaemonOptions options) =>
        new(Public: true, Private: options.DhtNodes.Count > 0, Loopback: false);

    protected override bool IsEnabled => !options.IsLoopbackOnly;

    protected override long IntervalMs => swarm.Current is { Peers.IsEmpty: false } ? 10_000 : 1_000;

    protected override Task FinishAsync() => SaveStateAsync();

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        var (network, alone) = (swarm.Network, swarm.Current is { Peers.IsEmpty: true });
        if (network != _network)
        {
            (_network, _schedule) = (network, new DhtLookupSchedule());
            _found.Clear();
        }
        var bound = BoundInterfaceFinder.Find(options);
        if (bound != _bound) (_bound, _schedule) = (bound, new DhtLookupSchedule());
        // While the interface is down, a round could only look up the bootstrap nodes over another one.
        var (port, isUp) = (endpoints.OutsidePorts.Gossip, !options.IsBound || bound is not null);
        if (network is { } id && isUp && _schedule.IsDue(Clock.Now.MonotonicMs, alone, port))
            await RunRoundAsync(GetDhtKey(id), port, stopping);
    }

    private async Task RunRoundAsync(byte[] key, int port, CancellationToken stopping)
    {
        var nodes = await CountDhtNodesAsync(stopping);
        // The bootstrap nodes may have been resolved before this machine had a network connection.
        if (nodes == 0 && !_justBootstrapped)
        {
            await host.Engine.BootstrapDhtAsync(stopping);
            // libtorrent restarts its DHT once the names are resolved, and drops the replies to earlier requests.
            await Task.Delay(_restartDelay, Clock.Time, stopping);
        }
        _justBootstrapped = false;
        await host.Engine.DhtAnnounceAsync(key, port, stopping);
        var results = await host.Engine.DhtLookupAsync(key, _lookupTimeout, stopping);
        if (swarm.Network != _network) return;
        var usable = results.Where(IsUsable).Take(MaxAddressesPerRound).ToList();
        if (usable.Count > 0) swarm.Post(new CoreInput.AddressesDiscovered(usable));
        foreach (var address in usable.Where(_ => _found.Count < MaxRemembered)) _found.Add(address);
        nodes = await CountDhtNodesAsync(stopping);
        reachability.SetDht(nodes, _found.Count);
        _schedule.OnRoundCompleted(Clock.Now.MonotonicMs, nodes);
        LogRound(nodes, usable.Count);
        await SaveStateAsync();
    }

    /// <summary>Saves the engine's DHT state, so that the node can start when no bootstrap node responds.</summary>
    private async Task SaveStateAsync()
    {
        try
        {
            using var timeout = new CancellationTokenSource(_saveTimeout, Clock.Time);
            // Do not overwrite the state of an earlier run with an empty routing table.
            if (await CountDhtNodesAsync(timeout.Token) == 0) return;
            await host.SaveDhtStateAsync(timeout.Token);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or OperationCanceledException
            or TorrentEngineException or ObjectDisposedException)
        {
            LogNotSaved(e.Message);
        }
    }

    private async Task<long> CountDhtNodesAsync(CancellationToken stopping) =>
        (await host.Engine.GetCountersAsync(stopping)).GetValueOrDefault(NodesCounter);

    private bool IsUsable(IPEndPoint address) => address.Port > 0 && _policy.Allows(address.Address);

    [LoggerMessage(1020, LogLevel.Debug, "DHT lookup: {Nodes} nodes known, {Found} addresses found for this network")]
    private partial void LogRound(long nodes, int found);

    [LoggerMessage(1022, LogLevel.Information, "Could not save the DHT state: {Problem}")]
    private partial void LogNotSaved(string problem);
}
