using System.Net;
using WeightSwarm.Tests.Support;
using WeightSwarm.Torrent;

namespace WeightSwarm.Tests.Torrent;

/// <summary>Contract for downloading from peers.</summary>
/// <inheritdoc cref="EngineContract{TMaker}" path="/typeparam"/>
public abstract class EngineFetchingContract<TMaker> : EngineContract<TMaker>
    where TMaker : ITestEngineFactory, new()
{
    [Fact]
    public async Task Fetch_Everything_WritesTheSameFiles()
    {
        var seeder = await StartSeederAsync();
        var leecher = await StartAsync();
        var key = await leecher.AddAndCheckAsync(Spec("leecher"));

        await leecher.Engine.ConnectPeerAsync(key, seeder.Address, default);
        await leecher.WaitForAsync<TorrentFinished>("all pieces");
        await leecher.Engine.FlushAsync(key, default);

        AssertSameFiles(Folder.Make("leecher"));
        Assert.Equal(Torrent.Files.Count, Directory.GetFiles(
            Folder.Make("leecher"), "*", SearchOption.AllDirectories).Length);
        Assert.Equal(Enumerable.Range(0, Torrent.Pieces), leecher.Verified(key).Order());
        Assert.All((await leecher.Engine.GetPiecesAsync(key, default))!, Assert.True);
        var status = (await leecher.Engine.GetStatusAsync(key, default))!;
        Assert.Equal((TorrentState.Seeding, ""), (status.State, status.Error));
        Assert.Equal((Torrent.Bytes, Torrent.Bytes), (status.TotalWantedBytes, status.TotalWantedDoneBytes));
        Assert.InRange(status.TotalDownloadedBytes, Torrent.Bytes, long.MaxValue);
    }

    [Fact]
    public async Task Fetch_SomePieces_LeavesTheOthersAlone()
    {
        var seeder = await StartSeederAsync();
        var leecher = await StartAsync();
        int[] wanted = [5, 7];
        var key = await leecher.AddAndCheckAsync(Spec("leecher") with { PiecePriorities = Priorities(wanted) });

        await leecher.Engine.ConnectPeerAsync(key, seeder.Address, default);
        await leecher.WaitForAsync("two pieces and TorrentFinished", events => events.OfType<TorrentFinished>().Any()
            && leecher.Verified(key).Count >= 2 ? leecher : null);
        await leecher.Engine.FlushAsync(key, default);

        Assert.Equal(wanted, leecher.Verified(key).Order());
        Assert.Equal(TorrentState.Finished, (await leecher.Engine.GetStatusAsync(key, default))!.State);
        AssertOnlyTheseOnDisk(Folder.Make("leecher"), wanted);
    }

    [Fact]
    public async Task Fetch_PrioritiesRaisedLater_FetchesTheRest()
    {
        var seeder = await StartSeederAsync();
        var leecher = await StartAsync();
        var key = await leecher.AddAndCheckAsync(Spec("leecher") with { PiecePriorities = Priorities(0) });
        await leecher.Engine.ConnectPeerAsync(key, seeder.Address, default);
        await leecher.WaitForPiecesAsync(key, 1);

        await leecher.Engine.SetPiecePrioritiesAsync(key, Priorities(0, 1, 9), default);
        // Peers with nothing to exchange may have disconnected.
        await leecher.Engine.ConnectPeerAsync(key, seeder.Address, default);
        await leecher.WaitForPiecesAsync(key, 3);
        await leecher.Engine.FlushAsync(key, default);

        AssertOnlyTheseOnDisk(Folder.Make("leecher"), [0, 1, 9]);
    }

    [Fact]
    public async Task Fetch_TwoLeechers_BothGetAll()
    {
        var seeder = await StartSeederAsync();
        EngineProbe[] leechers = [await StartAsync(), await StartAsync()];
        for (var i = 0; i < leechers.Length; i++)
        {
            await leechers[i].AddAndCheckAsync(Spec($"leecher{i}"));
            await leechers[i].Engine.ConnectPeerAsync(Torrent.Key, seeder.Address, default);
        }

        for (var i = 0; i < leechers.Length; i++)
        {
            await leechers[i].WaitForAsync<TorrentFinished>("all pieces");
            await leechers[i].Engine.FlushAsync(Torrent.Key, default);
            AssertSameFiles(Folder.Make($"leecher{i}"));
        }
    }

    [Fact]
    public async Task Fetch_FromTwoPeersWithHalfEach_GetsAll()
    {
        var halves = Enumerable.Range(0, Torrent.Pieces).GroupBy(static piece => piece % 2).ToArray();
        var leecher = await StartAsync();
        await leecher.AddAndCheckAsync(Spec("leecher"));
        foreach (var half in halves)
        {
            Torrent.WriteTo(Folder.Make($"half{half.Key}"));
            var seeder = await StartAsync();
            await seeder.AddAndCheckAsync(
                Spec($"half{half.Key}") with { VerifiedPieces = Pieces([.. half]), ReadOnly = true });
            await leecher.Engine.ConnectPeerAsync(Torrent.Key, seeder.Address, default);
        }

        await leecher.WaitForAsync<TorrentFinished>("both halves");
        await leecher.Engine.FlushAsync(Torrent.Key, default);

        AssertSameFiles(Folder.Make("leecher"));
    }

    [Fact]
    public async Task Fetch_CorruptPiece_FailsAndIsNeverAnnounced()
    {
        Torrent.WriteTo(Folder.Make("liar"));
        Torrent.Corrupt(Folder.Make("liar"), 3);
        var liar = await StartAsync();
        await liar.AddAndCheckAsync(Spec("liar") with { VerifiedPieces = Pieces(3), ReadOnly = true });
        var leecher = await StartAsync();
        var key = await leecher.AddAndCheckAsync(Spec("leecher"));

        await leecher.Engine.ConnectPeerAsync(key, liar.Address, default);
        await leecher.WaitForAsync<PieceHashFailed>("piece 3 to fail", static failed => failed.Piece == 3);

        Assert.Empty(leecher.Verified(key));
        Assert.Equal(Pieces(), await leecher.Engine.GetPiecesAsync(key, default));
    }

    [Fact]
    public async Task Connect_ToClosedPort_DoesNotThrow()
    {
        var engine = await StartAsync();
        var key = await engine.AddAndCheckAsync(Spec("one"));

        await engine.Engine.ConnectPeerAsync(key, new IPEndPoint(IPAddress.Loopback, 1), default);
        await engine.Engine.ConnectPeerAsync(key, new IPEndPoint(IPAddress.Loopback, 1), default);

        Assert.Equal(0, (await engine.Engine.GetStatusAsync(key, default))!.Peers);
    }

    [Fact]
    public async Task RateLimit_SetThenRemoved_DownloadCompletes()
    {
        var seeder = await StartSeederAsync();
        var leecher = await StartAsync();
        await leecher.Engine.SetLimitsAsync(0, 20_000, default);
        var key = await leecher.AddAndCheckAsync(Spec("leecher"));
        await leecher.Engine.ConnectPeerAsync(key, seeder.Address, default);
        await leecher.WaitForPiecesAsync(key, 1);
        var early = leecher.Events.OfType<TorrentFinished>().Any();

        await leecher.Engine.SetLimitsAsync(0, 0, default);
        await leecher.WaitForAsync<TorrentFinished>("all pieces");

        Assert.False(early, "The download finished immediately, so the limit had no effect.");
    }

    [Fact]
    public async Task PausedSeeder_Disconnects_AndServesAgainWhenResumed()
    {
        var seeder = await StartSeederAsync();
        var leecher = await StartAsync();
        await leecher.Engine.SetLimitsAsync(0, 20_000, default);
        var key = await leecher.AddAndCheckAsync(Spec("leecher"));
        await leecher.Engine.ConnectPeerAsync(key, seeder.Address, default);
        await leecher.WaitForPiecesAsync(key, 1);

        await seeder.Engine.SetPausedAsync(true, default);
        await Eventually.True(
            async () => (await leecher.Engine.GetStatusAsync(key, default))!.Peers == 0, TimeSpan.FromSeconds(30),
            () => "the paused seeder is still connected to its peer");
        Assert.Equal(TorrentState.Seeding, (await seeder.Engine.GetStatusAsync(key, default))!.State);
        await leecher.Engine.SetLimitsAsync(0, 0, default);
        Assert.DoesNotContain(leecher.Events, e => e is TorrentFinished);

        await seeder.Engine.SetPausedAsync(false, default);
        await Eventually.True(
            async () =>
            {
                await leecher.Engine.ConnectPeerAsync(key, seeder.Address, default);
                return leecher.Events.OfType<TorrentFinished>().Any();
            },
            TimeSpan.FromSeconds(60), () => "the download did not resume after the pause");
    }

    private void AssertOnlyTheseOnDisk(string folder, int[] wanted)
    {
        var touched = wanted.Select(piece => Torrent.Locate(piece).File).ToHashSet();
        var empty = Torrent.Files.Where(static file => file.Value.Length == 0).Select(static file => file.Key);
        var found = Directory.GetFiles(folder, "*", SearchOption.AllDirectories)
            .Select(file => Path.GetRelativePath(Path.Combine(folder, Torrent.Name), file)).ToHashSet();
        Assert.Equal(touched.Union(empty).Order(), found.Order());
        for (var piece = 0; piece < Torrent.Pieces; piece++)
        {
            var (file, offset) = Torrent.Locate(piece);
            if (!touched.Contains(file))
                continue;
            var content = Torrent.PieceBytes(piece).ToArray();
            var expected = wanted.Contains(piece) ? content : new byte[content.Length];
            var onDisk = File.ReadAllBytes(Torrent.GetPath(folder, file)).AsSpan();
            onDisk = onDisk[Math.Min(offset, onDisk.Length)..];
            // A file may end before a piece that was never written.
            Assert.True(expected.AsSpan().StartsWith(onDisk[..Math.Min(onDisk.Length, expected.Length)])
                && (onDisk.Length >= expected.Length || !wanted.Contains(piece)), $"piece {piece} of {file}");
        }
    }
}
