using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Text;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Support;
using WeightSwarm.Torrent;

namespace WeightSwarm.Tests.Torrent;

public sealed class LibtorrentAddingTests : EngineAddingContract<LibtorrentTestFactory>;

public sealed class LibtorrentFetchingTests : EngineFetchingContract<LibtorrentTestFactory>;

public sealed class LibtorrentStorageTests : EngineStorageContract<LibtorrentTestFactory>;

/// <summary>Creates the libtorrent engines that daemons use.</summary>
public sealed class LibtorrentTestFactory : ITestEngineFactory
{
    internal static TorrentEngineOptions Options { get; } = new()
    {
        Listen = new IPEndPoint(IPAddress.Loopback, 0),
        UsesInternet = false,
    };

    public async Task<ITorrentEngine> CreateAsync() => await LibtorrentEngine.CreateAsync(Options);
}

/// <summary>Behaviour specific to libtorrent, beyond the contracts.</summary>
public sealed class LibtorrentEngineTests : EngineContract<LibtorrentTestFactory>
{
    private static TorrentEngineOptions Options => LibtorrentTestFactory.Options;

    [Fact]
    public async Task Create_PortTaken_NamesTheAddress()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var address = (IPEndPoint)taken.LocalEndpoint;

        var error = await Assert.ThrowsAsync<TorrentEngineException>(
            () => LibtorrentEngine.CreateAsync(Options with { Listen = address }));

