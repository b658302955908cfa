using WeightSwarm.Node.Networking.Finding;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Storage.Replicas.Seeding;

/// <summary>
/// Periodically announces this node's torrents in the DHT, for ordinary BitTorrent clients, and the names of its
/// findable models. Does nothing if the daemon listens only on loopback.
/// </summary>
internal sealed class DhtAnnounceLoop(
    DaemonOptions options, TorrentEngineHost host, SwarmHandle swarm, ReplicaTable table, ReachabilityTracker reach,
    FindableModels findable, AdvertisedEndpoints endpoints, Clock clock) : PeriodicLoop(clock)
{
    private const string NodesCounter = "dht.dht_nodes";

    // Listing visits every model. A new one ends the idle state, so an idle node only needs to notice a lost DHT.
    private const long ListIntervalMs = 3_000, IdleListIntervalMs = 300_000;

    private readonly DhtAnnounceRound _round = new();
    private readonly AddressChangeDetector _address = new();
    private long _startedMs = clock.Now.MonotonicMs, _listedMs;
    private bool _knowsDhtNodes;

    protected override long IntervalMs => 1_000;

    protected override bool IsEnabled => !options.IsLoopbackOnly;

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        await UpdateRoundIfDueAsync(stopping);
        while (_round.TakeNext() is { } key)
        {
            await AnnounceAsync(key, stopping);
            var gap = TimeSpan.FromMilliseconds(DhtAnnounceRound.GetGapMs(_round.Count));
            await Task.Delay(gap, Clock.Time, stopping);
            await UpdateRoundIfDueAsync(stopping);
        }
        if (Clock.Now.MonotonicMs - _startedMs >= DhtAnnounceRound.GetLengthMs(_round.Count)) RestartRound();
    }

    private void RestartRound()
    {
        _round.Restart();
        (_startedMs, _listedMs) = (Clock.Now.MonotonicMs, 0);
    }

    private async Task AnnounceAsync(string key, CancellationToken stopping)
    {
        if (key.Split(' ') is not [var name, _]) await host.Engine.AnnounceAsync(key, stopping);
        // The list may be minutes old.
        else if (await findable.MayAnnounceAsync(name, stopping))
            await host.Engine.DhtAnnounceAsync(FinderProtocol.GetDhtKey(name), endpoints.OutsidePorts.Gossip, stopping);
    }

    private async Task UpdateRoundIfDueAsync(CancellationToken stopping)
    {
        if (_round.Count > 0 && await _address.CheckAsync(host.Engine, endpoints, Clock.Now.MonotonicMs, stopping))
            RestartRound();
        var intervalMs = Clock.IsIdle && _knowsDhtNodes ? IdleListIntervalMs : ListIntervalMs;
        if (Clock.Now.MonotonicMs - _listedMs < intervalMs) return;
        _listedMs = Clock.Now.MonotonicMs;
        // Nobody receives an announcement while no DHT nodes are known.
        _knowsDhtNodes = await CountDhtNodesAsync(stopping) > 0;
        var models = _knowsDhtNodes ? await ListModelsAsync(stopping) : [];
        _round.Update(models);
        var names = models.SelectMany(model => model.NameKeys).Distinct().Count();
        reach.SetAnnounced(_round.Count - names, DhtAnnounceRound.GetLengthMs(_round.Count));
    }

    private async Task<IReadOnlyList<DhtAnnouncedModel>> ListModelsAsync(CancellationToken stopping)
    {
        var snapshot = await swarm.GetSnapshotAsync(stopping);
        var (names, port) = (findable.ListNames(snapshot), endpoints.OutsidePorts.Gossip);
        var onlyCached = snapshot?.Cached.RemoveRange(snapshot.Held.Keys);
        var holders = (snapshot?.View?.Models ?? [])
            .ToDictionary(m => m.Entry.ModelId, m => m.Holders.Count(h => h.Verified.Count > 0));
        return
        [
            .. table.Models.Where(m => m.Value is { IsShared: true, IsPrivate: false })
                .Where(m => onlyCached?.ContainsKey(m.Key) != true)
                .Select(m => new DhtAnnouncedModel(m.Value.Key, m.Value.V1Keys, holders.GetValueOrDefault(m.Key))),
            .. names.Select(model => CreateNames(model, port, holders.GetValueOrDefault(model.Key))),
        ];
    }

    // A gateway has no torrent for its models, so names are listed apart, with the first as their key.
    private static DhtAnnouncedModel CreateNames(IEnumerable<string> names, int port, int holders)
    {
        // The key includes the port, so that a name is announced again once the router maps another.
        var keys = names.Select(name => $"{name} {port}").ToList();
        return new DhtAnnouncedModel(keys[0], [], holders) { NameKeys = keys };
    }

    private async Task<long> CountDhtNodesAsync(CancellationToken stopping) =>
        (await host.Engine.GetCountersAsync(stopping)).GetValueOrDefault(NodesCounter);
}
