using System.Diagnostics.CodeAnalysis;

namespace WeightSwarm.Platform.Threading;

/// <summary>An exclusive lock that may be held across an await. Not re-entrant.</summary>
[SuppressMessage("Design", "CA1001", Justification = "A semaphore whose wait handle is unused has nothing to free")]
public sealed class AsyncLock
{
    private readonly SemaphoreSlim _semaphore = new(1, 1);

    /// <summary>Takes the lock until the result is disposed of.</summary>
    public async Task<IDisposable> EnterAsync(CancellationToken cancellation)
    {
        await _semaphore.WaitAsync(cancellation);
        return new DisposeAction(() => _semaphore.Release());
    }
}
