using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Storage.Replicas.Seeding;

/// <summary>
/// Periodically announces this node's torrents in the DHT, for ordinary BitTorrent clients. Does nothing if the daemon
/// listens only on loopback.
/// </summary>
internal sealed class DhtAnnounceLoop(
    DaemonOptions options, TorrentEngineHost engine, SwarmHandle swarm, ReplicaTable table,
    ReachabilityTracker reach, Clock clock) : BackgroundLoop
{
    private const string NodesCounter = "dht.dht_nodes";

    // Small enough that a newly added rare model does not wait long.
    private const int BatchSize = 50;

    private static readonly TimeSpan _pollInterval = TimeSpan.FromSeconds(5);

    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        while (!options.IsLoopbackOnly) await RunRoundAsync(stopping);
        await Task.Delay(Timeout.InfiniteTimeSpan, clock.Time, stopping);
    }

    private async Task RunRoundAsync(CancellationToken stopping)
    {
        var (round, startedMs) = (new DhtAnnounceRound(), clock.Now.MonotonicMs);
        while (true)
        {
            // Nobody receives an announcement while no DHT nodes are known.
            var models = await CountDhtNodesAsync(stopping) > 0 ? await ListModelsAsync(stopping) : [];
            var torrents = models.Sum(m => m.V1Key.Length > 0 ? 2 : 1);
            reach.SetAnnounced(torrents, DhtAnnounceRound.GetLengthMs(torrents));
            var next = round.NextBatch(models, BatchSize);
            foreach (var torrent in next)
            {
                await engine.Engine.AnnounceAsync(torrent, stopping);
                await Task.Delay(TimeSpan.FromMilliseconds(DhtAnnounceRound.GetGapMs(torrents)), clock.Time, stopping);
            }
            if (next.Count > 0) continue;
            if (clock.Now.MonotonicMs - startedMs >= DhtAnnounceRound.GetLengthMs(torrents)) return;
            await clock.WaitForPollAsync(_pollInterval, stopping);
        }
    }

    private async Task<IReadOnlyList<DhtAnnouncedModel>> ListModelsAsync(CancellationToken stopping)
    {
        var (holders, onlyCached) = await swarm.QueryAsync(
            core => (CountHolders(core), core?.Cached.RemoveRange(core.Held.Keys)), stopping);
        return
        [
            .. table.Models.Where(m => m.Value is { IsShared: true, IsPrivate: false })
                .Where(m => onlyCached?.ContainsKey(m.Key) != true)
                .Select(m => new DhtAnnouncedModel(m.Value.Key, m.Value.V1Key, holders.GetValueOrDefault(m.Key))),
        ];
    }

    private async Task<long> CountDhtNodesAsync(CancellationToken stopping) =>
        (await engine.Engine.GetCountersAsync(stopping)).GetValueOrDefault(NodesCounter);

    private static Dictionary<Hash256, int> CountHolders(SwarmCore? core) =>
        core?.View?.Models.ToDictionary(m => m.Entry.ModelId, m => m.Holders.Count(h => h.Verified.Count > 0)) ?? [];
}
