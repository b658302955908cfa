using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Node.Storage.Scrub;

namespace WeightSwarm.Tests.Platform.Runtime;

public sealed class BackgroundLoopTests
{
    private static readonly TimeSpan _deadline = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Host_LoopThrows_StopsWithItsReasonAndAnExitCode()
    {
        var log = new LogLines();
        using var host = CreateHost(async stopping =>
        {
            await Task.Yield();
            throw new InvalidDataException("the disk is gone");
        }, log);

        var failure = GetFailure(host);

        await host.RunAsync().WaitAsync(_deadline);

        Assert.Equal(1, failure.ExitCode);
        Assert.Equal("test loop failed: the disk is gone", failure.Reason);
        Assert.Contains(
            log.Lines, line => line.StartsWith("Critical test loop failed", StringComparison.Ordinal) &&
                line.Contains("the disk is gone", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Host_LoopThrowsSynchronously_Stops()
    {
        using var host = CreateHost(_ => throw new InvalidDataException("at once"), new LogLines());
        var failure = GetFailure(host);
        await host.RunAsync().WaitAsync(_deadline);
        Assert.Equal(1, failure.ExitCode);
    }

    [Fact]
    public async Task Host_LoopReturnsEarly_StopsWithAReason()
    {
        using var host = CreateHost(_ => Task.CompletedTask, new LogLines());
        var failure = GetFailure(host);
        await host.RunAsync().WaitAsync(_deadline);
        Assert.Contains("it exited unexpectedly", failure.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Host_LoopCancelsItself_IsAFailure()
    {
        using var host = CreateHost(_ => Task.FromCanceled(new CancellationToken(true)), new LogLines());
        var failure = GetFailure(host);
        await host.RunAsync().WaitAsync(_deadline);
        Assert.Equal(1, failure.ExitCode);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Host_StoppedFromOutside_EndsCleanly(bool throwsWhenCancelled)
    {
        var started = new TaskCompletionSource();
        var ended = new TaskCompletionSource();
        using var host = CreateHost(async stopping =>
        {
            started.SetResult();
            var cancelled = new TaskCompletionSource();
            await using var registration = stopping.Register(cancelled.SetResult);
            await cancelled.Task;
            ended.SetResult();
            if (throwsWhenCancelled) stopping.ThrowIfCancellationRequested();
        }, new LogLines());
        await host.StartAsync();
        await started.Task.WaitAsync(_deadline);

        await host.StopAsync().WaitAsync(_deadline);

        Assert.True(ended.Task.IsCompletedSuccessfully, "stop must wait for the loop");
        Assert.Equal(0, GetFailure(host).ExitCode);
    }

    [Fact]
    public async Task Host_LoopFailsWhileStopping_IsStillAFailure()
    {
        var started = new TaskCompletionSource();
        using var host = CreateHost(async stopping =>
        {
            started.SetResult();
            var cancelled = new TaskCompletionSource();
            await using var registration = stopping.Register(cancelled.SetResult);
            await cancelled.Task;
            throw new InvalidDataException("could not save");
        }, new LogLines());
        await host.StartAsync();
        await started.Task.WaitAsync(_deadline);
        await host.StopAsync().WaitAsync(_deadline);
        Assert.Equal("test loop failed: could not save", GetFailure(host).Reason);
    }

    [Fact]
    public async Task Host_DisposedBeforeLoopEnds_EndsCleanly()
    {
        var isDisposed = new TaskCompletionSource();
        var started = new TaskCompletionSource();
        using var host = CreateHost(async _ =>
        {
            started.SetResult();
            await isDisposed.Task;
            throw new ObjectDisposedException("the node's key");
        }, new LogLines());
        var failure = GetFailure(host);
        var loop = host.Services.GetServices<IHostedService>().OfType<Loop>().Single();
        await host.StartAsync();
        await started.Task.WaitAsync(_deadline);
        // Whether StopAsync throws on a cancelled token does not matter here.
        await host.StopAsync(new CancellationToken(canceled: true)).WaitAsync(_deadline)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        isDisposed.SetResult();

        await loop.StopAsync(CancellationToken.None).WaitAsync(_deadline);
        Assert.Equal(0, failure.ExitCode);
    }

    [Fact]
    public async Task Host_ErrorIsNotFatal_RestartsTheLoopWithBackoff_AndLogsItOnce()
    {
        var (log, time, seconds) = (new LogLines(), new AutoAdvancingTimeProvider(0), new List<long>());
        using var host = CreateHost(_ =>
        {
            seconds.Add(time.UnixMs / 1_000);
            throw new IOException("a file was renamed");
        }, log, time);
        var elapsed = time.RunAsync(150_000);

        await host.StartAsync();
        await elapsed.WaitAsync(_deadline);
        await host.StopAsync().WaitAsync(_deadline);

        Assert.Equal([0, 1, 3, 7, 15, 31, 63, 123, 183], seconds);
        Assert.Single(log.Lines, line => line.Contains("a file was renamed", StringComparison.Ordinal));
        Assert.Equal((9, 0), (Assert.Single(GetFailure(host).List()).Count, GetFailure(host).ExitCode));
        time.Advance(121_000);
        Assert.Empty(GetFailure(host).List());
    }

    /// <summary>Call this before running the host, which disposes it.</summary>
    private static BackgroundFailureHandler GetFailure(IHost host) =>
        host.Services.GetRequiredService<BackgroundFailureHandler>();

    private static IHost CreateHost(Func<CancellationToken, Task> work, LogLines log, TimeProvider? time = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(log);
        builder.Services.AddSingleton<BackgroundFailureHandler>().AddSingleton<IBackgroundErrorPolicy, RetriesIo>();
        builder.Services.AddSingleton(new Clock(time ?? TimeProvider.System));
        builder.Services.AddSingleton(work).AddHosted<Loop>(StartupOrder.Ready);
        return builder.Build();
    }

    private sealed class RetriesIo : IBackgroundErrorPolicy
    {
        public BackgroundErrorKind Classify(BackgroundLoop? owner, Exception exception) =>
            exception is IOException ? BackgroundErrorKind.Environment : BackgroundErrorKind.Fatal;
    }

    private sealed class Loop(Func<CancellationToken, Task> work) : BackgroundLoop
    {
        protected override string Name => "test loop";

        protected override Task ExecuteAsync(CancellationToken stopping) => work(stopping);
    }

    private sealed class LogLines : ILoggerProvider, ILogger
    {
        private readonly Lock _lock = new();
        private readonly List<string> _lines = [];

        internal string[] Lines
        {
            get { lock (_lock) return [.. _lines]; }
        }

        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            lock (_lock) _lines.Add($"{logLevel} {formatter(state, exception)} {exception?.Message}");
        }

        public void Dispose() { }
    }
}
