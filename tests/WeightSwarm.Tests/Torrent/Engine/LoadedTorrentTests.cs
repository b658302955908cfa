using WeightSwarm.Torrent;
using WeightSwarm.Torrent.Engine;
using WeightSwarm.Torrent.Interop;

namespace WeightSwarm.Tests.Torrent.Engine;

public sealed class LoadedTorrentTests
{
    private static readonly TorrentSpec _spec = new() { SaveFolder = "/unused" };

    private readonly LoadedTorrent _torrent = new(
        new NativeTorrent(new LibtorrentSessionHandle(0), tag: 1),
        new RegisteredTorrent(table: null!, _spec, "key", pieces: 4), _spec, new TorrentMemoryLimits());

    [Fact]
    public void Announce_DuringACheck_IsDeferredUntilItEnds()
    {
        Assert.False(_torrent.TryMarkReported(2));
        Assert.False(_torrent.Finish());

        var (pieces, finished) = _torrent.EndCheck([true, false, true, false]);

        Assert.Equal([0, 2], pieces);
        Assert.True(finished);
        Assert.False(_torrent.TryMarkReported(2));
        Assert.True(_torrent.TryMarkReported(1));
        Assert.True(_torrent.Finish());
    }

    [Fact]
    public void CatchUp_AfterLostAlerts_ReturnsUnannouncedPieces()
    {
        _torrent.EndCheck(new bool[4]);
        _torrent.TryMarkReported(1);

        Assert.Equal([0, 3], _torrent.CatchUp([true, true, false, true]));
        Assert.Empty(_torrent.CatchUp([true, true, false, true]));
    }

    [Fact]
    public void Stop_Twice_IsReportedOnceAndKeepsTheLatestError()
    {
        _torrent.EndCheck([true, true, true, true]);
        Assert.True(_torrent.Stop("the disk is gone"));
        Assert.False(_torrent.Stop("the disk is still gone"));

        Assert.Equal("the disk is still gone", _torrent.Error);
    }
}
