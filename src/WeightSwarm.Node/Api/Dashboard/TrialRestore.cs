using Grpc.Core;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard;

/// <summary>Trial restores that a button starts: they go on when the page is closed, and <c>health</c> says how they
/// ended.</summary>
internal sealed class TrialRestore(RestoreVerbs restoring, Clock clock) : IDisposable
{
    private static readonly TimeSpan _toFail = TimeSpan.FromMilliseconds(500);

    private readonly CancellationTokenSource _stopping = new();
    private Task _running = Task.CompletedTask;

    /// <summary>Whether one runs.</summary>
    public bool IsRunning => !_running.IsCompleted;

    /// <summary>Starts one of any model; returns once it runs.</summary>
    /// <exception cref="ControlException">It cannot even begin.</exception>
    public async Task StartAsync()
    {
        var request = new RestoreRequest { Drill = true };
        if (!IsRunning) _running = restoring.RestoreAsync(request, new Nobody(), _stopping.Token);
        // What is wrong at once is told at once; how it ends later is kept with the model.
        await await Task.WhenAny(_running, Task.Delay(_toFail, clock.Time));
    }

    public void Dispose()
    {
        _stopping.Cancel();
        _stopping.Dispose();
    }

    private sealed class Nobody : IServerStreamWriter<RestoreEvent>
    {
        public WriteOptions? WriteOptions { get; set; }

        public Task WriteAsync(RestoreEvent message) => Task.CompletedTask;
    }
}
