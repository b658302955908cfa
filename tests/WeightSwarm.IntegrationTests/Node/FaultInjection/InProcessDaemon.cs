using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using WeightSwarm.Cli.Daemon;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.IntegrationTests.Node.FaultInjection;

/// <summary>A complete daemon that runs in the test process, with injectable disk faults and CLI access.</summary>
internal sealed class InProcessDaemon : IAsyncDisposable
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(60);

    private readonly CancellationTokenSource _stop = new();
    private readonly LogLines _log = new();
    private readonly TaskCompletionSource<SwarmHandle> _swarm = new();
    private readonly TimeProvider _time;
    private readonly Action<IServiceCollection>? _replace;
    private readonly Task<int> _running;

    private InProcessDaemon(string state, TimeProvider time, Action<IServiceCollection>? replace)
    {
        (State, _time, _replace) = (state, time, replace);
        TestScope.Current.AddLog(Path.GetFileName(state), _log.Lines);
        var test = new TestOptions
        {
            HasLongStallTimeouts = true,
            ToleratedDelayMs = TestOptions.LongDelayMs,
            Seed = TestScope.Current.NextSeed(),
        };
        _running = Task.Run(() => DaemonHost.RunAsync(
            new DaemonOptions
            {
                StateFolder = state,
                Listen = IPAddress.Loopback,
                GossipPort = 0,
                TorrentPort = 0,
                HttpPort = 0,
                Test = test,
            }, NodeSettings.Read(DaemonConfigSources.Empty), ReplaceServices, _stop.Token));
    }

    /// <summary>The state folder.</summary>
    public string State { get; }

    public Faults Faults { get; } = new();

    /// <summary>Text of a background error that the test provokes. Any other fails the test on disposal.</summary>
    public string? ExpectedBackgroundError { get; set; }

    public string Log => string.Join('\n', _log.Lines);

    /// <summary>Starts a daemon without waiting for it. <paramref name="replace"/> may replace its services.</summary>
    public static InProcessDaemon Launch(
        string state, TimeProvider? time = null, Action<IServiceCollection>? replace = null) =>
        new(state, time ?? TimeProvider.System, replace);

    /// <summary>
    /// Starts a daemon on a state folder and waits until it responds. Uses the system clock by default.
    /// </summary>
    public static async Task<InProcessDaemon> StartAsync(
        string state, TimeProvider? time = null, Action<IServiceCollection>? replace = null)
    {
        var daemon = Launch(state, time, replace);
        await Eventually.True(
            async () => daemon._running.IsCompleted
                || (File.Exists(StateFolder.GetControlSocketPath(state))
                && (await daemon.RunAsync("status")).ExitCode == 0),
            _timeout, () => $"the daemon on {state} is not responding\n{daemon.Log}");
        if (daemon._running.IsCompleted) await daemon._running;
        return daemon;
    }

    /// <summary>Runs a command with --json.</summary>
    public Task<RunResult> RunAsync(params string[] command) =>
        CommandLineUnderTest.RunAsync(["--state", State, "--json", .. command]);

    /// <summary>Runs a command that must succeed and returns its JSON.</summary>
    public async Task<JsonElement> AskAsync(params string[] command) => (await RunAsync(command)).Succeeded().Json;

    /// <inheritdoc cref="DaemonProcess.SettleAsync"/>
    public Task SettleAsync() => SettleRequest.SendAsync(State);

    /// <summary>Returns the input queue of the daemon's core.</summary>
    public Task<SwarmHandle> GetInboxAsync() => _swarm.Task;

    /// <summary>Waits for the daemon to exit by itself and returns its exit code.</summary>
    public Task<int> WaitForExitAsync() =>
        Eventually.Ends(_running, _timeout, () => $"the daemon is still running\n{Log}");

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Eventually.Ends(_running, _timeout, () => $"the daemon did not stop\n{Log}");
        _stop.Dispose();
        BackgroundErrors.AssertNone(_log.Lines, ExpectedBackgroundError);
    }

    private void ReplaceServices(IServiceCollection services)
    {
        services.RemoveAll<ILoggerProvider>();
        services.AddSingleton<ILoggerProvider>(_log);
        services.AddSingleton(_time);
        services.AddSingleton<IHostLifetime>(s =>
        {
            _swarm.TrySetResult(s.GetRequiredService<SwarmHandle>());
            return new NoSignals();
        });
        services.AddSingleton<ITorrentEngineFactory>(new FaultyEngineFactory(Faults));
        services.AddSingleton<Func<IScrubReader>>(() => new FaultyReader(Faults));
        _replace?.Invoke(services);
    }

    /// <summary>Leaves process signals to the test runner.</summary>
    private sealed class NoSignals : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class LogLines : ILoggerProvider, ILogger
    {
        private readonly ConcurrentQueue<string> _lines = new();

        public IEnumerable<string> Lines => _lines;

        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter) =>
            _lines.Enqueue($"{logLevel}: {formatter(state, exception)}");

        public void Dispose()
        {
        }
    }
}
