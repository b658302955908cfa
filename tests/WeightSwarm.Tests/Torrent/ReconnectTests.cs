using WeightSwarm.Tests.Support;
using WeightSwarm.Torrent;

namespace WeightSwarm.Tests.Torrent;

public sealed class ReconnectTests : EngineContract<LibtorrentTestFactory>
{
    [Fact]
    [Trait("takes", "medium")]
    public async Task NewPeer_IsDialled_WithoutATickOfTheEngine()
    {
        Prerequisites.RequirePatchedEngine();
        var options = LibtorrentTestFactory.Options with { Settings = ["tick_interval=3600000"] };
        var seeder = await StartSeederAsync();
        await using var one = new EngineProbe(await LibtorrentEngine.CreateAsync(options));
        await one.AddAndCheckAsync(Spec("one") with { PiecePriorities = Priorities(0) });

        await one.Engine.ConnectPeerAsync(Torrent.Key, seeder.Address, default);

        await one.WaitForPiecesAsync(Torrent.Key, 1);
    }

    [Fact]
    public async Task TwoDownloaders_ThatFinishDifferentPieces_StayConnectedForEachOthers()
    {
        var options = LibtorrentTestFactory.Options with { Settings = ["min_reconnect_time=3600"] };
        var seeder = await StartSeederAsync();
        await using var one = new EngineProbe(await LibtorrentEngine.CreateAsync(options));
        await using var other = new EngineProbe(await LibtorrentEngine.CreateAsync(options));
        await one.AddAndCheckAsync(Spec("one") with { PiecePriorities = Priorities(0) });
        await other.AddAndCheckAsync(Spec("other") with { PiecePriorities = Priorities(1) });
        await one.Engine.ConnectPeerAsync(Torrent.Key, other.Address, default);
        foreach (var each in new[] { one, other })
            await Eventually.True(
                async () => (await each.Engine.GetCountersAsync(default))["ses.num_incoming_ext_handshake"] > 0,
                TimeSpan.FromSeconds(40), () => "the downloaders did not connect");
        foreach (var each in new[] { one, other })
        {
            await each.Engine.ConnectPeerAsync(Torrent.Key, seeder.Address, default);
            await each.WaitForAsync<TorrentFinished>("its piece");
        }
        await seeder.Engine.RemoveAsync(Torrent.Key, default);

        await one.Engine.SetPiecePrioritiesAsync(Torrent.Key, Priorities(0, 1), default);

        await one.WaitForPiecesAsync(Torrent.Key, 2);
    }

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

    [Fact]
    public async Task TorrentWithData_ThatWantsMorePieces_DialsAKnownSeed()
    {
        var seeder = await StartSeederAsync();
        var leecher = await StartAsync();
        await leecher.AddAndCheckAsync(Spec("leecher") with { PiecePriorities = Priorities(0) });
        await leecher.Engine.ConnectPeerAsync(Torrent.Key, seeder.Address, default);
        await leecher.WaitForAsync<TorrentFinished>("its piece");
        await seeder.Engine.RemoveAsync(Torrent.Key, default);
        // The finished torrent stops counting the seed when it next looks for a peer to dial.
        await Eventually.True(
            async () => (await leecher.Engine.GetCountersAsync(default))["peer.no_peer_connection_attempts"] > 0,
            TimeSpan.FromSeconds(40), () => "the torrent did not look for a peer");
        await seeder.AddAndCheckAsync(Spec("seeder") with { ReadOnly = true });

        await leecher.Engine.SetPiecePrioritiesAsync(Torrent.Key, Priorities(0, 1), default);

        await leecher.WaitForPiecesAsync(Torrent.Key, 2);
    }
}
