using Microsoft.Extensions.DependencyInjection;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Support;
using Xunit.Sdk;

namespace WeightSwarm.IntegrationTests.Node.FaultInjection;

public sealed class BackgroundErrorTests
{
    [Fact]
    public async Task BugsInALoopAndACheck_AreInStatusUntilTheyEnd_AndFailTheTest()
    {
        using var work = new WorkFolder();
        using var job = new BrokenJob();
        var daemon = await InProcessDaemon.StartAsync(work.At("state"), replace: services => services
            .AddSingleton(job).AddSingleton<IDiagnosticSource>(job).AddHosted<BrokenJob>(StartupOrder.Upkeep));
        Task WaitForAsync(int count) => Eventually.True(
            async () => count == (await daemon.AskAsync("status")).GetProperty("troubles").EnumerateArray()
                .Count(problem => problem.GetProperty("name").GetString() == "task-failing"),
            TimeSpan.FromMinutes(2), () => daemon.Log);

        await WaitForAsync(2);
        job.IsFixed = true;
        await WaitForAsync(0);

        var failure = await Assert.ThrowsAsync<TrueException>(() => daemon.DisposeAsync().AsTask());
        Assert.Contains("a bug in the loop", failure.Message, StringComparison.Ordinal);
        Assert.Contains("a bug in the check", failure.Message, StringComparison.Ordinal);
    }

    private sealed class BrokenJob() : PeriodicLoop(new Clock(TimeProvider.System)), IDiagnosticSource
    {
        public bool IsFixed { get; set; }

        protected override long IntervalMs => 1_000;

        public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot) =>
            IsFixed ? [] : throw new InvalidOperationException("a bug in the check");

        protected override Task RunOnceAsync(CancellationToken stopping) =>
            IsFixed ? Task.CompletedTask : throw new InvalidOperationException("a bug in the loop");
    }
}
