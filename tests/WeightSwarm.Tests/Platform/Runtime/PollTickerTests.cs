using Microsoft.Extensions.Time.Testing;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Platform.Runtime;

public sealed class PollTickerTests
{
    private static readonly TimeSpan _second = TimeSpan.FromSeconds(1);

    private readonly CountingTime _time = new();
    private readonly PollTicker _ticker;

    public PollTickerTests() => _ticker = new PollTicker(_time);

    [Fact]
    public async Task LoopsThatStartAtDifferentTimes_ShareOneTimer()
    {
        List<Task> waits = [_ticker.WaitAsync(2 * _second, CancellationToken.None)];
        _time.Advance(_second);
        for (var loop = 0; loop < 9; loop++)
        {
            waits.Add(_ticker.WaitAsync(_second, CancellationToken.None));
            _time.Advance(_second / 10);
        }
        Assert.DoesNotContain(waits, wait => wait.IsCompleted);

        _time.Advance(_second / 10);

        await Task.WhenAll(waits);
        Assert.Equal([2 * _second], _time.Delays);
    }

    [Fact]
    public void LoopThatWasWokenEarly_WaitsForTheFollowingSecond()
    {
        _time.Advance(TimeSpan.FromMilliseconds(996));

        _ = _ticker.WaitAsync(_second, CancellationToken.None);

        Assert.Equal([TimeSpan.FromMilliseconds(1004)], _time.Delays);
    }

    [Fact]
    public async Task Cancellation_EndsOnlyItsOwnWait()
    {
        using var cancellation = new CancellationTokenSource();
        var (cancelled, other) =
            (_ticker.WaitAsync(_second, cancellation.Token), _ticker.WaitAsync(_second, CancellationToken.None));

        await cancellation.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        _time.Advance(_second);
        await other;
    }

    private sealed class CountingTime : FakeTimeProvider
    {
        public List<TimeSpan> Delays { get; } = [];

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Delays.Add(dueTime);
            return base.CreateTimer(callback, state, dueTime, period);
        }
    }
}
