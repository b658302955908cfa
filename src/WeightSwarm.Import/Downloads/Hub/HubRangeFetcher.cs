using System.Security.Cryptography;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Import.Downloads.Hub;

/// <summary>
/// Downloads byte ranges of a model's files from Hugging Face or a mirror. Retries while the server is busy or failing,
/// and shows the wait in the download job's progress. Only a rate limit is shared with other jobs, because any other
/// failure may concern only this repository. Thread-safe.
/// </summary>
internal sealed class HubRangeFetcher(
    DownloadAttempt attempt, HubConnection access, OriginFileUrls files, OriginThrottle server,
    HttpRangeDownloader source, Func<TimingProfile> timings, Clock clock)
{
    /// <summary>The reason why such a hub's models cannot be fetched in parts, as a clause.</summary>
    public const string IgnoresRanges = "its hub does not serve byte ranges";

    // Even the hub's own rejection may be transient; this many in a row are treated as final.
    private const int MaxRejections = 4;

    // The longest wait after a failure, in units of the first: the download resumes seconds after an outage.
    private const int MaxBackoffFactor = 8;

    // A rule's download fails after this many of its checks, so that the owner is told and a later commit is tried.
    private const int MaxFailingChecks = 2;

    private readonly DownloadJob _job = attempt.Job;
    private readonly HubModelReference _target =
        new(access.Server, attempt.Job.Stored.Model, attempt.Job.Stored.Revision);

    private readonly OriginCircuitBreaker _health = new();
    private readonly AsyncLock _retrying = new();

    // Once one file has failed permanently, the others are not retried.
    private volatile bool _hasGivenUp;

    /// <summary>
    /// Downloads a byte range, and passes each chunk with its file offset to <paramref name="write"/>, in order and
    /// once. Returns false if part of a file is needed but the server ignores range requests.
    /// </summary>
    /// <exception cref="CommandException">The server permanently rejects the file.</exception>
    public async Task<bool> FetchAsync(
        int file, ByteRange range, Func<ReadOnlyMemory<byte>, long, ValueTask> write, CancellationToken cancellation)
    {
        var progressMs = clock.Now.MonotonicMs;
        for (var rejections = 0; range.Length > 0;)
        {
            long received;
            OriginError? error;
            using (await WaitForTurnAsync(cancellation))
            {
                (received, error) =
                    await source.CopyAsync(server.Slots, files, file, range, timings, WriteAsync, cancellation);
                RecordResult(error);
            }
            range = range with { First = range.First + received };
            if (received > 0 || error?.Kind == OriginErrorKind.Busy) progressMs = clock.Now.MonotonicMs;
            if (error is null or { Kind: OriginErrorKind.RangeIgnored })
                _job.FailingRanges.TryRemove((files[file].Path, range.Last), out _);
            if (error is null or { Kind: OriginErrorKind.Busy }) continue;
            if (error.Kind == OriginErrorKind.RangeIgnored) return false;
            _job.FailingRanges[(files[file].Path, range.Last)] = true;
            if (error.IsServerWide) CheckMayRetry(files[file].Path, error, clock.Now.MonotonicMs - progressMs);
            else
            {
                if (error.IsGated) throw HubErrors.Gated(_target, files.HasToken, error.Reason);
                rejections = received > 0 ? 1 : rejections + 1;
                if (rejections == MaxRejections) _hasGivenUp = true;
                if (_hasGivenUp) throw CreateRejectedError(files[file].Path, error);
                _job.Progress.Wait(JobWaitKind.Hub, error.DetailWithReason);
                await Task.Delay(
                    TimeSpan.FromMilliseconds(Backoff.Compute(timings().OriginRetryMs, rejections)), clock.Time,
                    cancellation);
            }
        }
        return true;

        async ValueTask<bool> WriteAsync(ReadOnlyMemory<byte> bytes, long offset)
        {
            await write(bytes, offset);
            return true;
        }
    }

    /// <summary>
    /// Downloads a whole file from a server that ignores range requests, and passes it to <paramref name="write"/>.
    /// After a lost connection it starts again at offset 0.
    /// </summary>
    /// <exception cref="CommandException">The server permanently rejects the file.</exception>
    public async Task FetchWholeAsync(
        int file, Func<ReadOnlyMemory<byte>, long, ValueTask> write, CancellationToken cancellation)
    {
        var whole = new ByteRange(0, files[file].Bytes - 1);
        for (var restarts = 0; !await FetchAsync(file, whole, write, cancellation); restarts++)
        {
            // The backoff was reset by the bytes that did arrive.
            var wait = TimeSpan.FromMilliseconds(
                Backoff.Compute(timings().OriginRetryMs, restarts, timings().MaxOriginRetryMs));
            _job.Progress.WaitForHub(
                $"the connection was lost, and {_target.Hub} can send '{files[file].Path}' only from its start",
                clock.Time.GetLocalNow() + wait);
            await Task.Delay(wait, clock.Time, cancellation);
        }
    }

    private void RecordResult(OriginError? error)
    {
        var (nowMs, profile) = (clock.Now.MonotonicMs, timings());
        if (error is not { IsServerWide: true })
        {
            _health.RecordSuccess(nowMs);
            if (error is null) server.Health.RecordSuccess(nowMs);
            return;
        }
        var isShared = error.Kind == OriginErrorKind.Busy;
        var health = isShared ? server.Health : _health;
        if (!isShared) profile = profile with { MaxOriginRetryMs = MaxBackoffFactor * profile.OriginRetryMs };
        health.RecordFailure(error, profile, nowMs, RandomNumberGenerator.GetInt32(1000));
    }

    /// <exception cref="CommandException">A rule's download has failed for too long.</exception>
    private void CheckMayRetry(string path, OriginError error, long failingMs)
    {
        if (!_job.Stored.IsFollowed) return;
        // The rules limit the number of their jobs, so the next one can start while this one waits.
        attempt.Slot?.Dispose();
        if (failingMs > MaxFailingChecks * timings().FollowMs) _hasGivenUp = true;
        if (_hasGivenUp)
            throw new CommandException(
                ErrorCode.HubUnreachable, $"{_target.Hub} keeps failing to serve '{path}': {error.DetailWithReason}");
    }

    /// <summary>
    /// Waits until a request may be sent. A failing job sends one at a time, so that it does not use up the server's
    /// connections; dispose of the result after the request.
    /// </summary>
    private async Task<IDisposable?> WaitForTurnAsync(CancellationToken cancellation)
    {
        var turn = _health.LastError is null ? null : await _retrying.EnterAsync(cancellation);
        try
        {
            await WaitForBackoffAsync(cancellation);
            if (_health.LastError is null) return null;
            (var kept, turn) = (turn, null);
            return kept;
        }
        finally
        {
            turn?.Dispose();
        }
    }

    private async Task WaitForBackoffAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var nowMs = clock.Now.MonotonicMs;
            var isLimited = server.Health.LastError?.Kind == OriginErrorKind.Busy
                && server.Health.GetRemainingBackoffMs(nowMs) > 0;
            var health = isLimited ? server.Health : _health;
            var wait = TimeSpan.FromMilliseconds(health.GetRemainingBackoffMs(nowMs));
            if (wait == TimeSpan.Zero) return;
            if (health.LastError is { } error)
                _job.Progress.WaitForHub(error.DetailWithReason, clock.Time.GetLocalNow() + wait);
            await Task.Delay(wait, clock.Time, cancellation);
        }
    }

    private CommandException CreateRejectedError(string path, OriginError error) => new(
        error.Kind == OriginErrorKind.Gone ? ErrorCode.Gone : ErrorCode.Refused,
        $"{_target.Hub} does not serve '{path}': {error.DetailWithReason}" + (_job.Stored.IsFollowed ? ""
            : "; the partial download is kept; run the same 'add' to resume, or add --hub with another mirror, or " +
                $"--exclude {ShellQuoting.Quote($"/{path}")} to do without that file"));
}
