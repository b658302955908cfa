using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Torrent;

public sealed class ReconnectTests : EngineContract<LibtorrentTestFactory>
{
    [Fact]
    public async Task FinishedTorrent_ThatWantsMorePieces_DialsItsSourceAgain()
    {
        var seeder = await StartSeederAsync();
        var leecher = await StartAsync();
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
