namespace WeightSwarm.Platform.Threading;

/// <summary>Runs an action when it is first disposed of. Thread-safe.</summary>
public sealed class DisposeAction(Action action) : IDisposable
{
    private Action? _action = action;

    /// <inheritdoc/>
    public void Dispose() => Interlocked.Exchange(ref _action, null)?.Invoke();
}
