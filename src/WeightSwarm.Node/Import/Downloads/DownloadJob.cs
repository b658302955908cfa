using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>A running or finished download. Can be read from any thread.</summary>
internal sealed class DownloadJob(StoredDownloadJob stored) : IDisposable
{
    private readonly TaskCompletionSource<AddModelResult> _done =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly TaskCompletionSource<string> _token = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly CancellationTokenSource _cancelled = new();

    public StoredDownloadJob Stored { get; set; } = stored;

    public int Number => Stored.Number;

    public bool IsFinished => Stored.EndedMs > 0;

    public DownloadJobProgress Progress { get; } = new();

    /// <summary>Completes with the added model, or fails with the reason.</summary>
    public Task<AddModelResult> Done => _done.Task;

    public CancellationToken Cancelled => _cancelled.Token;

    /// <summary>The Hugging Face access token. If there is none yet, a later <c>add</c> can supply it.</summary>
    public Task<string> Token => _token.Task;

    public bool NeedsToken { get; set; }

    public bool HasToken => _token.Task.IsCompleted;

    public void SetToken(string token)
    {
        if (token.Length > 0) _token.TrySetResult(token);
    }

    public void Succeed(AddModelResult outcome) => _done.TrySetResult(outcome);

    public void Fail(Exception error)
    {
        _done.TrySetException(error);
        // Mark the exception as observed, because nobody may be awaiting the task.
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
