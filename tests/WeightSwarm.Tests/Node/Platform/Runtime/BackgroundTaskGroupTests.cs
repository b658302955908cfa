using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Tests.Node.Platform.Runtime;

public sealed class BackgroundTaskGroupTests
{
    private static readonly TimeSpan _deadline = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Start_WorkFails_IsTheFailureOfAll()
    {
        var beside = new BackgroundTaskGroup();
        var first = new TaskCompletionSource();
        beside.Start(() => first.Task);
        beside.Start(() => Task.CompletedTask);
        Assert.False(beside.Failed.IsCompleted);
        first.SetException(new InvalidDataException("a bug"));
        var failure = await Assert.ThrowsAsync<InvalidDataException>(() => beside.Failed.WaitAsync(_deadline));
        Assert.Equal("a bug", failure.Message);
    }

    [Fact]
    public async Task Start_WorkThrowsBeforeItWaits_TheCallerGoesOn()
    {
        var beside = new BackgroundTaskGroup();
        beside.Start(() => throw new InvalidDataException("at once"));
        beside.Start(() => throw new InvalidDataException("later"));
        var failure = await Assert.ThrowsAsync<InvalidDataException>(() => beside.Failed.WaitAsync(_deadline));
        Assert.Equal("at once", failure.Message);
    }

    [Fact]
    public async Task Start_WorkIsCancelled_TheLoopIsToo()
    {
        var beside = new BackgroundTaskGroup();
        beside.Start(() => Task.FromCanceled(new CancellationToken(canceled: true)));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => beside.Failed.WaitAsync(_deadline));
    }
}
