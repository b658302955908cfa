using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Storage.Replicas.Seeding;

/// <summary>
/// Periodically announces this node's torrents in the DHT, for ordinary BitTorrent clients. Does nothing if the daemon
/// listens only on loopback.
/// </summary>
internal sealed class DhtAnnounceLoop(
    DaemonOptions options, TorrentEngineHost host, SwarmHandle swarm, ReplicaTable table, ReachabilityTracker reach,
    Clock clock) : PeriodicLoop(clock)
{
    private const string NodesCounter = "dht.dht_nodes";

    // Small enough that a newly added rare model does not wait long.
    private const int BatchSize = 50;

    private DhtAnnounceRound _round = new();
    private long _startedMs = clock.Now.MonotonicMs;

    protected override long IntervalMs => 5_000;

    protected override bool IsEnabled => !options.IsLoopbackOnly;

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        while (true)
        {
            // Nobody receives an announcement while no DHT nodes are known.
            var models = await CountDhtNodesAsync(stopping) > 0 ? await ListModelsAsync(stopping) : [];
            var torrents = models.Sum(m => 1 + m.V1Keys.Count);
            reach.SetAnnounced(torrents, DhtAnnounceRound.GetLengthMs(torrents));
            var next = _round.NextBatch(models, BatchSize);
            foreach (var torrent in next)
            {
                await host.Engine.AnnounceAsync(torrent, stopping);
                await Task.Delay(TimeSpan.FromMilliseconds(DhtAnnounceRound.GetGapMs(torrents)), Clock.Time, stopping);
            }
            if (next.Count > 0) continue;
            if (Clock.Now.MonotonicMs - _startedMs < DhtAnnounceRound.GetLengthMs(torrents)) return;
            (_round, _startedMs) = (new DhtAnnounceRound(), Clock.Now.MonotonicMs);
        }
    }

    private async Task<IReadOnlyList<DhtAnnouncedModel>> ListModelsAsync(CancellationToken stopping)
    {
        var snapshot = await swarm.GetSnapshotAsync(stopping);
        var onlyCached = snapshot?.Cached.RemoveRange(snapshot.Held.Keys);
        var holders = (snapshot?.View?.Models ?? [])
            .ToDictionary(m => m.Entry.ModelId, m => m.Holders.Count(h => h.Verified.Count > 0));
        return
        [
            .. table.Models.Where(m => m.Value is { IsShared: true, IsPrivate: false })
                .Where(m => onlyCached?.ContainsKey(m.Key) != true)
                .Select(m => new DhtAnnouncedModel(m.Value.Key, m.Value.V1Keys, holders.GetValueOrDefault(m.Key))),
        ];
    }

    private async Task<long> CountDhtNodesAsync(CancellationToken stopping) =>
        (await host.Engine.GetCountersAsync(stopping)).GetValueOrDefault(NodesCounter);
}
