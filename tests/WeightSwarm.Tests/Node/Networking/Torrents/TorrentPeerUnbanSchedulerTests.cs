using WeightSwarm.Node.Networking.Torrents;

namespace WeightSwarm.Tests.Node.Networking.Torrents;

public sealed class TorrentPeerUnbanSchedulerTests
{
    private const int Day = 86_400;

    private readonly TorrentPeerUnbanScheduler _bans = new();
    private long _nowMs;

    [Fact]
    public void WithoutFailedPiece_NoBanIsLifted() => Assert.Equal(Day, SecondsUntilLift(done: 0));

    [Fact]
    public void Bans_WhileDataStillArrives_AreNotLifted()
    {
        _bans.OnPieceFailed();

        Assert.DoesNotContain(Enumerable.Range(0, 100), n => _bans.ShouldLift(received: n, done: 0, n * 60_000L));
    }

    [Fact]
    public void OneFailedPiece_LiftsBansOnce()
    {
        Assert.Equal(8, FailPieceAndWaitForLift(done: 0));
        Assert.Equal(Day, SecondsUntilLift(done: 0));
    }

    [Fact]
    public void Unbanning_BacksOff_UntilProgressIsMade()
    {
        var waits = Enumerable.Range(0, 11).Select(_ => FailPieceAndWaitForLift(done: 5)).ToList();

        Assert.Equal([8, 16, 32, 64, 128, 256, 512, 1024, 2048, 3600, 3600], waits);
        Assert.Equal(8, FailPieceAndWaitForLift(done: 6));
    }

    private int FailPieceAndWaitForLift(long done)
    {
        _bans.OnPieceFailed();
        return SecondsUntilLift(done);
    }

    private int SecondsUntilLift(long done) =>
        Enumerable.Range(0, Day).TakeWhile(_ => !_bans.ShouldLift(received: 1, done, _nowMs += 1_000)).Count();
}
