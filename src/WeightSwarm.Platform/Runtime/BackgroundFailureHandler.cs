using Microsoft.Extensions.Hosting;

namespace WeightSwarm.Platform.Runtime;

/// <summary>Background work that has failed <c>Count</c> times in a row, last at <c>AtMs</c> (monotonic).</summary>
public sealed record BackgroundFailure(string Work, string Message, BackgroundErrorKind Kind, int Count, long AtMs)
{
    internal const long MaxBackoffMs = 60_000;

    /// <summary>The wait before the next attempt: one second, doubling up to a minute.</summary>
    public long BackoffMs => Backoff.Compute(1_000, Count - 1, MaxBackoffMs);
}

/// <summary>
/// Applies the <see cref="IBackgroundErrorPolicy"/>: keeps the failures of work that is retried, and stops the host
/// with a non-zero exit code after a fatal one. Thread-safe.
/// </summary>
public sealed partial class BackgroundFailureHandler(
    IBackgroundErrorPolicy policy, IHostApplicationLifetime lifetime, Clock clock,
    ILogger<BackgroundFailureHandler> log)
{
    /// <summary>Text in the log line of each failure that <c>status</c> reports. Tests fail when it appears.</summary>
    internal const string LogMarker = "failed in the background";

    // Work that runs forever, or only once, never reports success.
    private const long ExpiryMs = 2 * BackgroundFailure.MaxBackoffMs;

    private readonly Dictionary<string, BackgroundFailure> _failures = [];
    private string? _reason;

    /// <summary>A description of the first fatal failure, or null if there was none.</summary>
    public string? Reason => Volatile.Read(ref _reason);

    /// <summary>1 after a fatal failure, otherwise 0.</summary>
    public int ExitCode => Reason is null ? 0 : 1;

    /// <summary>Lists the work that has failed in the last two minutes, and has not succeeded since.</summary>
    public IReadOnlyList<BackgroundFailure> List()
    {
        lock (_failures)
        {
            RemoveExpired();
            return [.. _failures.Values.Where(failure => failure.Kind != BackgroundErrorKind.AlreadyReported)];
        }
    }

    /// <summary>
    /// Records an error, and logs it unless it repeats the last one. Returns null instead if the error is fatal or a
    /// result of the shutdown; the caller must then rethrow it.
    /// </summary>
    public BackgroundFailure? TryReport(
        BackgroundLoop? owner, string work, Exception error, CancellationToken stopping = default)
    {
        var isStopping = stopping.IsCancellationRequested || lifetime.ApplicationStopping.IsCancellationRequested;
        if (isStopping && error is OperationCanceledException or ObjectDisposedException) return null;
        var kind = policy.Classify(owner, error);
        if (kind == BackgroundErrorKind.Fatal) return null;

        BackgroundFailure? last;
        BackgroundFailure failure;
        lock (_failures)
        {
            RemoveExpired();
            last = _failures.GetValueOrDefault(work);
            failure = new BackgroundFailure(work, error.Message, kind, (last?.Count ?? 0) + 1, clock.Now.MonotonicMs);
            _failures[work] = failure;
        }
        if (last?.Kind == kind && last.Message == error.Message) return failure;
        if (kind == BackgroundErrorKind.Bug) LogBug(error, work, error.Message);
        else if (kind == BackgroundErrorKind.Environment) LogFailed(work, error.Message);
        else LogWaiting(work, error.Message);
        return failure;
    }

    internal Task BackOffAsync(BackgroundFailure failure, CancellationToken stopping) =>
        Task.Delay(TimeSpan.FromMilliseconds(failure.BackoffMs), clock.Time, stopping);

    /// <summary>Records that some work has succeeded.</summary>
    public void Clear(string work)
    {
        lock (_failures) _failures.Remove(work);
    }

    internal void Stop(string loop, Exception error)
    {
        Interlocked.CompareExchange(ref _reason, $"{loop} failed: {error.Message}", null);
        LogStopping(error, loop, error.Message);
        lifetime.StopApplication();
    }

    private void RemoveExpired()
    {
        foreach (var (work, failure) in _failures)
            if (clock.Now.MonotonicMs - failure.AtMs > ExpiryMs) _failures.Remove(work);
    }

    [LoggerMessage(1, LogLevel.Critical, "{Loop} failed, and the daemon stops: {Message}")]
    private partial void LogStopping(Exception error, string loop, string message);

    [LoggerMessage(2, LogLevel.Error, "{Work} " + LogMarker + " because of a bug; will retry: {Message}")]
    private partial void LogBug(Exception error, string work, string message);

    [LoggerMessage(3, LogLevel.Warning, "{Work} " + LogMarker + "; will retry: {Message}")]
    private partial void LogFailed(string work, string message);

    [LoggerMessage(4, LogLevel.Debug, "{Work} is waiting: {Message}")]
    private partial void LogWaiting(string work, string message);
}
