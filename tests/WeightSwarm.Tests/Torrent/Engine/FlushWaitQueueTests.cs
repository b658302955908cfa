using WeightSwarm.Torrent.Engine;

namespace WeightSwarm.Tests.Torrent.Engine;

public sealed class FlushWaitQueueTests
{
    private readonly FlushWaitQueue _line = new();

    [Fact]
    public void Report_ForTheOnlyWaiter_EndsIt()
    {
        var waiter = _line.Enqueue();

        Assert.False(_line.OnFlushed());
        Assert.True(waiter.IsCompletedSuccessfully);
    }

    [Fact]
    public void Report_OfAnEarlierFlush_DoesNotEndALaterWaiter()
    {
        // The torrent finished, so a flush report is pending that does not cover later writes.
        _line.Expect();
        var waiter = _line.Enqueue();

        Assert.True(_line.OnFlushed());
        Assert.False(waiter.IsCompleted);
        _line.OnFlushed();
        Assert.True(waiter.IsCompletedSuccessfully);
    }

    [Fact]
    public void Expect_WhileWaiting_WaitsForOneMore()
    {
        // The two reports can arrive in either order.
        var waiter = _line.Enqueue();
        _line.Expect();

        Assert.True(_line.OnFlushed());
        Assert.False(waiter.IsCompleted);
        _line.OnFlushed();
        Assert.True(waiter.IsCompletedSuccessfully);
    }

    [Fact]
    public void Report_ThatNeverComes_IsMadeUpForByAskingAgain()
    {
        _line.Expect();
        var waiter = _line.Enqueue();

        // Only the waiter's own flush is reported. The queue requests another, which completes the waiter.
        Assert.True(_line.OnFlushed());
        Assert.False(_line.OnFlushed());
        Assert.True(waiter.IsCompletedSuccessfully);
    }

    [Fact]
    public void Report_WithTwoWaiters_EndsThemInOrder()
    {
        var first = _line.Enqueue();
        var second = _line.Enqueue();

        Assert.True(_line.OnFlushed());
        Assert.True(first.IsCompletedSuccessfully);
        Assert.False(second.IsCompleted);
        Assert.False(_line.OnFlushed());
        Assert.True(second.IsCompletedSuccessfully);
    }

    [Fact]
    public void Fail_BeforeAndAfterJoining_EndsAllWithTheCause()
    {
        var before = _line.Enqueue();
        var cause = new InvalidOperationException("gone");
        _line.Fail(cause);
        var after = _line.Enqueue();

        Assert.Same(cause, before.Exception!.InnerException);
        Assert.Same(cause, after.Exception!.InnerException);
    }
}
