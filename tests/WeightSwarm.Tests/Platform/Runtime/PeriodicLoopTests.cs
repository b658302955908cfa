using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Platform.Runtime;

public sealed class PeriodicLoopTests
{
    private static readonly TimeSpan _timeout = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData(false, "run wait run finish")]
    [InlineData(true, "wait run wait run finish")]
    public async Task FailingJob_FinishesAndReportsTheFailure(bool waitsFirst, string steps)
    {
        using var loop = new FailsOnSecondRun(waitsFirst, isEnabled: true);
        var failure = new TaskCompletionSource<Exception>();
        loop.Failed += (_, e) => failure.SetResult(e);

        await loop.StartAsync(CancellationToken.None);

        Assert.IsType<IOException>(await failure.Task.WaitAsync(_timeout));
        Assert.Equal(steps.Split(' '), loop.Steps);
    }

    [Fact]
    public async Task DisabledLoop_DoesNothing_AndIsNoFailure()
    {
        using var loop = new FailsOnSecondRun(waitsFirst: false, isEnabled: false);
        loop.Failed += (_, _) => loop.Steps.Add("failure");

        await loop.StartAsync(CancellationToken.None);
        await loop.StopAsync(CancellationToken.None).WaitAsync(_timeout);

        Assert.Empty(loop.Steps);
    }

    private sealed class FailsOnSecondRun(bool waitsFirst, bool isEnabled)
        : PeriodicLoop(new Clock(TimeProvider.System))
    {
        private int _runs;

        public List<string> Steps { get; } = [];
        protected override long IntervalMs => 0;
        protected override bool WaitsFirst => waitsFirst;
        protected override bool IsEnabled => isEnabled;

        protected override async Task RunOnceAsync(CancellationToken stopping)
        {
            await RecordAsync("run");
            if (++_runs == 2) throw new IOException();
        }

        protected override Task WaitAsync(CancellationToken stopping) => RecordAsync("wait");

        protected override Task FinishAsync() => RecordAsync("finish");

        private Task RecordAsync(string step)
        {
            Steps.Add(step);
            return Task.CompletedTask;
        }
    }
}
