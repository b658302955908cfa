using WeightSwarm.Torrent;

namespace WeightSwarm.Tests.Torrent;

/// <summary>Contract for adding a torrent, with various contents in its folder.</summary>
/// <inheritdoc cref="EngineContract{TMaker}" path="/typeparam"/>
public abstract class EngineAddingContract<TMaker> : EngineContract<TMaker>
    where TMaker : ITestEngineFactory, new()
{
    [Fact]
    public async Task Add_SameTorrentTwice_ReturnsItsKeyAndChangesNothing()
    {
        var engine = await StartAsync();
        var key = await engine.AddAndCheckAsync(Spec("one") with { PiecePriorities = Priorities() });

        var again = await engine.AddAsync(Spec("two") with { PiecePriorities = Priorities(0, 1) });

        Assert.Equal(Torrent.Key, key);
        Assert.Equal(key, again);
        Assert.Equal(0, (await engine.Engine.GetStatusAsync(key, default))!.TotalWantedBytes);
    }

    [Fact]
    public async Task Add_InvalidMetainfo_IsRejected()
    {
        var engine = await StartAsync();

        await Assert.ThrowsAsync<TorrentEngineException>(
            () => engine.AddAsync(Spec("one") with { Metainfo = "not a torrent"u8.ToArray() }));
    }

    [Fact]
    public async Task Add_RelativeFolder_IsRejectedWithThePath()
    {
        var engine = await StartAsync();

        var error = await Assert.ThrowsAsync<TorrentEngineException>(
            () => engine.AddAsync(Spec("one") with { SaveFolder = "some/where" }));

        Assert.Contains("some/where", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Add_WrongPieceCounts_AreRejected()
    {
        var engine = await StartAsync();

        await Assert.ThrowsAsync<TorrentEngineException>(
            () => engine.AddAsync(Spec("one") with { PiecePriorities = new byte[Torrent.Pieces + 1] }));
        await Assert.ThrowsAsync<TorrentEngineException>(
            () => engine.AddAsync(Spec("one") with { VerifiedPieces = new bool[Torrent.Pieces - 1] }));
        Assert.Null(await engine.Engine.GetStatusAsync(Torrent.Key, default));
    }

    [Fact]
    public async Task Add_EmptyFolder_HasNothingAndWantsAll()
    {
        var engine = await StartAsync();

        var key = await engine.AddAndCheckAsync(Spec("one"));

        var status = (await engine.Engine.GetStatusAsync(key, default))!;
        Assert.Equal(TorrentState.Downloading, status.State);
        Assert.Equal(Torrent.Bytes, status.TotalWantedBytes);
        Assert.Equal(0, status.TotalWantedDoneBytes);
        Assert.Equal(Pieces(), await engine.Engine.GetPiecesAsync(key, default));
        Assert.Empty(engine.Verified(key));
    }

    [Fact]
    public async Task Add_ExistingFiles_AnnouncesEveryPieceOnceBeforeTheCheckEnds()
    {
        var engine = await StartSeederAsync();

        Assert.Equal(Enumerable.Range(0, Torrent.Pieces), engine.Verified(Torrent.Key).Order());
        var events = engine.Events.ToList();
        var lastPiece = events.FindLastIndex(static e => e is PieceVerified);
        Assert.InRange(lastPiece, 0, events.FindIndex(static e => e is TorrentChecked) - 1);
        await engine.WaitForAsync<TorrentFinished>("a complete torrent to finish");
        Assert.Equal(TorrentState.Seeding, (await engine.Engine.GetStatusAsync(Torrent.Key, default))!.State);
    }

    [Fact]
    public async Task Add_OneBadPiece_LeavesItOut()
    {
        Torrent.WriteTo(Folder.Make("one"));
        Torrent.Corrupt(Folder.Make("one"), 4);
        var engine = await StartAsync();

        var key = await engine.AddAndCheckAsync(Spec("one"));

        var expected = Enumerable.Repeat(true, Torrent.Pieces).ToArray();
        expected[4] = false;
        Assert.Equal(expected, await engine.Engine.GetPiecesAsync(key, default));
        Assert.DoesNotContain(4, engine.Verified(key));
    }

    [Fact]
    public async Task Add_VerifiedPieces_AreNotReadAgainAndOthersAreMissing()
    {
        Torrent.WriteTo(Folder.Make("one"));
        // Only hashing would find this, and the engine trusts the caller's list of verified pieces.
        Torrent.Corrupt(Folder.Make("one"), 3);
        var engine = await StartAsync();

        var key = await engine.AddAndCheckAsync(Spec("one") with { VerifiedPieces = Pieces(1, 3) });

        Assert.Equal(Pieces(1, 3), await engine.Engine.GetPiecesAsync(key, default));
        Assert.Equal([1, 3], engine.Verified(key).Order());
    }

    [Fact]
    public async Task Add_AllPiecesVerified_SeedsWithoutReading()
    {
        Torrent.WriteTo(Folder.Make("one"));
        Torrent.Corrupt(Folder.Make("one"), 3);
        var engine = await StartAsync();

        var key = await engine.AddAndCheckAsync(
            Spec("one") with { VerifiedPieces = Enumerable.Repeat(true, Torrent.Pieces).ToArray(), ReadOnly = true });

        Assert.All((await engine.Engine.GetPiecesAsync(key, default))!, Assert.True);
        Assert.Equal(TorrentState.Seeding, (await engine.Engine.GetStatusAsync(key, default))!.State);
    }

    [Fact]
    public async Task Add_NoPieceVerified_IgnoresExistingFiles()
    {
        Torrent.WriteTo(Folder.Make("one"));
        var engine = await StartAsync();

        var key = await engine.AddAndCheckAsync(Spec("one") with { VerifiedPieces = Pieces() });

        Assert.Equal(Pieces(), await engine.Engine.GetPiecesAsync(key, default));
    }

    [Fact]
    public async Task Add_VerifiedPieceOfMissingFile_IsNotTrusted()
    {
        var engine = await StartAsync();

        var key = await engine.AddAndCheckAsync(Spec("one") with { VerifiedPieces = Pieces(1, 3) });

        Assert.Equal(Pieces(), await engine.Engine.GetPiecesAsync(key, default));
    }
}
