using System.Net;
using Microsoft.Extensions.Time.Testing;
using WeightSwarm.Tests.Support;
using WeightSwarm.Torrent;

namespace WeightSwarm.Tests.Torrent;

/// <summary>
/// Torrents that the engine keeps on disk while they are idle. The engine under test has a clock that only the test
/// advances; its peers are plain engines.
/// </summary>
public sealed class OnDiskMetainfoTests : IAsyncDisposable
{
    private const string RequireEncryption = "out_enc_policy=0", PlaintextOnly = "out_enc_policy=2";

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(60);

    private readonly TempFolder _folder = new();
    private readonly FakeTimeProvider _time = new();
    private readonly List<EngineProbe> _probes = [];
    private readonly TestTorrent _torrent = TestTorrent.Typical(seed: 34);
    private int _reads;
    private volatile bool _isUnreadable;

    public async ValueTask DisposeAsync()
    {
        foreach (var probe in _probes) await probe.DisposeAsync();
        _folder.Delete();
    }

    [Fact]
    public async Task Add_Idle_ReadsNothingAndAnswersQueries()
    {
        var holder = await StartHolderAsync();

        await SeedAsync(holder, _torrent);

        Assert.Equal(TorrentState.Seeding, (await holder.Engine.GetStatusAsync(_torrent.Key, default))!.State);
        Assert.DoesNotContain(false, (await holder.Engine.GetPiecesAsync(_torrent.Key, default))!);
        await holder.Engine.FlushAsync(_torrent.Key, default);
        await holder.Engine.AnnounceAsync(_torrent.Key, default);
        Assert.Equal((0, 0), (_reads, CountLoaded(holder)));
        Assert.Empty(holder.Verified(_torrent.Key));
    }

    [Fact]
    [Trait("takes", "medium")]
    public async Task IdleSeed_LoadedForAnAbsentPeer_DoesNotKeepDiallingIt()
    {
        const string ThreeDials = "max_failcount=3";
        var limits = new TorrentMemoryLimits { KeepAllBytes = 0, Time = _time };
        var holder = await StartAsync(LibtorrentTestFactory.Options with { Memory = limits, Settings = [ThreeDials] });
        await SeedAsync(holder, _torrent);
        var leecher = await StartPeerAsync(ThreeDials);
        await leecher.AddAndCheckAsync(
            new TorrentSpec { Metainfo = _torrent.Metainfo, SaveFolder = _folder.Make("leecher") });
        // The holder's own port is reserved, and nothing listens on it at this address.
        var absent = new IPEndPoint(IPAddress.Parse("127.0.0.98"), holder.Engine.ListenPort);

        foreach (var probe in new[] { holder, leecher })
            await probe.Engine.ConnectPeerAsync(_torrent.Key, absent, default);

        // A download does keep dialling, which shows that the holder has had its chances.
        await Eventually.True(async () => await CountDialsAsync(leecher) >= 5, _timeout, () => "too few dials failed");
        Assert.InRange(await CountDialsAsync(holder), 1, 3);

        static async Task<long> CountDialsAsync(EngineProbe probe) =>
            (await probe.Engine.GetCountersAsync(default))["peer.connect_timeouts"];
    }

    [Fact]
    public async Task IdleTorrent_PlaintextPeer_IsServedOnItsFirstConnection()
    {
        var holder = await StartHolderAsync();
        await SeedAsync(holder, _torrent);

        await FetchAsync(await StartPeerAsync(PlaintextOnly, "min_reconnect_time=3600"), holder, _torrent);

        Assert.Equal(1, _reads);
    }

    [Fact]
    [Trait("takes", "medium")]
    public async Task IdleTorrent_PeerThatPrefersEncryption_IsServedWithoutWaitingToReconnect()
    {
        Prerequisites.RequirePatchedEngine();
        var holder = await StartHolderAsync();
        await SeedAsync(holder, _torrent);

        await FetchAsync(await StartPeerAsync("min_reconnect_time=600", "max_failcount=3"), holder, _torrent);

        Assert.Equal(1, _reads);
    }

