using Microsoft.Extensions.Hosting;

namespace WeightSwarm.Platform.Runtime;

/// <summary>
/// A loop that runs for the daemon's lifetime. If it throws, the <see cref="IBackgroundErrorPolicy"/> decides whether
/// it starts again after a backoff, or the host stops. The host also stops if the loop returns early.
/// </summary>
public abstract class BackgroundLoop : IHostedService, IDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private Task _running = Task.CompletedTask;
    private bool _disposed;

    /// <summary>Raised with the loop's name after a fatal error. The host then stops the daemon.</summary>
    internal event Action<string, Exception>? Failed;

    /// <summary>Null outside a host, where every error is fatal.</summary>
    internal BackgroundFailureHandler? Failures { get; set; }

    private protected CancellationToken Stopping => _stopping.Token;

    /// <summary>False if <see cref="ExecuteAsync"/> cannot run twice, and handles each item's errors itself.</summary>
    protected virtual bool IsRestartable => true;

    /// <summary>The loop's name in messages.</summary>
    protected virtual string Name => GetType().Name;

    /// <summary>Runs the loop. On cancellation, returns or throws OperationCanceledException.</summary>
    protected abstract Task ExecuteAsync(CancellationToken stopping);

    /// <inheritdoc/>
    public virtual Task StartAsync(CancellationToken cancellationToken)
    {
        _running = Task.Run(RunAsync, CancellationToken.None);
        return Task.CompletedTask;
    }

    /// <summary>Cancels the loop and waits until it ends or the host's shutdown timeout expires.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _running.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Dispose(true);
        GC.SuppressFinalize(this);
    }

    /// <summary>Releases the loop's resources. May be called twice.</summary>
    protected virtual void Dispose(bool disposing)
    {
        // A loop registered under two service types is disposed twice.
        if (!disposing || _disposed) return;
        _disposed = true;
        _stopping.Cancel();
        _stopping.Dispose();
    }

    /// <summary>Runs work until it succeeds, and backs off after each error. A fatal error is rethrown.</summary>
    protected async Task RetryAsync(Func<Task> work, CancellationToken stopping)
    {
        while (await TryRunAsync(Name, work, stopping) is { } failure) await Failures!.BackOffAsync(failure, stopping);
    }

    /// <summary>
    /// Runs work once, and returns null if it succeeds. Its error is reported under <paramref name="name"/> and
    /// returned, unless it is fatal or a result of the shutdown; such an error is rethrown.
    /// </summary>
    protected async Task<BackgroundFailure?> TryRunAsync(string name, Func<Task> work, CancellationToken stopping)
    {
        try
        {
            await work();
            Failures?.Clear(name);
            return null;
        }
        catch (Exception e)
        {
            if (TryReport(name, e, stopping) is { } failure) return failure;
            throw;
        }
    }

    /// <summary>Reports an error under <paramref name="name"/>. Returns null if it must end the loop instead.</summary>
    protected BackgroundFailure? TryReport(string name, Exception error, CancellationToken stopping) =>
        Failures?.TryReport(this, name, error, stopping);

    /// <summary>Starts work that nothing awaits, and returns at its first await. The work is not retried.</summary>
    protected void StartTask(string name, Func<Task> work, CancellationToken stopping)
    {
        _ = WatchAsync();

        async Task WatchAsync()
        {
            Task task = TryRunAsync(name, work, stopping);
            await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (task.Exception?.InnerException is { } fatal && !stopping.IsCancellationRequested)
                Failed?.Invoke(name, fatal);
        }
    }

    private async Task RunAsync()
    {
        var stopping = _stopping.Token;
        var loop = LoopAsync(stopping);
        await loop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // The host requested the stop, so this is a clean exit. If the shutdown timed out, the host may have disposed
        // of objects that the loop was still using.
        if (stopping.IsCancellationRequested && loop.Exception?.InnerException is null or ObjectDisposedException)
            return;
        Failed?.Invoke(Name, loop.Exception?.InnerException ?? (loop.IsCanceled
            ? new TaskCanceledException(loop)
            : new InvalidOperationException("it exited unexpectedly")));
    }

    // Captures exceptions thrown before the first await in the task.
    private async Task LoopAsync(CancellationToken stopping)
    {
        if (IsRestartable) await RetryAsync(() => ExecuteAsync(stopping), stopping);
        else await ExecuteAsync(stopping);
    }
}
