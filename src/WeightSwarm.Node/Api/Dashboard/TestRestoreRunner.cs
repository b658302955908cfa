using Grpc.Core;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard;

/// <summary>
/// Runs test restores started from the dashboard. They continue after the page is closed, and <c>health</c> reports the
/// outcome.
/// </summary>
internal sealed class TestRestoreRunner(RestoreHandler restoring, Clock clock) : IDisposable
{
    private static readonly TimeSpan _earlyFailureWindow = TimeSpan.FromMilliseconds(500);

    private readonly CancellationTokenSource _stopping = new();
    private Task _running = Task.CompletedTask;

    public bool IsRunning => !_running.IsCompleted;

    /// <summary>Starts a test restore of a random model, unless one is running. Does not wait for the result.</summary>
    /// <exception cref="CommandException">The restore could not be started.</exception>
    public async Task StartAsync()
    {
        var request = new RestoreRequest { Drill = true };
        if (!IsRunning) _running = restoring.RestoreAsync(request, new NullEventWriter(), _stopping.Token);
        // Report an immediate failure now; a later outcome is stored with the model.
        await await Task.WhenAny(_running, Task.Delay(_earlyFailureWindow, clock.Time));
    }

    public void Dispose()
    {
        _stopping.Cancel();
        _stopping.Dispose();
    }

    private sealed class NullEventWriter : IServerStreamWriter<RestoreEvent>
    {
        public WriteOptions? WriteOptions { get; set; }

        public Task WriteAsync(RestoreEvent message) => Task.CompletedTask;

        // The interface's default implementation throws if the token can be cancelled.
        public Task WriteAsync(RestoreEvent message, CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
