using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>A model that is being fetched from a hub, or was. May be asked from any thread.</summary>
internal sealed class Job(StoredJob stored) : IDisposable
{
    private readonly TaskCompletionSource<AddOutcome> _done = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly TaskCompletionSource<string> _token = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly CancellationTokenSource _cancelled = new();

    /// <summary>What is kept of it.</summary>
    public StoredJob Stored { get; set; } = stored;

    public int Number => Stored.Number;

    public bool IsOver => Stored.EndedMs > 0;

    public JobProgress Progress { get; } = new();

    /// <summary>Its end: what was added, or why nothing was.</summary>
    public Task<AddOutcome> Done => _done.Task;

    /// <summary>Somebody has ended it.</summary>
    public CancellationToken Cancelled => _cancelled.Token;

    /// <summary>The hub wants to know who asks; comes with the next <c>add</c> where there is none yet.</summary>
    public Task<string> Token => _token.Task;

    /// <summary>It waits for a token, and has none.</summary>
    public bool NeedsToken { get; set; }

    public bool HasToken => _token.Task.IsCompleted;

    public void Give(string token)
    {
        if (token.Length > 0) _token.TrySetResult(token);
    }

    public void Succeed(AddOutcome outcome) => _done.TrySetResult(outcome);

    public void Fail(Exception why)
    {
        _done.TrySetException(why);
        // Nobody may be waiting for it.
        _ = _done.Task.Exception;
    }

    /// <summary>The error to record for a cancelled job; null if the owner cancelled it.</summary>
    public ControlException? CancelReason { get; private set; }

    public void Cancel(ControlException? reason = null)
    {
        CancelReason = reason;
        _cancelled.Cancel();
    }

    public void Dispose() => _cancelled.Dispose();
}
