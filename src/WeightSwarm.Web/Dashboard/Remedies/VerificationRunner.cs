using WeightSwarm.Control.Storage;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Web.Dashboard.Remedies;

/// <summary>Verifies all copies for the dashboard. That can take hours, so it outlives the request.</summary>
internal sealed class VerificationRunner(VerifyHandler handler, TimeProvider time) : IDisposable
{
    private static readonly TimeSpan _maxWait = TimeSpan.FromSeconds(3);

    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _lock = new();
    private Task _running = Task.CompletedTask;

    /// <summary>Starts verifying, unless that is in progress. Returns whether it ended within a few seconds.</summary>
    public async Task<bool> StartAsync(CancellationToken cancellation)
    {
        var running = GetOrStart();
        if (await running.EndsWithinAsync(_maxWait, time, cancellation)) await running;
        return running.IsCompletedSuccessfully;
    }

    public void Dispose()
    {
        _stopping.Cancel();
        _stopping.Dispose();
    }

    private Task GetOrStart()
    {
        var (events, stopping) = (new FirstEventWriter<VerifyEvent>(), _stopping.Token);
        lock (_lock)
        {
            if (_running.IsCompleted)
                _running = Task.Run(() => handler.VerifyAsync(new VerifyRequest(), events, stopping), stopping);
            return _running;
        }
    }
}
