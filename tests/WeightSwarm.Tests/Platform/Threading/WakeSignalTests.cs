using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Tests.Platform.Threading;

public sealed class WakeSignalTests
{
    [Fact]
    public async Task WaitAsync_AfterTwoSignals_EndsOnlyOnce()
    {
        var signal = new WakeSignal();
        using var stopping = new CancellationTokenSource();
        signal.Set();
        signal.Set();

        Assert.True(signal.WaitAsync(stopping.Token).IsCompletedSuccessfully);
        var second = signal.WaitAsync(stopping.Token);
        await stopping.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => second);
    }
}
