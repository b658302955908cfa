using WeightSwarm.Control.Lookup;
using WeightSwarm.Control.Server;
using WeightSwarm.Export.Restore;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Web.Dashboard;

/// <summary>
/// Runs test restores started from the dashboard. They continue after the page is closed, and <c>health</c> reports the
/// outcome.
/// </summary>
internal sealed class TestRestoreRunner(TestRestoreService testRestores, ModelLookup lookup, Clock clock) : IDisposable
{
    private static readonly TimeSpan _earlyFailureWindow = TimeSpan.FromMilliseconds(500);

    private readonly CancellationTokenSource _stopping = new();
    private Task _running = Task.CompletedTask;

    public bool IsRunning => !_running.IsCompleted;

    /// <summary>Starts a test restore of a random model, unless one is running. Does not wait for the result.</summary>
    /// <exception cref="CommandException">The restore could not be started.</exception>
    public async Task StartAsync()
    {
        if (!IsRunning) _running = RunAsync(_stopping.Token);
        // Report an immediate failure now; a later outcome is stored with the model.
        var running = _running;
        if (await running.EndsWithinAsync(_earlyFailureWindow, clock.Time)) await running;
    }

    public void Dispose()
    {
        _stopping.Cancel();
        _stopping.Dispose();
    }

    private async Task RunAsync(CancellationToken stopping)
    {
        var entry = TestRestoreService.PickRandom(await lookup.ListCataloguedAsync(stopping));
        try
        {
            await testRestores.RunAsync(entry, report: _ => { }, stopping);
        }
        catch (Exception e) when (ControlService.ToExpectedError(e) is { } error)
        {
            // The message may quote a file name, which whoever added the model chose.
            throw new CommandException(error, PlainText.Sanitise(error.Message));
        }
    }
}
