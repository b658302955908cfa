namespace WeightSwarm.Platform.Runtime;

/// <summary>Tracks the daemon's startup progress. Thread-safe.</summary>
public sealed class StartupProgress
{
    private readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _loaded, _total;

    /// <summary>Completes when the daemon accepts commands.</summary>
    public Task Ready => _ready.Task;

    /// <summary>Records how many local models have been loaded. A lower count than before is ignored.</summary>
    public void SetLoaded(int loaded, int total)
    {
        if (loaded < Volatile.Read(ref _loaded)) return;
        Volatile.Write(ref _total, total);
        Volatile.Write(ref _loaded, loaded);
    }

    /// <summary>Ends the start, so that commands are accepted.</summary>
    public void SetReady() => _ready.TrySetResult();

    /// <summary>Describes the progress in a phrase such as "12 of 40 models loaded".</summary>
    public string Describe() => FormattableString.Invariant(
        $"{Volatile.Read(ref _loaded)} of {Volatile.Read(ref _total)} models loaded");
}