        Assert.Contains(address.ToString(), error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Create_AddressOfAnotherMachine_IsRejected()
    {
        var address = new IPEndPoint(IPAddress.Parse("203.0.113.77"), 0);

        var error = await Assert.ThrowsAsync<TorrentEngineException>(
            () => LibtorrentEngine.CreateAsync(Options with { Listen = address }));

        Assert.Contains("203.0.113.77", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Create_InternetOnLoopback_IsRejected()
    {
        await Assert.ThrowsAsync<TorrentEngineException>(
            () => LibtorrentEngine.CreateAsync(Options with { UsesInternet = true }));
    }

    [Fact]
    public async Task Create_WithUnknownSetting_NamesIt()
    {
        var error = await Assert.ThrowsAsync<TorrentEngineException>(
            () => LibtorrentEngine.CreateAsync(Options with { Settings = ["aio_threads=2", "no_such_thing=1"] }));

        Assert.Contains("no_such_thing", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Create_WithSavedState_Starts()
    {
        byte[] state;
        await using (var first = await LibtorrentEngine.CreateAsync(Options with { PrivateDht = true }))
            state = await first.SaveStateAsync(default);

        await using var second = await LibtorrentEngine.CreateAsync(
            Options with { PrivateDht = true, SavedState = state });

        Assert.NotEmpty(state);
        Assert.NotEqual(0, second.ListenPort);
    }

    [Fact]
    public async Task Create_WithStateThatCannotBeRead_StartsWithoutIt()
    {
        await using var engine = await LibtorrentEngine.CreateAsync(
            Options with { PrivateDht = true, SavedState = "half a fi"u8.ToArray() });

        Assert.NotEqual(0, engine.ListenPort);
    }

    [Fact]
    public async Task Calls_AfterDispose_Throw()
    {
        var engine = await LibtorrentEngine.CreateAsync(Options);
        await engine.DisposeAsync();

        await Assert.ThrowsAsync<ObjectDisposedException>(() => engine.GetStatusAsync(Torrent.Key, default));
        await engine.DisposeAsync();
    }

    [Fact]
    public async Task Add_HybridWithoutV1Pieces_IsRejected()
    {
        // libtorrent 2.0.8 would read out of bounds.
        await using var engine = await LibtorrentEngine.CreateAsync(Options);
        var spec = new TorrentSpec
        {
            Metainfo = Edit("6:pieces", keepsKey: false, insert: ""),
            SaveFolder = Path.GetTempPath(),
        };

        var error = await Assert.ThrowsAsync<TorrentEngineException>(() => engine.AddAsync(spec, default));

        Assert.Contains("pieces", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Describe_MetainfoThatRefersToOtherTorrents_IsRejected()
    {
        // libtorrent would hard-link the other torrents' files.
        var metainfo = Edit("6:pieces", keepsKey: true, insert: $"7:similarl20:{new string('x', 20)}e");

        var error = Assert.Throws<TorrentEngineException>(() => LibtorrentMetainfo.Describe(metainfo));

        Assert.Contains("similar", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Fetch_Everything_MapsNoFileAndRemoveClosesAll()
    {
        var seeder = await StartSeederAsync();
        var leecher = await StartAsync();
        await leecher.AddAndCheckAsync(Spec("leecher"));
        await leecher.Engine.ConnectPeerAsync(Torrent.Key, seeder.Address, default);
        await leecher.WaitForAsync<TorrentFinished>("all pieces");

        var mapped = await File.ReadAllTextAsync("/proc/self/maps");
        await seeder.Engine.RemoveAsync(Torrent.Key, default);
        await leecher.Engine.RemoveAsync(Torrent.Key, default);
        var open = new DirectoryInfo("/proc/self/fd").EnumerateFileSystemInfos().Select(static file => file.LinkTarget);

        Assert.DoesNotContain(Folder.FullPath, mapped, StringComparison.Ordinal);
        Assert.DoesNotContain(open, file => file?.StartsWith(Folder.FullPath, StringComparison.Ordinal) == true);
    }

    [Fact]
    public async Task Fetch_Everything_KeepsTheRuntimesSignalHandlers()
    {
        // libtorrent's memory-mapped I/O would replace the SIGSEGV handler that raises NullReferenceException.
        var seeder = await StartSeederAsync();
        var leecher = await StartAsync();
        await leecher.AddAndCheckAsync(Spec("leecher"));
        await leecher.Engine.ConnectPeerAsync(Torrent.Key, seeder.Address, default);
        await leecher.WaitForAsync<TorrentFinished>("all pieces");

        Assert.Throws<NullReferenceException>(static () => { GetLength(null!); });
    }

    [Fact]
    public async Task Fetch_MorePiecesAfterFinishing_NeedsNoNewConnection()
    {
        var seeder = await StartSeederAsync();
        await using var leecher = new EngineProbe(
            await LibtorrentEngine.CreateAsync(Options with { Settings = ["min_reconnect_time=3600"] }));
        var key = await leecher.AddAndCheckAsync(Spec("leecher") with { PiecePriorities = Priorities(0) });
        await leecher.Engine.ConnectPeerAsync(key, seeder.Address, default);
        await leecher.WaitForAsync<TorrentFinished>("the first piece");
        var before = await leecher.Engine.GetPeersAsync(key, default);

        await leecher.Engine.SetPiecePrioritiesAsync(key, Priorities(0, 1), default);
        await leecher.WaitForPiecesAsync(key, 2);

        Assert.Equal(seeder.Address, Assert.Single(before!).Address);
    }

    [Fact]
    public async Task Fetch_Everything_ClosesTheConnection()
    {
        var seeder = await StartSeederAsync();
        var leecher = await StartAsync();
        var key = await leecher.AddAndCheckAsync(Spec("leecher"));
        await leecher.Engine.ConnectPeerAsync(key, seeder.Address, default);
        await leecher.WaitForAsync<TorrentFinished>("all pieces");

        await Eventually.True(
            async () => await leecher.Engine.GetPeersAsync(key, default) is [], TimeSpan.FromSeconds(40),
            () => "two seeds stay connected");
    }

    [Fact]
    public async Task GetPeers_WhileConnected_ListsThePeer()
    {
        var seeder = await StartSeederAsync();
        await using var leecher = await LibtorrentEngine.CreateAsync(Options);
        var key = await leecher.AddAsync(Spec("leecher"), default);
        await leecher.SetLimitsAsync(0, 10_000, default);
        await leecher.ConnectPeerAsync(key, seeder.Address, default);
        await foreach (var torrentEvent in leecher.ReadEventsAsync(default))
            if (torrentEvent is PieceVerified)
                break;

        var peers = await leecher.GetPeersAsync(key, default);
        var priorities = await leecher.GetPiecePrioritiesAsync(key, default);

        var peer = Assert.Single(peers!);
        Assert.Equal(seeder.Address, peer.Address);
        Assert.Equal($"WeightSwarm/{DaemonVersion.Text}", peer.Client);
        Assert.All(priorities!, static priority => Assert.Equal(4, priority));
        await seeder.Engine.RemoveAsync(key, default);
        await leecher.RemoveAsync(key, default);
        Assert.Null(await leecher.GetPeersAsync(key, default));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static int GetLength(string text) => text.Length;

    // Returns the metainfo with one string entry of its info dictionary removed or kept, and text inserted after it.
    private byte[] Edit(string name, bool keepsKey, string insert)
    {
        var at = Torrent.Metainfo.AsSpan().IndexOf(Encoding.ASCII.GetBytes(name));
        var rest = Torrent.Metainfo.AsSpan(at + name.Length);
        var colon = rest.IndexOf((byte)':');
        var length = int.Parse(rest[..colon], CultureInfo.InvariantCulture);
        var end = at + name.Length + colon + 1 + length;
        var head = Torrent.Metainfo[..(keepsKey ? end : at)];
        return [.. head, .. Encoding.ASCII.GetBytes(insert), .. Torrent.Metainfo[end..]];
    }
}
