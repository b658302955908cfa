using System.Collections.Concurrent;
using WeightSwarm.Import.Add;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads.Jobs;

/// <summary>The state of a download job. Scripts see these names.</summary>
public enum JobState
{
    /// <summary>The job is making progress.</summary>
    Running,

    /// <summary>The job continues once its reason for waiting has ended.</summary>
    Waiting,

    /// <summary>The job has succeeded.</summary>
    Done,

    /// <summary>The job has ended with an error.</summary>
    Failed,
}

/// <summary>A running or finished job that downloads a model or its metadata. Readable from any thread.</summary>
/// <remarks>
/// A job alternates between <see cref="JobState.Running"/> and <see cref="JobState.Waiting"/>, as it reports to
/// <see cref="Progress"/>, until <see cref="Update"/> ends it. Whatever only one kind of job needs is in
/// <see cref="Source"/>.
/// </remarks>
public sealed class DownloadJob : IDisposable
{
    private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _cancelled = new();
    private volatile CancellationTokenSource _restarted = new();

    internal DownloadJob(StoredDownloadJob stored, JobSource source, TimeProvider time)
    {
        Stored = stored;
        Source = source;
        Progress = new DownloadJobProgress(time);
    }

    /// <summary>The part of the job that survives a restart. It is replaced on each change.</summary>
    public StoredDownloadJob Stored { get; private set; }

    /// <summary>The phase, bytes and wait of a job that has not ended.</summary>
    public DownloadJobProgress Progress { get; }

    /// <summary>Whether the job has succeeded or failed.</summary>
    public bool IsFinished => Stored.IsFinished;

    /// <summary>Whether the job only fetches metadata to preview an <c>add</c>. Such a job is not persisted.</summary>
    public bool IsPreview { get; init; }

    /// <summary>Completes when the job succeeds, or fails with the reason.</summary>
    public Task Done => _done.Task;

    /// <summary>The result of adding the downloaded model to the network; null until then.</summary>
    public AddModelResult? Added { get; internal set; }

    /// <summary>Notes for the user about the download itself.</summary>
    public IEnumerable<string> Notes => Source.Notes;

    internal JobSource Source { get; }

    internal int Number => Stored.Number;

    internal bool IsBackfill => Stored.Trigger == AddTrigger.Backfill;

    internal CancellationToken Cancelled => _cancelled.Token;

    /// <summary>Why the daemon stopped the job; null if it did not, or if the user cancelled the job.</summary>
    internal CommandException? CancelReason { get; private set; }

    /// <summary>Cancelled by <see cref="Restart"/>. Read it before <see cref="Source"/>, to miss no change.</summary>
    internal CancellationToken Restarted => _restarted.Token;

    /// <summary>
    /// The <see cref="DownloadPlan.Prepare"/> that a hung disk interrupted, which the next attempt repeats; usually
    /// null.
    /// </summary>
    internal Action<ModelDownloadFolder>? PendingPrepare { get; set; }

    /// <summary>Returns the job's state together with the progress that it is based on.</summary>
    public (JobState State, DownloadProgressSnapshot Progress) ReadState()
    {
        var progress = Progress.Current;
        return Stored.Outcome switch
        {
            JobOutcome.Failed => (JobState.Failed, progress),
            JobOutcome.Succeeded => (JobState.Done, progress),
            _ => (progress.Wait is null ? JobState.Running : JobState.Waiting, progress),
        };
    }

    /// <summary>Recreates a job from its file. Its token and proxy password were not saved.</summary>
    internal static DownloadJob Restore(StoredDownloadJob stored, TimeProvider time)
    {
        var job = new DownloadJob(stored, stored.CreateSource(access: null), time);
        if (stored.Outcome == JobOutcome.Failed) job.Fail(stored.GetError());
        return job;
    }

    /// <summary>Changes or ends the job in memory. Not thread-safe.</summary>
    /// <exception cref="InvalidOperationException">The job has ended already.</exception>
    internal void Update(StoredDownloadJob next)
    {
        // A job whose success cannot be saved fails after all.
        var isLateFailure = Stored.Outcome == JobOutcome.Succeeded && next.Outcome == JobOutcome.Failed;
        if (IsFinished && !isLateFailure)
            throw new InvalidOperationException($"job {Number} cannot go from {Stored.Outcome} to {next.Outcome}");
        Stored = next;
    }

    /// <summary>Interrupts the current attempt, so that the next one sees a changed source. Not thread-safe.</summary>
    internal void Restart()
    {
        var earlier = _restarted;
        _restarted = new CancellationTokenSource();
        _ = earlier.CancelAsync();
    }

    /// <summary>Completes <see cref="Done"/>.</summary>
    internal void Succeed() => _done.TrySetResult();

    /// <summary>Fails <see cref="Done"/>.</summary>
    internal void Fail(Exception error)
    {
        _done.TrySetException(error);
        // Mark the exception as observed, because nobody may be awaiting the task.
        _ = _done.Task.Exception;
    }

    /// <summary>Cancels the job unless it is finished, and waits for it to end.</summary>
    internal async Task StopAsync(CommandException? reason)
    {
        if (IsFinished) return;
        CancelReason = reason;
        await _cancelled.CancelAsync();
        await Done.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>The byte ranges whose latest request to a hub failed, by file and last byte.</summary>
    internal ConcurrentDictionary<(string Path, long Last), bool> FailingRanges { get; } = new();

    /// <summary>Returns a problem if the job has failed or cannot continue by itself; otherwise null.</summary>
    internal Diagnostic? Diagnose()
    {
        // Seeders sleep. The rule retries, and reports the model if it keeps failing.
        if (Stored.Code is ErrorCode.NoSeeder or ErrorCode.SeederLeft) return null;
        var (state, progress) = ReadState();
        if (state == JobState.Failed) return IsPreview ? null : CreateProblem($"was not added: {Stored.Problem}");
        if (state == JobState.Done) return null;
        if (progress.Wait is { Kind: JobWaitKind.Token } wait)
            return CreateProblem($"cannot be downloaded: {wait.Reason}");
        if (progress.Wait?.Stall is { } stall) return stall;
        return Source.EarlierProblem.Length == 0
            ? null : CreateProblem($"is being retried after a failure: {Source.EarlierProblem}");
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _cancelled.Dispose();
        _restarted.Dispose();
    }

    private Diagnostic CreateProblem(string problem)
    {
        var list = new RemedyAction(RemedyActionKind.ShowJobs, "jobs", "Show the downloads");
        var cancel = new RemedyAction(RemedyActionKind.CancelJob, $"jobs cancel {Number}", "Discard the download")
        {
            Subjects = [Stored.Model],
            Value = $"{Number}",
        };
        var remedy = list.Suggest(command => $"{command} lists the job").Or(
            cancel.Suggest(
                command => $"to remove it and delete any files that it has downloaded: {command}",
                "This deletes what has been downloaded so far"),
            "; ");
        return new Diagnostic(DiagnosticKinds.ModelNotAdded, Stored.Model, $"{Stored.Model} {problem}", remedy);
    }
}
