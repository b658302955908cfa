using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Storage.Replicas.Seeding;

/// <summary>
/// Periodically announces this node's torrents in the DHT, for ordinary BitTorrent clients. Does nothing on loopback.
/// </summary>
internal sealed class AnnounceLoop(
    DaemonOptions options, EngineHost engine, SwarmInbox inbox, CustodyTable table, Reach reach, Clock clock,
    HostFailure failure) : BackgroundLoop(failure)
{
    private const string NodesCounter = "dht.dht_nodes";

    // Small enough that a newly added rare model does not wait long.
    private const int MaxAtOnce = 50;

    private static readonly TimeSpan _look = TimeSpan.FromSeconds(5);

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        while (!options.StaysOnLoopback) await RoundAsync(stopping);
        await Task.Delay(Timeout.InfiniteTimeSpan, clock.Time, stopping);
    }

    private async Task RoundAsync(CancellationToken stopping)
    {
        var (round, begunMs) = (new AnnounceRound(), clock.Now.MonotonicMs);
        while (true)
        {
            // Nobody receives an announcement while no DHT nodes are known.
            var models = await NodesAsync(stopping) > 0 ? await ModelsAsync(stopping) : [];
            var torrents = models.Sum(m => m.Twin.Length > 0 ? 2 : 1);
            reach.SetAnnounced(torrents, AnnounceRound.LengthMs(torrents));
            var next = round.Take(models, MaxAtOnce);
            foreach (var torrent in next)
            {
                await engine.Engine.AnnounceAsync(torrent, stopping);
                await Task.Delay(TimeSpan.FromMilliseconds(AnnounceRound.GapMs(torrents)), clock.Time, stopping);
            }
            if (next.Count > 0) continue;
            if (clock.Now.MonotonicMs - begunMs >= AnnounceRound.LengthMs(torrents)) return;
            await Task.Delay(_look, clock.Time, stopping);
        }
    }

    private async Task<IReadOnlyList<AnnouncedModel>> ModelsAsync(CancellationToken stopping)
    {
        var holders = await inbox.AskAsync(HoldersOf, stopping);
        return
        [
            .. table.Models.Where(m => m.Value is { IsShared: true, IsPrivate: false }).Select(
                m => new AnnouncedModel(m.Value.Key, m.Value.TwinKey, holders.GetValueOrDefault(m.Key))),
        ];
    }

    private async Task<long> NodesAsync(CancellationToken stopping) =>
        (await engine.Engine.GetCountersAsync(stopping)).GetValueOrDefault(NodesCounter);

    private static Dictionary<Hash256, int> HoldersOf(SwarmCore? core) =>
        core?.View?.Models.ToDictionary(m => m.Entry.ModelId, m => m.Holders.Count(h => h.Verified.Count > 0)) ?? [];
}
