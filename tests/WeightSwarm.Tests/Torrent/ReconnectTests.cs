using WeightSwarm.Tests.Support;
using WeightSwarm.Torrent;

namespace WeightSwarm.Tests.Torrent;

public sealed class ReconnectTests : EngineContract<LibtorrentTestFactory>
{
    [Theory]
    [InlineData(1)]
    [InlineData(3600)]
    public async Task FinishedTorrent_ThatWantsMorePieces_DialsItsSourceAgain(int reconnectSeconds)
    {
        var seeder = await StartSeederAsync();
        await using var leecher = new EngineProbe(await LibtorrentEngine.CreateAsync(
            LibtorrentTestFactory.Options with { Settings = [$"min_reconnect_time={reconnectSeconds}"] }));
        await leecher.AddAndCheckAsync(Spec("leecher") with { PiecePriorities = Priorities() });
        await leecher.Engine.ConnectPeerAsync(Torrent.Key, seeder.Address, default);
        await Eventually.True(
            async () =>
            {
                var counters = await leecher.Engine.GetCountersAsync(default);
                return counters["ses.num_incoming_ext_handshake"] > 0 && counters["peer.num_peers_connected"] == 0;
            },
            TimeSpan.FromSeconds(40), () => "the unneeded connection did not close");

        await leecher.Engine.SetPiecePrioritiesAsync(Torrent.Key, Priorities(0, 1), default);

        await leecher.WaitForPiecesAsync(Torrent.Key, 2);
        Assert.Equal([0, 1], leecher.Verified(Torrent.Key).Order());
    }
}
