using WeightSwarm.Tests.Support;
using WeightSwarm.Torrent;

namespace WeightSwarm.Tests.Torrent;

/// <summary>Contract for stored files (checks, flushes, read-only folders, removal) and for rejected calls.</summary>
/// <inheritdoc cref="EngineContract{TMaker}" path="/typeparam"/>
public abstract class EngineStorageContract<TMaker> : EngineContract<TMaker>
    where TMaker : ITestEngineFactory, new()
{
    [Fact]
    public async Task AddAgain_ByteChanged_IsRepairedFromAPeer()
    {
        var seeder = await StartSeederAsync();
        Torrent.WriteTo(Folder.Make("hurt"));
        var damaged = await StartAsync();
        await damaged.AddAndCheckAsync(Spec("hurt"));
        Torrent.Corrupt(Folder.Make("hurt"), 6);
        await damaged.Engine.RemoveAsync(Torrent.Key, default);
        await damaged.AddAndCheckAsync(Spec("hurt"));

        await damaged.Engine.ConnectPeerAsync(Torrent.Key, seeder.Address, default);
        await damaged.WaitForAsync("second verification of piece 6",
            _ => damaged.Verified(Torrent.Key).Count(static piece => piece == 6) == 2 ? damaged : null);
        await damaged.Engine.FlushAsync(Torrent.Key, default);

        AssertSameFiles(Folder.Make("hurt"));
        var status = (await damaged.Engine.GetStatusAsync(Torrent.Key, default))!;
        Assert.InRange(status.TotalDownloadedBytes, 1, 2 * Torrent.PieceLength);
    }

    [Fact]
    public async Task Remove_Twice_ForgetsTheTorrentAndKeepsItsFiles()
    {
        var engine = await StartSeederAsync();
        var before = TempFolder.Snapshot(Folder.FullPath);

        await engine.Engine.RemoveAsync(Torrent.Key, default);
        await engine.Engine.RemoveAsync(Torrent.Key, default);

        Assert.Equal(before, TempFolder.Snapshot(Folder.FullPath));
        Assert.Null(await engine.Engine.GetStatusAsync(Torrent.Key, default));
        Assert.Null(await engine.Engine.GetPiecesAsync(Torrent.Key, default));
    }

    [Fact]
    public async Task Remove_ThenAddAgain_StartsAgain()
    {
        var engine = await StartSeederAsync();
        await engine.Engine.RemoveAsync(Torrent.Key, default);

        await engine.AddAndCheckAsync(Spec("seeder") with { ReadOnly = true, AdditionId = 7 });

        Assert.Equal(2 * Torrent.Pieces, engine.Verified(Torrent.Key).Count);
        Assert.Equal(
            Torrent.Pieces, engine.Events.OfType<PieceVerified>().Count(static piece => piece.AdditionId == 7));
        Assert.Equal([0, 7], engine.Events.OfType<TorrentChecked>().Select(static check => check.AdditionId));
    }

    [Fact]
    public async Task Flush_AfterEachPiece_ItsBytesAreInTheFile()
    {
        var seeder = await StartSeederAsync();
        var leecher = await StartAsync();
        var key = await leecher.AddAndCheckAsync(Spec("leecher"));
        await leecher.Engine.ConnectPeerAsync(key, seeder.Address, default);

        for (var count = 1; count <= Torrent.Pieces; count++)
        {
            await leecher.WaitForPiecesAsync(key, count);
            var verified = leecher.Verified(key);
            await leecher.Engine.FlushAsync(key, default);
            foreach (var piece in verified)
                AssertOnDisk(Folder.Make("leecher"), piece);
        }
    }

    [Fact]
    public async Task Flush_ManyConcurrently_AllComplete()
    {
        var engine = await StartSeederAsync();

        await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => engine.Engine.FlushAsync(Torrent.Key, default)));
        await engine.Engine.FlushAsync(Torrent.Key, default);
    }

    [Fact]
    public async Task ReadOnly_FilesMissing_CreatesAndFetchesNothing()
    {
        var seeder = await StartSeederAsync();
        var folder = Folder.Make("place");
        Torrent.WriteTo(folder);
        File.Delete(Torrent.GetPath(folder, "weights-1.safetensors"));
        File.Delete(Torrent.GetPath(folder, "empty.txt"));
        Directory.Delete(Path.Combine(folder, Torrent.Name, "nested"), recursive: true);
        var before = TempFolder.Snapshot(folder);
        var engine = await StartAsync();

        var key = await engine.AddAndCheckAsync(Spec("place") with { ReadOnly = true });
        var presentCount = (await engine.Engine.GetPiecesAsync(key, default))!.Count(static present => present);
        // The leecher downloads the existing pieces and then the rest, so it is a peer that could fill the gaps.
        var leecher = await StartAsync();
        await leecher.AddAndCheckAsync(Spec("leecher"));
        await leecher.Engine.ConnectPeerAsync(key, engine.Address, default);
        await leecher.WaitForPiecesAsync(key, presentCount);
        await leecher.Engine.ConnectPeerAsync(key, seeder.Address, default);
        await leecher.WaitForAsync<TorrentFinished>("all pieces");
        await engine.Engine.ConnectPeerAsync(key, seeder.Address, default);
        await engine.Engine.FlushAsync(key, default);

        Assert.Equal(before, TempFolder.Snapshot(folder));
        Assert.Equal(0, (await engine.Engine.GetStatusAsync(key, default))!.TotalDownloadedBytes);
        Assert.Equal(Torrent.Files["config.json"].Length + Torrent.Files["weights-2.safetensors"].Length,
            (await engine.Engine.GetPiecesAsync(key, default))!
                .Select((present, piece) => present ? Torrent.PieceBytes(piece).Length : 0).Sum());
    }

    [Fact]
    public async Task ReadOnly_FolderIsASymbolicLink_Serves()
    {
        var owner = Folder.Make("owner");
        Torrent.WriteTo(owner);
        var before = TempFolder.Snapshot(owner);
        Directory.CreateSymbolicLink(
            Path.Combine(Folder.Make("links"), Torrent.Name), Path.Combine(owner, Torrent.Name));
        var seeder = await StartAsync();
        await seeder.AddAndCheckAsync(Spec("links") with { ReadOnly = true });
        var leecher = await StartAsync();
        await leecher.AddAndCheckAsync(Spec("leecher"));

        await leecher.Engine.ConnectPeerAsync(Torrent.Key, seeder.Address, default);
        await leecher.WaitForAsync<TorrentFinished>("all pieces");
        await leecher.Engine.FlushAsync(Torrent.Key, default);

        AssertSameFiles(Folder.Make("leecher"));
        Assert.Equal(before, TempFolder.Snapshot(owner));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task ReadOnly_FileVanishesOrShrinks_IsReportedAndNotRecreated(bool shrinks)
    {
        var seeder = await StartSeederAsync();
        // A flush closes the files, so the next read has to reopen them.
        await seeder.Engine.FlushAsync(Torrent.Key, default);
        var file = Torrent.GetPath(Folder.Make("seeder"), "weights-2.safetensors");
        if (shrinks)
            using (var open = SharedFile.OpenWrite(file))
                open.SetLength(10);
        else
            File.Delete(file);
        var before = TempFolder.Snapshot(Folder.Make("seeder"));
        var leecher = await StartAsync();
        await leecher.AddAndCheckAsync(Spec("leecher"));

        await leecher.Engine.ConnectPeerAsync(Torrent.Key, seeder.Address, default);
        var error = await seeder.WaitForAsync<TorrentFileError>("a file error");

        Assert.Contains("weights-2.safetensors", error.File, StringComparison.Ordinal);
        Assert.False(error.NoSpace);
        var status = (await seeder.Engine.GetStatusAsync(Torrent.Key, default))!;
        Assert.Equal(TorrentState.Error, status.State);
        Assert.Contains("weights-2.safetensors", status.Error, StringComparison.Ordinal);
        await Assert.ThrowsAsync<TorrentEngineException>(() => seeder.Engine.FlushAsync(Torrent.Key, default));
        Assert.Equal(before, TempFolder.Snapshot(Folder.Make("seeder")));
    }

    [Fact]
    public async Task AddAgain_AfterAFileError_StartsTheTorrent()
    {
        var seeder = await StartSeederAsync();
        await seeder.Engine.FlushAsync(Torrent.Key, default);
        File.Delete(Torrent.GetPath(Folder.Make("seeder"), "weights-2.safetensors"));
        var leecher = await StartAsync();
        await leecher.AddAndCheckAsync(Spec("leecher"));
        await leecher.Engine.ConnectPeerAsync(Torrent.Key, seeder.Address, default);
        await seeder.WaitForAsync<TorrentFileError>("a file error");
        Torrent.WriteTo(Folder.Make("seeder"));

        await seeder.Engine.RemoveAsync(Torrent.Key, default);
        await seeder.AddAndCheckAsync(Spec("seeder") with { ReadOnly = true });
        await leecher.Engine.ConnectPeerAsync(Torrent.Key, seeder.Address, default);
        await leecher.WaitForAsync<TorrentFinished>("all pieces");

        var status = (await seeder.Engine.GetStatusAsync(Torrent.Key, default))!;
        Assert.Equal((TorrentState.Seeding, ""), (status.State, status.Error));
    }

    [Fact]
    public async Task Calls_UnknownTorrent_AreRejectedWithItsKey()
    {
        var engine = (await StartAsync()).Engine;
        var key = Torrent.Key;
        Func<Task>[] calls =
        [
            () => engine.SetPiecePrioritiesAsync(key, Priorities(), default),
            () => engine.ConnectPeerAsync(key, new(System.Net.IPAddress.Loopback, 1), default),
            () => engine.FlushAsync(key, default),
        ];

        foreach (var call in calls)
        {
            var error = await Assert.ThrowsAsync<TorrentEngineException>(call);
            Assert.Contains(key, error.Message, StringComparison.Ordinal);
        }
        Assert.Null(await engine.GetStatusAsync(key, default));
        Assert.Null(await engine.GetPiecesAsync(key, default));
    }

    [Fact]
    public async Task Calls_ValuesOutOfRange_AreRejected()
    {
        var engine = await StartAsync();
        var key = await engine.AddAndCheckAsync(Spec("one"));
        var tooHigh = Priorities();
        tooHigh[2] = 8;

        await Assert.ThrowsAsync<TorrentEngineException>(
            () => engine.Engine.SetPiecePrioritiesAsync(key, new byte[1], default));
        await Assert.ThrowsAsync<TorrentEngineException>(
            () => engine.Engine.SetPiecePrioritiesAsync(key, tooHigh, default));
        await Assert.ThrowsAsync<ArgumentException>(
            () => engine.Engine.DhtAnnounceAsync(new byte[19], 1, default));
    }

    [Fact]
    public async Task Counters_AreNotEmpty()
    {
        var engine = await StartAsync();

        Assert.NotEmpty(await engine.Engine.GetCountersAsync(default));
    }

    [Fact]
    public async Task Dispose_WhileFetching_EndsTheEventsAndKeepsFiles()
    {
        var seeder = await StartSeederAsync();
        var leecher = await StartAsync();
        await leecher.AddAndCheckAsync(Spec("leecher"));
        await leecher.Engine.ConnectPeerAsync(Torrent.Key, seeder.Address, default);
        await leecher.WaitForPiecesAsync(Torrent.Key, 1);

        await leecher.Engine.DisposeAsync();
        await leecher.StreamEnd.WaitAsync(TimeSpan.FromSeconds(30));

        Assert.NotEmpty(Directory.GetFiles(Folder.Make("leecher"), "*", SearchOption.AllDirectories));
    }

    private void AssertOnDisk(string folder, int piece)
    {
        var (file, offset) = Torrent.Locate(piece);
        var expected = Torrent.PieceBytes(piece).Span;
        using var open = File.OpenRead(Torrent.GetPath(folder, file));
        var actual = new byte[expected.Length];
        open.Position = offset;
        open.ReadExactly(actual);
        Assert.True(expected.SequenceEqual(actual), $"piece {piece} of {file} is not on disk");
    }
}
