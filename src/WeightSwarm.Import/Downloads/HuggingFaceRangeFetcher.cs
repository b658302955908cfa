using System.Security.Cryptography;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Import.HuggingFace;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads;

/// <summary>
/// Downloads byte ranges of a model's files from Hugging Face or a mirror. Retries for as long as the server is busy or
/// failing, and shows the wait in the download job's progress. Thread-safe.
/// </summary>
internal sealed class HuggingFaceRangeFetcher(
    DownloadJob job, OriginFileUrls files, OriginThrottle server, HttpRangeDownloader source,
    Func<TimingProfile> timings, Clock clock)
{
    // A rejection may be transient; this many in a row are treated as final.
    private const int MaxRejections = 4;

    private readonly HuggingFaceModelReference _target = new(job.Access.Server, job.Stored.Model, job.Stored.Revision);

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
        for (var rejections = 0; range.Length > 0;)
        {
            await WaitForBackoffAsync(cancellation);
            var (received, error) =
                await source.CopyAsync(server.JobSlots, files, file, range, timings, WriteAsync, cancellation);
            range = range with { First = range.First + received };
            if (error is null) server.Health.RecordSuccess(clock.Now.MonotonicMs);
            else if (error.Kind == OriginErrorKind.RangeIgnored) return false;
            else if (error.IsServerWide) RecordFailure(error);
            else
            {
                if (error.IsGated) throw HuggingFaceErrors.Gated(_target, files.HasToken);
                rejections = received > 0 ? 1 : rejections + 1;
                if (rejections == MaxRejections) _hasGivenUp = true;
                if (_hasGivenUp) throw CreateRejectedError(files[file].Path, error);
                job.Progress.SetWaiting(error.Detail);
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
            // The server's own backoff was reset by the bytes that did arrive.
            var wait = TimeSpan.FromMilliseconds(
                Backoff.Compute(timings().OriginRetryMs, restarts, timings().MaxOriginRetryMs));
            job.Progress.SetWaiting(
                $"the connection was lost, and {_target.Hub} can send '{files[file].Path}' only from its start",
                clock.Time.GetLocalNow() + wait);
            await Task.Delay(wait, clock.Time, cancellation);
        }
    }

    private void RecordFailure(OriginError error) =>
        server.Health.RecordFailure(error, timings(), clock.Now.MonotonicMs, RandomNumberGenerator.GetInt32(1000));

    /// <summary>
    /// Waits until the server may be retried after a busy or failed response. All download jobs share this backoff.
    /// </summary>
    private async Task WaitForBackoffAsync(CancellationToken cancellation)
    {
        while (server.Health.GetRemainingBackoffMs(clock.Now.MonotonicMs) is var waitMs and > 0)
        {
            var wait = TimeSpan.FromMilliseconds(waitMs);
            if (server.Health.LastError is { } error)
                job.Progress.SetWaiting(error.Detail, clock.Time.GetLocalNow() + wait);
            await Task.Delay(wait, clock.Time, cancellation);
        }
    }

    private CommandException CreateRejectedError(string path, OriginError error) => new(
        error.Kind == OriginErrorKind.Gone ? CommandExitCode.NotFound : CommandExitCode.Refused,
        error.Kind == OriginErrorKind.Gone ? ErrorCode.Gone : ErrorCode.Refused,
        $"{_target.Hub} does not serve '{path}': {error.Detail}" + (job.Stored.IsFollowed ? ""
            : "; the partial download is kept; run the same 'add' to resume, or add --hub with another mirror"));
}
