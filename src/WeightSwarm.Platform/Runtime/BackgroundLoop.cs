using Microsoft.Extensions.Hosting;

namespace WeightSwarm.Platform.Runtime;

/// <summary>
/// A loop that runs for the daemon's lifetime. If it throws, or returns while the daemon is not stopping, the host
/// stops with the reason and a non-zero exit code.
/// </summary>
public abstract class BackgroundLoop : IHostedService, IDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private Task _running = Task.CompletedTask;
    private bool _disposed;

    /// <summary>Raised with the loop's name when it fails. The host then stops the daemon.</summary>
    internal event Action<string, Exception>? Failed;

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
    private async Task LoopAsync(CancellationToken stopping) => await ExecuteAsync(stopping).ConfigureAwait(false);
}
