using System.Collections.Concurrent;
using WeightSwarm.Import.Add;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads;

/// <summary>A running or finished job that downloads a model or its metadata. Readable from any thread.</summary>
public sealed class DownloadJob(StoredDownloadJob stored, HubConnection? access, TimeProvider time)
    : IDisposable
{
    private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _cancelled = new();
    private volatile CancellationTokenSource _restarted = new();
    private volatile HubConnection? _access = access;

    /// <summary>The persisted state. It is replaced on each change.</summary>
    public StoredDownloadJob Stored { get; set; } = stored;

    internal int Number => Stored.Number;

    /// <summary>Whether the job has succeeded or failed.</summary>
    public bool IsFinished => Stored.IsFinished;

    /// <summary>The phase and bytes of a running job.</summary>
    public DownloadJobProgress Progress { get; } = new(time);

    /// <summary>Whether the job only fetches metadata to preview an <c>add</c>. Such a job is not persisted.</summary>
    public bool IsPreview { get; init; }

    /// <summary>Completes when the job succeeds, or fails with the reason.</summary>
    public Task Done => _done.Task;

    /// <summary>The result of adding the downloaded model to the network; null until then.</summary>
    public AddModelResult? Added { get; set; }

    /// <summary>The requested files that were found nowhere; null if there are none.</summary>
    public CommitShortfall? Shortfall { get; internal set; }

    /// <summary>Whether the job has waited for a holder since data last arrived. Not persisted.</summary>
    internal bool IsWaitingForHolder { get; set; }

    /// <summary>Whether the owner has told the job not to wait for absent holders. Not persisted.</summary>
    internal bool SkipsAbsentHolders { get; set; }

    /// <summary>The result of a metadata lookup job; null until it succeeds.</summary>
    internal HubLookupResult? Found { get; set; }

    /// <summary>The download that a lookup job has started; null if none.</summary>
    internal DownloadJob? Download { get; set; }

    internal CancellationToken Cancelled => _cancelled.Token;

    /// <summary>The server, token and proxy of a <see cref="HubJob"/>. A later <c>add</c> can replace them.</summary>
    internal HubConnection Access => _access ?? throw new InvalidOperationException("a torrent has no server");

    /// <summary>Cancelled by <see cref="Restart"/>. Read it before <see cref="Access"/>, to miss no change.</summary>
    internal CancellationToken Restarted => _restarted.Token;

    internal bool NeedsToken { get; set; }

    /// <summary>Whether the job cannot continue until donated space is freed.</summary>
    internal bool IsWaitingForSpace { get; set; }

    /// <summary>The problem if the job is waiting for space that will not be freed unless somebody acts.</summary>
    internal Diagnostic? Stall { get; set; }

    internal bool IsBackfill => Stored.Trigger == AddTrigger.Backfill;

    /// <summary>Whether the commit proof has been requested before the files. Not persisted.</summary>
    internal bool HasTriedProof { get; set; }

    /// <summary>Why this server cannot supply the commit proof at all; usually null. Not persisted.</summary>
    internal GitException? FinalProofError { get; set; }

    /// <summary>
    /// Why a rule's previous attempt failed; usually empty. It stays a problem during the retry, so that the owner is
    /// notified once.
    /// </summary>
    internal string EarlierProblem { get; init; } = "";

    /// <summary>The number of files that the latest attempt found complete and intact.</summary>
    internal int VerifiedFiles { get; set; }

    /// <summary>Whether the server rejected the access token, so that the files were downloaded anonymously.</summary>
    public bool IsTokenRejected { get; set; }

    /// <summary>
    /// The number of bytes written to each unfinished range, so that a pause or a change of server loses no progress.
    /// Not persisted, because those bytes have not been flushed to disk.
    /// </summary>
    internal ConcurrentDictionary<(int File, int Range), long> PartialRanges { get; } = new();

    /// <summary>
    /// The <see cref="DownloadPlan.Prepare"/> that a hung disk interrupted, which the next attempt repeats; usually
    /// null. Not persisted.
    /// </summary>
    internal Action<ModelDownloadFolder>? PendingPrepare { get; set; }

    /// <summary>Recreates a job from its file. Its token and proxy password were not saved.</summary>
    internal static DownloadJob Restore(StoredDownloadJob stored, TimeProvider time)
    {
        HubConnection? access = null;
        if (stored is HubJob hub)
            access = new(hub.Source, Token: "", hub.Proxy ?? ProxyEnvironmentVariables.None) { IsRestored = true };
        var job = new DownloadJob(stored, access, time);
        if (stored.Outcome == JobOutcome.Failed) job.Fail(stored.GetError());
        return job;
    }

    /// <summary>Returns a problem if the job has failed or cannot continue by itself; otherwise null.</summary>
    internal Diagnostic? Diagnose()
    {
        // Seeders sleep. The rule retries, and reports the model if it keeps failing.
        if (Stored.Code is ErrorCode.NoSeeder or ErrorCode.SeederLeft) return null;
        string problem;
        if (Stored.Outcome == JobOutcome.Failed && !IsPreview) problem = $"was not added: {Stored.Problem}";
        else if (!IsFinished && NeedsToken) problem = $"cannot be downloaded: {Progress.Current.WaitReason}";
        else if (!IsFinished && Stall is null && EarlierProblem.Length > 0)
            problem = $"is being retried after a failure: {EarlierProblem}";
        else return Stall;
        return new Diagnostic(DiagnosticKinds.ModelNotAdded, Stored.Model, $"{Stored.Model} {problem}", SuggestEnd());
    }

    private RemedyList SuggestEnd()
    {
        var list = new RemedyAction(RemedyActionKind.ShowJobs, "jobs", "Show the downloads");
        var cancel = new RemedyAction(RemedyActionKind.CancelJob, $"jobs cancel {Number}", "Discard the download")
        {
            Subjects = [Stored.Model],
            Value = $"{Number}",
        };
        return list.Suggest(command => $"{command} lists the job").Or(
            cancel.Suggest(
                command => $"to remove it and delete any files that it has downloaded: {command}",
                "This deletes what has been downloaded so far"),
            "; ");
    }

    /// <summary>Starts a new attempt, optionally with another server, token or proxy. Not thread-safe.</summary>
    internal void Restart(HubConnection? replacement = null)
    {
        var earlier = _restarted;
        _access = replacement ?? _access;
        (HasTriedProof, FinalProofError) = (false, null);
        _restarted = new CancellationTokenSource();
        _ = earlier.CancelAsync();
    }

    /// <summary>The monotonic time before which it is not checked again whether its files may be discarded.</summary>
    internal long DiscardAtMs { get; set; } = long.MinValue;

    internal void Succeed() => _done.TrySetResult();

    internal void Fail(Exception error)
    {
        _done.TrySetException(error);
        // Mark the exception as observed, because nobody may be awaiting the task.
        _ = _done.Task.Exception;
    }

    /// <summary>Why the daemon stopped the job; null if it did not, or if the user cancelled the job.</summary>
    internal CommandException? CancelReason { get; private set; }

    /// <summary>Cancels the job unless it is finished, and waits for it to end.</summary>
    internal async Task StopAsync(CommandException? reason)
    {
        if (IsFinished) return;
        CancelReason = reason;
        await _cancelled.CancelAsync();
        await Done.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _cancelled.Dispose();
        _restarted.Dispose();
    }
}

