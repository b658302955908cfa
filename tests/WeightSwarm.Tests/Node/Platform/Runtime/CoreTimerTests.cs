using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Hosting.Driver;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Tests.Node.Platform.Runtime;

public class CoreTimerTests
{
    private readonly HandTime _time = new();
    private readonly SwarmInbox _inbox = new();
    private readonly Clock _clock;

    public CoreTimerTests() => _clock = new Clock(_time);

    [Fact]
    public async Task Input_Comes_AtItsMoment_AndNotBefore()
    {
        await using var timer = new CoreTimer(_clock, _inbox, new CoreInput.Tick());
        timer.Set(_clock.Now.MonotonicMs + 5_000);
        _time.Pass(4_999);
        Assert.Equal(0, Handle());
        _time.Pass(1);
        Assert.Equal(1, Handle());
        _time.Pass(60_000);
        Assert.Equal(0, Handle());
    }

    [Fact]
    public async Task Moment_ThatIsPutOffOrGivenUp_DoesNotWake()
    {
        await using var timer = new CoreTimer(_clock, _inbox, new CoreInput.Tick());
        timer.Set(_clock.Now.MonotonicMs + 1_000);
        timer.Set(_clock.Now.MonotonicMs + 9_000);
        _time.Pass(8_000);
        Assert.Equal(0, Handle());
        timer.Set(long.MaxValue);
        _time.Pass(8_000);
        Assert.Equal(0, Handle());
    }

    [Fact]
    public async Task Core_ThatIsBehind_FindsOneInputInTheQueue()
    {
        await using var timer = new CoreTimer(_clock, _inbox, new CoreInput.Tick());
        for (var n = 0; n < 10; n++)
        {
            timer.Set(long.MinValue);
            _time.Pass(1_000);
        }
        Assert.Equal(1, Handle());
        timer.Set(_clock.Now.MonotonicMs);
        _time.Pass(1);
        Assert.Equal(1, Handle());
    }

    /// <summary>Handles what is queued, as the loop does, and answers how many inputs that were.</summary>
    private int Handle()
    {
        var count = 0;
        while (_inbox.Reader.TryRead(out var work))
        {
            ((SwarmInbox.Input)work).Handled?.Invoke();
            count++;
        }
        return count;
    }

    /// <summary>Time that passes by hand; a timer rings on the thread that lets it pass.</summary>
    private sealed class HandTime : TimeProvider
    {
        private readonly List<HandTimer> _timers = [];
        private long _nowMs;

        public override long TimestampFrequency => 1000;

        public override long GetTimestamp() => _nowMs;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = new HandTimer(this, () => callback(state));
            timer.Change(dueTime, period);
            _timers.Add(timer);
            return timer;
        }

        public void Pass(long ms)
        {
            _nowMs += ms;
            foreach (var timer in _timers) timer.RingIfDue();
        }

        private sealed class HandTimer(HandTime time, Action ring) : ITimer
        {
            private long _dueMs = long.MaxValue;

            public void RingIfDue()
            {
                if (time._nowMs < _dueMs) return;
                _dueMs = long.MaxValue;
                ring();
            }

            public bool Change(TimeSpan dueTime, TimeSpan period)
            {
                _dueMs = dueTime < TimeSpan.Zero ? long.MaxValue : time._nowMs + (long)dueTime.TotalMilliseconds;
                return true;
            }

            public void Dispose() => _dueMs = long.MaxValue;

            public ValueTask DisposeAsync()
            {
                Dispose();
                return ValueTask.CompletedTask;
            }
        }
    }
}
