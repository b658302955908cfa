using System.Diagnostics;
using System.Net;
using WeightSwarm.Core.Announcing;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Tests.Support;
using WeightSwarm.Tests.Torrent;
using WeightSwarm.Torrent;

namespace WeightSwarm.IntegrationTests.Torrent;

/// <summary>Mainline DHT between engines on one machine.</summary>
public sealed class DhtTests
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Lookup_FindsAnnouncedNode()
    {
        var engines = new List<LibtorrentEngine>();
        try
        {
            for (var i = 0; i < 3; i++)
                engines.Add(await LibtorrentEngine.CreateAsync(new TorrentEngineOptions
                {
                    Listen = new IPEndPoint(IPAddress.Loopback, 0),
                    UsesInternet = false,
                    PrivateDht = true,
                }));
            // The first engine is the bootstrap node.
            foreach (var engine in engines.Skip(1))
                await engine.AddDhtNodeAsync(new IPEndPoint(IPAddress.Loopback, engines[0].ListenPort), default);
            var key = Enumerable.Range(0, 20).Select(static i => (byte)(i * 11)).ToArray();

            var found = await AnnounceUntilFoundAsync(engines, key);

            Assert.Equal(new IPEndPoint(IPAddress.Loopback, 4711), Assert.Single(found));
        }
        finally
        {
            foreach (var engine in engines)
                await engine.DisposeAsync();
        }
    }

    [Fact]
    public async Task Announce_TorrentAddedBeforeBootstrap_IsFoundUnderBothHashes()
    {
        var torrent = TestTorrent.Typical(seed: 1);
        var folder = new TempFolder();
        var options = new TorrentEngineOptions
        {
            Listen = new IPEndPoint(IPAddress.Loopback, 0),
            UsesInternet = false,
            PrivateDht = true,
        };
        await using var bootstrap = await LibtorrentEngine.CreateAsync(options);
        await using var other = await LibtorrentEngine.CreateAsync(options);
        await using var seeder = new EngineProbe(await LibtorrentEngine.CreateAsync(options));
        torrent.WriteTo(folder.Make("seeds"));
        await seeder.AddAndCheckAsync(
            new TorrentSpec { Metainfo = torrent.Metainfo, SaveFolder = folder.Make("seeds") });
        foreach (var engine in new[] { other, seeder.Engine })
            await engine.AddDhtNodeAsync(new IPEndPoint(IPAddress.Loopback, bootstrap.ListenPort), default);
        var metainfo = Metainfo.Parse(torrent.Metainfo).Metainfo!;

        // BEP 52: the DHT uses the v2 hash truncated to 20 bytes.
        foreach (var key in new[] { metainfo.InfoHashV1.ToArray(), metainfo.InfoHashV2.ToArray()[..20] })
            await Eventually.True(
                async () =>
                {
                    await seeder.Engine.AnnounceAsync(torrent.Key, default);
                    return (await other.DhtLookupAsync(key, TimeSpan.FromSeconds(2), default))
                        .Contains(seeder.Address);
                },
                _timeout, () => $"the seeder was not found under {Convert.ToHexStringLower(key)}");
        await seeder.Engine.AnnounceAsync("0123", default);
        folder.Delete();
    }

    [Fact]
    public async Task Query_ReturnsTheReply_OrNullForAnError()
    {
        var options = new TorrentEngineOptions
        {
            Listen = new IPEndPoint(IPAddress.Loopback, 0),
            UsesInternet = false,
            PrivateDht = true,
        };
        await using var asker = await LibtorrentEngine.CreateAsync(options);
        await using var other = await LibtorrentEngine.CreateAsync(options);
        var (node, key) = (new IPEndPoint(IPAddress.Loopback, other.ListenPort), new byte[20]);
        await Eventually.True(
            async () =>
            {
                await asker.AddDhtNodeAsync(node, default);
                return (await asker.ListDhtNodesAsync(default)).Contains(node);
            },
            _timeout, () => "the node is not in the routing table");

        var reply = await QueryAsync(DhtMessages.EncodeGetPeers(key, isSeed: false));
        var token = DhtMessages.ParsePeersReply(reply, isIPv6: false)!.Token.ToArray();

        Assert.Null(await QueryAsync(DhtMessages.EncodeAnnounce(key, new(4711, false), false, "none"u8)));
        Assert.NotNull(await QueryAsync(DhtMessages.EncodeAnnounce(key, new(4711, false), false, token)));
        reply = await QueryAsync(DhtMessages.EncodeGetPeers(key, isSeed: false));
        Assert.Equal(4711, Assert.Single(DhtMessages.ParsePeersReply(reply, isIPv6: false)!.Peers).Port);

        Task<byte[]?> QueryAsync(byte[] query) => asker.QueryDhtAsync(node, query, from: null, default);
    }

    [Fact]
    public async Task Lookup_WithoutAnnounce_ReturnsEmpty()
    {
        await using var engine = await LibtorrentEngine.CreateAsync(new TorrentEngineOptions
        {
            Listen = new IPEndPoint(IPAddress.Loopback, 0),
            UsesInternet = false,
            PrivateDht = true,
        });

        Assert.Empty(await engine.DhtLookupAsync(new byte[20], TimeSpan.FromMilliseconds(200), default));
    }

    [Fact]
    public async Task MapPort_OnLoopback_MapsNothing()
    {
        await using var engine = await LibtorrentEngine.CreateAsync(new TorrentEngineOptions
        {
            Listen = new IPEndPoint(IPAddress.Loopback, 0),
            UsesInternet = false,
        });

        await engine.MapPortAsync(4711, default);

        Assert.Null(engine.GetExternalPort(4711));
        Assert.Null(engine.GetExternalPort(engine.ListenPort));
    }

    // An announce reaches only the nodes known at the time, so repeat it as a daemon does.
    private static async Task<IReadOnlyList<IPEndPoint>> AnnounceUntilFoundAsync(
        List<LibtorrentEngine> engines, ReadOnlyMemory<byte> key)
    {
        var started = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(started) < _timeout)
        {
            await engines[1].DhtAnnounceAsync(key, 4711, default);
            var found = await engines[2].DhtLookupAsync(key, TimeSpan.FromSeconds(2), default);
            if (found.Count > 0)
                return found;
        }
        return [];
    }
}