/// <summary>Tracks a download job's progress. Thread-safe.</summary>
public sealed class DownloadJobProgress(TimeProvider time)
{
    private const long WindowMs = 60_000, StallMs = 30_000;

    private readonly long _createdAt = time.GetTimestamp();
    private readonly Lock _lock = new();
    private DownloadProgressSnapshot _current = new(AddPhase.Waiting, "", 0, 0);
    private ProgressRate _rate;

    /// <summary>A consistent snapshot of the progress.</summary>
    public DownloadProgressSnapshot Current
    {
        get
        {
            lock (_lock) return _current;
        }
    }

    /// <summary>The recent rate of the current phase; 0 if it is unknown, or the job is waiting or stalled.</summary>
    public long BytesPerSecond
    {
        get
        {
            lock (_lock) return IsStalled || _current.WaitReason.Length > 0 ? 0 : _rate.PerSecond;
        }
    }

    private long NowMs => (long)time.GetElapsedTime(_createdAt).TotalMilliseconds;

    private bool IsStalled => NowMs - _rate.AdvancedMs > StallMs;

    /// <summary>
    /// Adds to the job's completed bytes; the amount is negative if work has to be repeated. If the bytes were just
    /// downloaded (<paramref name="isFetched"/>), the job is no longer shown as waiting.
    /// </summary>
    internal void Add(long bytes, bool isFetched)
    {
        lock (_lock)
        {
            if (isFetched) Measure(bytes);
            var reason = isFetched ? "" : _current.WaitReason;
            _current = _current with { Done = _current.Done + bytes, WaitReason = reason };
        }
    }

    internal void Set(AddPhase phase, long bytes, long totalBytes)
    {
        lock (_lock)
        {
            if (phase == _current.Phase && bytes >= _current.Done) Measure(bytes - _current.Done);
            else _rate = new ProgressRate(NowMs);
            _current = new DownloadProgressSnapshot(phase, "", bytes, totalBytes);
        }
    }

    internal void SetWaiting(string reason)
    {
        lock (_lock) _current = _current with { WaitReason = reason };
    }

    /// <summary>Marks the job as waiting, with the reason and the local time of its next attempt.</summary>
    internal void SetWaiting(string reason, DateTimeOffset retryAt) =>
        SetWaiting(string.Create(CultureInfo.InvariantCulture, $"{reason}; retrying at {retryAt:HH:mm:ss}"));

    private void Measure(long bytes) => _rate = IsStalled ? new ProgressRate(NowMs) : _rate.Add(bytes, NowMs, WindowMs);
}

/// <summary>
/// A job's progress in its current phase, in bytes. The total is 0 if not applicable, and the wait reason is empty if
/// the job is not waiting.
/// </summary>
public sealed record DownloadProgressSnapshot(AddPhase Phase, string WaitReason, long Done, long Total);
