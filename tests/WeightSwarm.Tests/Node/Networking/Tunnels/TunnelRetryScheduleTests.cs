using WeightSwarm.Node.Networking.Tunnels;

namespace WeightSwarm.Tests.Node.Networking.Tunnels;

public sealed class TunnelRetryScheduleTests
{
    private const long GraceMs = 5_000;

    private readonly TunnelRetrySchedule _schedule = new();

    [Fact]
    public void ArrivingData_NeverOpensATunnel() => Assert.Empty(Poll(0, 600, second => (second, 0)));

    [Fact]
    public void Silence_OpensTunnelsAfterTheGrace_ThenBacksOffToAMinute()
    {
        var opened = Poll(0, 600, _ => (0, 0));

        Assert.Equal([5, 10, 15, 20, 30], opened.Take(5));
        Assert.Equal(60, opened[^1] - opened[^2]);
    }

    [Fact]
    public void CorruptData_DoesNotResetTheBackoff_ButACompletePieceDoes()
    {
        var opened = Poll(0, 600, second => (second / 10, 0));
        Assert.InRange(opened[^1] - opened[^2], 60, 70);

        Assert.Equal(605, Poll(600, 610, _ => (1000, 1))[0]);
    }

    [Fact]
    public void TimeBetweenTwoFetches_IsNotAStall()
    {
        Poll(0, 2, _ => (7, 7));

        Assert.Equal([105], Poll(100, 108, _ => (7, 7)));
    }

    /// <summary>Polls once a second and returns the seconds at which tunnels were opened.</summary>
    private List<int> Poll(int from, int to, Func<int, (long Received, long Done)> totals)
    {
        List<int> opened = [];
        for (var second = from; second < to; second++)
        {
            _schedule.Update(totals(second).Received, totals(second).Done, second * 1000L);
            if (!_schedule.IsDue(GraceMs)) continue;
            _schedule.OnOpened();
            opened.Add(second);
        }
        return opened;
    }
}
