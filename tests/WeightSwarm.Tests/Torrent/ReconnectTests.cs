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
        await WaitForUnneededConnectionToCloseAsync(leecher);

        await leecher.Engine.SetPiecePrioritiesAsync(Torrent.Key, Priorities(0, 1), default);

        await leecher.WaitForPiecesAsync(Torrent.Key, 2);
        Assert.Equal([0, 1], leecher.Verified(Torrent.Key).Order());
    }

    [Fact]
    public async Task TorrentWithData_ThatWantsMorePieces_DialsAKnownSeed()
    {
        var first = await StartSeederAsync("first");
        var second = await StartSeederAsync("second");
        var leecher = await StartAsync();
        await leecher.AddAndCheckAsync(Spec("leecher") with { PiecePriorities = Priorities(0) });
        await leecher.Engine.ConnectPeerAsync(Torrent.Key, first.Address, default);
        await leecher.WaitForAsync<TorrentFinished>("its piece");
        await first.Engine.RemoveAsync(Torrent.Key, default);
        // A dial of the finished torrent makes it stop counting seeds.
        await leecher.Engine.ConnectPeerAsync(Torrent.Key, second.Address, default);
        await WaitForUnneededConnectionToCloseAsync(leecher, handshakes: 2);

        await leecher.Engine.SetPiecePrioritiesAsync(Torrent.Key, Priorities(0, 1), default);

        await leecher.WaitForPiecesAsync(Torrent.Key, 2);
    }

    private static Task WaitForUnneededConnectionToCloseAsync(EngineProbe probe, int handshakes = 1) => Eventually.True(
        async () =>
        {
            var counters = await probe.Engine.GetCountersAsync(default);
            var hasConnected = counters["ses.num_incoming_ext_handshake"] >= handshakes;
            return hasConnected && counters["peer.num_peers_connected"] == 0;
        },
        TimeSpan.FromSeconds(40), () => "the unneeded connection did not close");
}
