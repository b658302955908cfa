using WeightSwarm.Node.Networking.Gossip;

namespace WeightSwarm.Tests.Node.Networking.Gossip;

public sealed class DhtLookupScheduleTests
{
    private const int Port = 6890;
    private const long Day = 86_400_000;

    private readonly DhtLookupSchedule _schedule = new();
    private long _now = Day;

    [Fact]
    public void WithoutNeighbours_RunsImmediatelyThenBacksOff()
    {
        var waits = Enumerable.Range(0, 12).Select(_ => RunRound(alone: true, nodes: 5)).ToList();
        Assert.Equal(
            [0, 2_000, 4_000, 8_000, 16_000, 32_000, 64_000, 128_000, 256_000, 512_000, 900_000, 900_000], waits);
    }

    [Fact]
    public void WithNeighbours_RunsEveryHalfHour()
    {
        Assert.Equal([0, 1_800_000, 1_800_000], Enumerable.Range(0, 3).Select(_ => RunRound(alone: false, nodes: 5)));
    }

    [Fact]
    public void WithNeighboursButNoDhtNodes_RetriesSoon()
    {
        Assert.Equal([0, 2_000, 4_000], Enumerable.Range(0, 3).Select(_ => RunRound(alone: false, nodes: 0)));
        Assert.Equal(8_000, RunRound(alone: false, nodes: 3));
        Assert.Equal(1_800_000, RunRound(alone: false, nodes: 3));
    }

    [Fact]
    public void LastNeighbourLost_RunsImmediately()
    {
        RunRound(alone: false, nodes: 5);
        _now += 60_000;
        Assert.False(_schedule.IsDue(_now, alone: false, Port));
        Assert.True(_schedule.IsDue(_now, alone: true, Port));
        _schedule.OnRoundCompleted(_now, nodes: 5);
        Assert.Equal(2_000, RunRound(alone: true, nodes: 5));
    }

    [Fact]
    public void ChangedPort_IsAnnouncedImmediately()
    {
        RunRound(alone: false, nodes: 5);
        Assert.False(_schedule.IsDue(_now, alone: false, Port));
        Assert.True(_schedule.IsDue(_now, alone: false, Port + 1));
    }

    /// <summary>Advances to the next round, completes it, and returns the wait in milliseconds.</summary>
    private long RunRound(bool alone, long nodes)
    {
        var start = _now;
        while (!_schedule.IsDue(_now, alone, Port))
        {
            _now += 1_000;
            Assert.True(_now - start < Day, "no round for a day");
        }
        _schedule.OnRoundCompleted(_now, nodes);
        return _now - start;
    }
}
