using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Tests.Platform.Threading;

public sealed class AsyncLockTests
{
    [Fact]
    public async Task EnterAsync_EarlierHolderDisposesTwice_StaysExclusive()
    {
        var (mutex, cancellation) = (new AsyncLock(), CancellationToken.None);
        var first = await mutex.EnterAsync(cancellation);
        first.Dispose();
        var second = await mutex.EnterAsync(cancellation);

        first.Dispose();
        var third = mutex.EnterAsync(cancellation);

        Assert.False(third.IsCompleted);
        second.Dispose();
        (await third).Dispose();
    }
}