    [Fact]
    [Trait("takes", "medium")]
    public async Task IdleTorrent_PeerThatRequiresEncryption_IsServedAtOnceAndLoadsOnlyItsTorrent()
    {
        Prerequisites.RequirePatchedEngine();
        var holder = await StartHolderAsync();
        await SeedAsync(holder, TestTorrent.Typical(seed: 35, "other"));
        await SeedAsync(holder, _torrent);

        await FetchAsync(await StartPeerAsync(RequireEncryption, "min_reconnect_time=3600"), holder, _torrent);
        Assert.Equal(1, _reads);
    }

    [Fact]
    public async Task IdleTorrent_OfAPrivateNetwork_IsServedByAnyLibtorrent()
    {
        var holder = await StartHolderAsync();
        _torrent.WriteTo(_folder.Make("holder"));
        await holder.AddAndCheckAsync(Describe(_torrent, "holder") with
        {
            VerifiedPieces = [.. Enumerable.Repeat(true, _torrent.Pieces)],
            StartsIdle = true,
            Private = true,
        });

        var fetching = FetchAsync(await StartPeerAsync(RequireEncryption), holder, _torrent);

        await TickUntilAsync(() => _reads > 0, TimeSpan.FromSeconds(1));
        await fetching;
    }

    [Fact]
    public async Task ExpectPeer_LetsTheFirstEncryptedHandshakeSucceed()
    {
        var holder = await StartHolderAsync();
        await SeedAsync(holder, _torrent);

        await holder.Engine.ExpectPeerAsync(_torrent.Key, IPAddress.Loopback, default);

        Assert.Equal(1, CountLoaded(holder));
        // Without secret-padding.patch, libtorrent refuses one encrypted handshake in 256 even for a loaded torrent.
        var reconnect = $"min_reconnect_time={(LibtorrentEngine.IsPatched ? 3600 : 1)}";
        await FetchAsync(await StartPeerAsync(RequireEncryption, reconnect), holder, _torrent);
    }

    [Theory]
    [InlineData(PlaintextOnly)]
    [InlineData(RequireEncryption)]
    [Trait("takes", "medium")]
    public async Task IdleTorrent_RemovedTorrent_IsNotServed(string encryption)
    {
        Prerequisites.RequirePatchedEngine();
        var holder = await StartHolderAsync();
        var other = TestTorrent.Typical(seed: 35, "other");
        await SeedAsync(holder, _torrent);
        await SeedAsync(holder, other);
        await holder.Engine.RemoveAsync(_torrent.Key, default);
        var peer = await StartPeerAsync(encryption);

        await ConnectAsync(peer, holder, _torrent);
        await FetchAsync(peer, holder, other);

        Assert.Empty(peer.Verified(_torrent.Key));
        Assert.Equal(1, _reads);
    }

    [Theory]
    [InlineData(PlaintextOnly)]
    [InlineData(RequireEncryption)]
    [Trait("takes", "medium")]
    public async Task PeerRequestingEveryTorrent_IsServedWithinItsMemoryLimit(string encryption)
    {
        Prerequisites.RequirePatchedEngine();
        var holder = await StartHolderAsync(limits => limits with { SoftBytes = 1, PerAddressBytes = 120 << 10 });
        var torrents = Enumerable.Range(0, 9).Select(seed => TestTorrent.Typical(seed, $"model-{seed}")).ToList();
        foreach (var torrent in torrents) await SeedAsync(holder, torrent);
        var peer = await StartPeerAsync(encryption);
        var mostLoaded = 0;

        foreach (var torrent in torrents) await ConnectAsync(peer, holder, torrent);
        await TickUntilAsync(
            () =>
            {
                mostLoaded = Math.Max(mostLoaded, CountLoaded(holder));
                return torrents.TrueForAll(torrent => peer.Verified(torrent.Key).Count == torrent.Pieces);
            },
            TimeSpan.FromMilliseconds(500));

        Assert.InRange(mostLoaded, 1, 3);
    }

