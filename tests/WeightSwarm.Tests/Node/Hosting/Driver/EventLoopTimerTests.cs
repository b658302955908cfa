using Microsoft.Extensions.Time.Testing;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Hosting.Driver;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Node.Hosting.Driver;

public class EventLoopTimerTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly SwarmHandle _swarm = new();
    private readonly Clock _clock;

    public EventLoopTimerTests() => _clock = new Clock(_time);

    [Fact]
    public async Task Timer_FiresOnceAtItsDeadline()
    {
        await using var timer = new EventLoopTimer(_clock, _swarm, new CoreInput.Tick());
        timer.Set(_clock.Now.MonotonicMs + 5_000);
        _time.Advance(TimeSpan.FromMilliseconds(4_999));
        Assert.Equal(0, DrainInbox());
        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal(1, DrainInbox());
        _time.Advance(TimeSpan.FromMilliseconds(60_000));
        Assert.Equal(0, DrainInbox());
    }

    [Fact]
    public async Task PostponedOrCancelledDeadline_DoesNotFire()
    {
        await using var timer = new EventLoopTimer(_clock, _swarm, new CoreInput.Tick());
        timer.Set(_clock.Now.MonotonicMs + 1_000);
        timer.Set(_clock.Now.MonotonicMs + 9_000);
        _time.Advance(TimeSpan.FromMilliseconds(8_000));
        Assert.Equal(0, DrainInbox());
        timer.Set(long.MaxValue);
        _time.Advance(TimeSpan.FromMilliseconds(8_000));
        Assert.Equal(0, DrainInbox());
    }

    [Fact]
    public async Task LaggingCore_HasOnlyOneInputQueued()
    {
        await using var timer = new EventLoopTimer(_clock, _swarm, new CoreInput.Tick());
        for (var n = 0; n < 10; n++)
        {
            timer.Set(long.MinValue);
            _time.Advance(TimeSpan.FromMilliseconds(1_000));
        }
        Assert.Equal(1, DrainInbox());
        timer.Set(_clock.Now.MonotonicMs);
        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal(1, DrainInbox());
    }

    /// <summary>Handles the queued inputs as the loop does, and returns their number.</summary>
    private int DrainInbox()
    {
        var count = 0;
        while (_swarm.Reader.TryRead(out var work))
        {
            ((SwarmHandle.InputItem)work).Handled?.Invoke();
            count++;
        }
        return count;
    }
}
