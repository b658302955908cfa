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

    [Fact]
    public async Task IdleNode_PollsOnEvery15thSecond_WhichIsNoLag()
    {
        FallIdle();
        var (lag, other) = (_ticker.MeasureLagMsAsync(_second, default), _ticker.WaitAsync(3 * _second, default));

        _time.Advance(15 * _second);

        await other;
        Assert.Equal(0, await lag);
        Assert.Equal([15 * _second], _time.Delays);
        Assert.Equal(15 * _second, _ticker.GetDelay(_second));
    }

    [Fact]
    public async Task IdleNode_StillMeasuresLag()
    {
        FallIdle();
        var lag = _ticker.MeasureLagMsAsync(_second, default);

        _time.Advance(18 * _second);

        Assert.Equal(3_000, await lag);
    }

    [Fact]
    public async Task Activity_RunsOnlyThePostponedPolls_AndKeepsTheNodeAwake()
    {
        FallIdle();
        var (lag, later) = (_ticker.MeasureLagMsAsync(_second, default), _ticker.WaitAsync(3 * _second, default));
        _time.Advance(2.5 * _second);

        _ticker.ReportActivity();
        _time.Advance(TimeSpan.FromMilliseconds(1));

        Assert.Equal(0, await lag);
        Assert.False(later.IsCompleted);
        _time.Advance(14 * _second);
        Assert.False(_ticker.TryBecomeIdle());
    }

    private void FallIdle()
    {
        _time.Advance(15 * _second);
        Assert.True(_ticker.TryBecomeIdle());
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
