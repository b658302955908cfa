using WeightSwarm.Torrent.Engine;

namespace WeightSwarm.Tests.Torrent.Engine;

public sealed class FlushWaitQueueTests
{
    private readonly FlushWaitQueue _queue = new();

    [Fact]
    public void OnFlushed_SingleWaiter_CompletesIt()
    {
        var waiter = _queue.Enqueue();

        Assert.False(_queue.OnFlushed());
        Assert.True(waiter.IsCompletedSuccessfully);
    }

    [Fact]
    public void OnFlushed_ForEarlierFlush_DoesNotCompleteLaterWaiter()
    {
        // The torrent finished, so a flush report is pending that does not cover later writes.
        _queue.Expect();
        var waiter = _queue.Enqueue();

        Assert.True(_queue.OnFlushed());
        Assert.False(waiter.IsCompleted);
        _queue.OnFlushed();
        Assert.True(waiter.IsCompletedSuccessfully);
    }

    [Fact]
    public void Expect_WhileWaiting_WaitsForOneMoreFlush()
    {
        // The two reports can arrive in either order.
        var waiter = _queue.Enqueue();
        _queue.Expect();

        Assert.True(_queue.OnFlushed());
        Assert.False(waiter.IsCompleted);
        _queue.OnFlushed();
        Assert.True(waiter.IsCompletedSuccessfully);
    }

    [Fact]
    public void MissingReport_TriggersAnotherFlush()
    {
        _queue.Expect();
        var waiter = _queue.Enqueue();

        // Only the waiter's own flush is reported. The queue requests another, which completes the waiter.
        Assert.True(_queue.OnFlushed());
        Assert.False(_queue.OnFlushed());
        Assert.True(waiter.IsCompletedSuccessfully);
    }

    [Fact]
    public void OnFlushed_TwoWaiters_CompletesThemInOrder()
    {
        var first = _queue.Enqueue();
        var second = _queue.Enqueue();

        Assert.True(_queue.OnFlushed());
        Assert.True(first.IsCompletedSuccessfully);
        Assert.False(second.IsCompleted);
        Assert.False(_queue.OnFlushed());
        Assert.True(second.IsCompletedSuccessfully);
    }

    [Fact]
    public void Fail_FaultsCurrentAndLaterWaiters()
    {
        var before = _queue.Enqueue();
        var cause = new InvalidOperationException("gone");
        _queue.Fail(cause);
        var after = _queue.Enqueue();

        Assert.Same(cause, before.Exception!.InnerException);
        Assert.Same(cause, after.Exception!.InnerException);
    }
}
