using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Platform.Runtime;

public sealed class BackgroundTaskGroupTests
{
    private static readonly TimeSpan _deadline = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Start_TaskFails_FailsGroup()
    {
        var group = new BackgroundTaskGroup();
        var first = new TaskCompletionSource();
        group.Start(() => first.Task);
        group.Start(() => Task.CompletedTask);
        Assert.False(group.Failed.IsCompleted);
        first.SetException(new InvalidDataException("a bug"));
        var failure = await Assert.ThrowsAsync<InvalidDataException>(() => group.Failed.WaitAsync(_deadline));
        Assert.Equal("a bug", failure.Message);
    }

    [Fact]
    public async Task Start_TaskThrowsSynchronously_FailsGroupButNotCaller()
    {
        var group = new BackgroundTaskGroup();
        group.Start(() => throw new InvalidDataException("at once"));
        group.Start(() => throw new InvalidDataException("later"));
        var failure = await Assert.ThrowsAsync<InvalidDataException>(() => group.Failed.WaitAsync(_deadline));
        Assert.Equal("at once", failure.Message);
    }

    [Fact]
    public async Task Start_TaskIsCancelled_CancelsGroup()
    {
        var group = new BackgroundTaskGroup();
        group.Start(() => Task.FromCanceled(new CancellationToken(canceled: true)));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => group.Failed.WaitAsync(_deadline));
    }
}