    [Fact]
    public async Task Fetch_UnloadedInBetween_KeepsItsPiecesAndReportsEachOnce()
    {
        var (node, source) = (await StartHolderAsync(), await StartSourceAsync(_torrent));
        await node.AddAndCheckAsync(Describe(_torrent, "node") with { PiecePriorities = Want(_torrent, ..4) });
        await node.Engine.ConnectPeerAsync(_torrent.Key, source.Address, default);
        await node.WaitForPiecesAsync(_torrent.Key, 4);

        await TickUntilAsync(() => CountLoaded(node) == 0, TimeSpan.FromSeconds(5));
        Assert.Equal(4, (await node.Engine.GetPiecesAsync(_torrent.Key, default))!.Count(has => has));
        await node.Engine.SetPiecePrioritiesAsync(_torrent.Key, Want(_torrent, ..), default);
        await node.Engine.ConnectPeerAsync(_torrent.Key, source.Address, default);

        await node.WaitForPiecesAsync(_torrent.Key, _torrent.Pieces);
        await node.Engine.FlushAsync(_torrent.Key, default);
        Assert.Equal(Enumerable.Range(0, _torrent.Pieces), node.Verified(_torrent.Key).Order());
        Assert.Single(node.Events.OfType<TorrentChecked>());
        AssertSameFiles(_torrent, "node");
    }

    [Fact]
    public async Task Fetch_WithoutASource_StaysLoaded()
    {
        var node = await StartHolderAsync();
        await node.AddAndCheckAsync(Describe(_torrent, "node") with { PiecePriorities = Want(_torrent, ..) });

        _time.Advance(TimeSpan.FromHours(1));

        Assert.Equal(TorrentState.Downloading, (await node.Engine.GetStatusAsync(_torrent.Key, default))!.State);
        Assert.Equal(1, _reads);
    }

    [Fact]
    public async Task Fetch_FileWithoutASource_DoesNotBlockTheNextFileOfItsTorrent()
    {
        var (node, torrent) = (await StartHolderAsync(), CreateTwoFiles(seed: 1));
        var source = await StartSourceAsync(torrent, missing: "a");
        await node.AddAndCheckAsync(Describe(torrent, "node") with { PiecePriorities = Want(torrent, ..) });

        await node.Engine.ConnectPeerAsync(torrent.Key, source.Address, default);
        await node.WaitForPiecesAsync(torrent.Key, torrent.Pieces / 2);

        Assert.Equal(Enumerable.Range(torrent.Pieces / 2, torrent.Pieces / 2), node.Verified(torrent.Key).Order());
    }

    [Fact]
    [Trait("takes", "medium")]
    public async Task Fetch_WritesNothingToADiskThatWasSwappedIn()
    {
        Prerequisites.RequirePatchedEngine();
        var (node, torrent) = (await StartHolderAsync(), CreateTwoFiles(seed: 1));
        var source = await StartSourceAsync(torrent);
        await node.AddAndCheckAsync(Describe(torrent, "disk/models/m") with { PiecePriorities = Want(torrent, ..) });
        Directory.Move(_folder.Make("disk"), Path.Combine(_folder.Make("drawer"), "disk"));
        var swappedIn = _folder.Make("disk");

        await node.Engine.ConnectPeerAsync(torrent.Key, source.Address, default);
        await node.WaitForAsync<TorrentFileError>("a file error");

        Assert.Empty(Directory.GetFileSystemEntries(swappedIn));
    }

    [Fact]
    public async Task Fetch_TorrentFileUnreadableAtFirst_StartsOnceItIsReadable()
    {
        var node = await StartHolderAsync();
        await node.AddAndCheckAsync(
            Describe(_torrent, "node") with { PiecePriorities = Want(_torrent, ..0), StartsIdle = true });
        _isUnreadable = true;

        await node.Engine.SetPiecePrioritiesAsync(_torrent.Key, Want(_torrent, ..), default);
        Assert.Equal(0, CountLoaded(node));
        _isUnreadable = false;
        _time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(1, CountLoaded(node));
    }

