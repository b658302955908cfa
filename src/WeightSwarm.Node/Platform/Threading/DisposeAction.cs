namespace WeightSwarm.Node.Platform.Threading;

/// <summary>Runs an action when it is first disposed of. Thread-safe.</summary>
internal sealed class DisposeAction(Action action) : IDisposable
{
    private Action? _action = action;

    public void Dispose() => Interlocked.Exchange(ref _action, null)?.Invoke();
}
