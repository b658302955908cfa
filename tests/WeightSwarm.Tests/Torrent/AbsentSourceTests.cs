using System.Net;
using WeightSwarm.Node.Networking.Dht;
using WeightSwarm.Tests.Support;
using WeightSwarm.Torrent;
using WeightSwarm.Torrent.Engine;

namespace WeightSwarm.Tests.Torrent;

public sealed class AbsentSourceTests : EngineContract<LibtorrentTestFactory>
{
    private static readonly IPAddress _old = IPAddress.Parse("192.0.2.1"), _new = IPAddress.Parse("192.0.2.2");

    [Fact]
    [Trait("takes", "medium")]
    public async Task Seeder_ThatReturnsAfterThreeFailedDials_IsDialledAgain()
    {
        // The leecher's own port is reserved, and nothing listens on it at this address.
        var leecher = await StartAsync();
        var address = new IPEndPoint(IPAddress.Parse("127.0.0.98"), leecher.Engine.ListenPort);
        await leecher.AddAndCheckAsync(Spec("leecher") with { PiecePriorities = Priorities(0) });
        await leecher.Engine.ConnectPeerAsync(Torrent.Key, address, default);
        await Eventually.True(
            async () => (await leecher.Engine.GetCountersAsync(default))["peer.connect_timeouts"] >= 3,
            TimeSpan.FromSeconds(40), () => "three dials did not fail");

        await (await StartSeederAsync()).Engine.RemoveAsync(Torrent.Key, default);
        await using var seeder = new EngineProbe(
            await LibtorrentEngine.CreateAsync(LibtorrentTestFactory.Options with { Listen = address }));
        await seeder.AddAndCheckAsync(Spec("seeder") with { ReadOnly = true });

        await leecher.WaitForPiecesAsync(Torrent.Key, 1);
    }

    [Fact]
    public async Task Seeders_AreLookedUpInTheBackground_AndOutlastAFailedLookup()
    {
        List<TaskCompletionSource<IReadOnlyCollection<IPEndPoint>>> lookups = [];
        var refresher = new SeederRefresher(_ =>
        {
            lookups.Add(new());
            return lookups[^1].Task;
        });
        await refresher.UpdateAsync(0, default);
        await refresher.UpdateAsync(20_000, default);
        Assert.Single(lookups).SetResult([new IPEndPoint(_new, 6891)]);
        await refresher.UpdateAsync(21_000, default);
        await refresher.UpdateAsync(22_000, default);
        Assert.Single(lookups);

        await refresher.UpdateAsync(40_000, default);
        lookups[1].SetResult([]);
        await refresher.UpdateAsync(41_000, default);

        Assert.Equal(_new, Assert.Single(refresher.Found).Address);
    }

    [Fact]
    public void PublicAddress_NeedsTwoNodesThatAgree()
    {
        var tracker = new PublicAddressTracker();
        tracker.OnReported(_old, "a");
        tracker.OnReported(_new, "b");
        tracker.OnReported(_new, "b");
        Assert.Null(tracker.Current);

        tracker.OnReported(_new, "c");

        Assert.Equal(_new, tracker.Current);
    }

    [Fact]
    public void AddressThatKeepsChanging_RestartsTheAnnouncementsOnlyAFewTimes()
    {
        var detector = new AddressChangeDetector();
        Assert.False(detector.Observe(_old, 0));
        Assert.False(detector.Observe(null, 0));
        Assert.False(detector.Observe(_old, 0));

        Assert.Equal(4, Enumerable.Range(0, 100).Count(i => detector.Observe(i % 2 == 0 ? _new : _old, i * 20_000)));
        Assert.True(detector.Observe(_new, 3 * 3_600_000));
    }
}