    [Fact]
    public async Task FewTorrents_AreAllKeptLoaded()
    {
        var holder = await StartHolderAsync(limits => limits with { KeepAllBytes = 1 << 20 });
        await SeedAsync(holder, _torrent);

        _time.Advance(TimeSpan.FromHours(1));

        Assert.Equal((1, 1), (_reads, CountLoaded(holder)));
    }

    private static int CountLoaded(EngineProbe probe) => ((LibtorrentEngine)probe.Engine).CountLoaded();

    private static TestTorrent CreateTwoFiles(int seed) =>
        TestTorrent.Create(seed, $"model-{seed}", 1 << 15, ("a", 1 << 17), ("b", 1 << 17));

    private static byte[] Want(TestTorrent torrent, Range pieces)
    {
        var priorities = new byte[torrent.Pieces];
        priorities.AsSpan(pieces).Fill(1);
        return priorities;
    }

    private Task<EngineProbe> StartHolderAsync(Func<TorrentMemoryLimits, TorrentMemoryLimits>? change = null)
    {
        var limits = new TorrentMemoryLimits { KeepAllBytes = 0, Time = _time };
        return StartAsync(LibtorrentTestFactory.Options with { Memory = change?.Invoke(limits) ?? limits });
    }

    private Task<EngineProbe> StartPeerAsync(params string[] settings) =>
        StartAsync(LibtorrentTestFactory.Options with { Settings = settings });

    private async Task<EngineProbe> StartAsync(TorrentEngineOptions options)
    {
        _probes.Add(new EngineProbe(await LibtorrentEngine.CreateAsync(options)));
        return _probes[^1];
    }

    private async Task<EngineProbe> StartSourceAsync(TestTorrent torrent, string? missing = null)
    {
        torrent.WriteTo(_folder.Make("source"));
        if (missing is not null) File.Delete(torrent.GetPath(_folder.Make("source"), missing));
        var source = await StartPeerAsync();
        await source.AddAndCheckAsync(
            new TorrentSpec { Metainfo = torrent.Metainfo, SaveFolder = _folder.Make("source"), ReadOnly = true });
        return source;
    }

    private TorrentSpec Describe(TestTorrent torrent, string folder) => new()
    {
        Stored = new OnDiskMetainfo(
            torrent.Key, torrent.InfoHashV1, torrent.PieceLength, torrent.FilePieces,
            () =>
            {
                if (_isUnreadable) throw new IOException("unreadable");
                Interlocked.Increment(ref _reads);
                return torrent.Metainfo;
            }),
        SaveFolder = _folder.Make(folder),
        VerifiedPieces = new bool[torrent.Pieces],
    };

    private Task<string> SeedAsync(EngineProbe holder, TestTorrent torrent)
    {
        torrent.WriteTo(_folder.Make("holder"));
        return holder.AddAndCheckAsync(Describe(torrent, "holder") with
        {
            VerifiedPieces = [.. Enumerable.Repeat(true, torrent.Pieces)],
            StartsIdle = true,
        });
    }

    private async Task ConnectAsync(EngineProbe peer, EngineProbe holder, TestTorrent torrent)
    {
        await peer.AddAndCheckAsync(new TorrentSpec { Metainfo = torrent.Metainfo, SaveFolder = _folder.Make("peer") });
        await peer.Engine.ConnectPeerAsync(torrent.Key, holder.Address, default);
    }

    private async Task FetchAsync(EngineProbe peer, EngineProbe holder, TestTorrent torrent)
    {
        await ConnectAsync(peer, holder, torrent);
        await peer.WaitForPiecesAsync(torrent.Key, torrent.Pieces);
        await peer.Engine.FlushAsync(torrent.Key, default);
        AssertSameFiles(torrent, "peer");
    }

    private Task TickUntilAsync(Func<bool> condition, TimeSpan step) => Eventually.True(
        () =>
        {
            _time.Advance(step);
            return Task.FromResult(condition());
        },
        _timeout, () => $"the .torrent files were read {_reads} times");

    private void AssertSameFiles(TestTorrent torrent, string folder)
    {
        foreach (var (path, content) in torrent.Files)
            Assert.Equal(content, File.ReadAllBytes(torrent.GetPath(_folder.Make(folder), path)));
    }
}
