using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Threading.Channels;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.Networking.HuggingFace;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>
/// Downloads the files of a model's commit from Hugging Face, several byte ranges in parallel, retrying on server
/// errors. Verifies each file as soon as it is complete, and resumes an interrupted download.
/// </summary>
internal sealed class ModelDownload(
    HuggingFaceModel model, ModelDownloadFolder folder, DownloadOriginFileUrls files, DownloadOriginThrottle server,
    OriginRangeDownloader source, DownloadedRangeLog log,
    DownloadVerifier check, Func<Timings> timings, Clock clock, DownloadJobProgress progress, Action checkCanContinue)
{
    private const long RangeBytes = 16 << 20;

    // A rejection may be transient; this many in a row are treated as final.
    private const int MaxRejections = 4, MaxHashFailures = 2;

    private readonly Channel<(int File, int Range)> _missing = Channel.CreateUnbounded<(int, int)>();
    private readonly Channel<int> _complete = Channel.CreateUnbounded<int>();
    private readonly int[] _rangesLeft = new int[model.Files.Length];
    private readonly ConcurrentDictionary<int, int> _hashFailures = new();
    private long _written;

    /// <summary>
    /// Checks what is already downloaded, creates the other files, and returns the bytes left to download.
    /// <paramref name="held"/> lists other models' files in the donated folder by SHA-256; a matching file is linked
    /// instead of downloaded.
    /// </summary>
    public long Prepare(ILookup<string, string> held)
    {
        progress.StartPhase("downloading", model.Bytes);
        for (var file = 0; file < model.Files.Length; file++)
        {
            if (held[model.Files[file].Sha256].FirstOrDefault() is { } same)
                HardLink.TryCreate(same, GetPath(file), model.Files[file].Bytes);
            StartFile(file);
        }
        return model.Bytes - progress.Current.Done;
    }

    /// <summary>Runs until every file is downloaded and verified, writing into the reserved space.</summary>
    /// <exception cref="ControlException">The hub permanently rejects a file, or repeatedly sends corrupt
    /// data.</exception>
    public async Task RunAsync(SpaceReservation reservation, CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        List<Task> work = [VerifyFilesAsync(ended.Token)];
        for (var i = 0; i < DownloadOriginThrottle.MaxRequests; i++) work.Add(FetchAsync(reservation, ended.Token));
        while (work.Count > 0)
        {
            var done = await Task.WhenAny(work);
            work.Remove(done);
            if (done.IsCompletedSuccessfully) continue;
            // Stop the other tasks, then rethrow the first failure.
            await ended.CancelAsync();
            await Task.WhenAll(work).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await done;
        }
    }

    private static int CountRanges(long bytes) => (int)((bytes + RangeBytes - 1) / RangeBytes);

    private static ByteRange GetRange(int range, long bytes) =>
        new(range * RangeBytes, Math.Min((range + 1) * RangeBytes, bytes) - 1);

    /// <summary>Creates the file at its full length and queues its missing ranges.</summary>
    private void StartFile(int file)
    {
        var (path, bytes) = (GetPath(file), model.Files[file].Bytes);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        if (!File.Exists(path) || new FileInfo(path).Length != bytes)
        {
            log.Forget(file);
            File.Delete(path);
            using var made = File.Create(path);
            made.SetLength(bytes);
        }
        // A file shared with another model is verified like any other, but never written to.
        var missing = FileMetadata.Read(path) is { Links: > 1 } ? []
            : Enumerable.Range(0, CountRanges(bytes)).Where(range => !log.Contains(file, range)).ToList();
        _rangesLeft[file] = missing.Count;
        progress.Add(bytes - missing.Sum(range => GetRange(range, bytes).Length), isFetched: false);
        foreach (var range in missing) _missing.Writer.TryWrite((file, range));
        if (missing.Count == 0) _complete.Writer.TryWrite(file);
    }

    private async Task FetchAsync(SpaceReservation reservation, CancellationToken cancellation)
    {
        await foreach (var (file, range) in _missing.Reader.ReadAllAsync(cancellation))
        {
            checkCanContinue();
            await FetchAsync(file, GetRange(range, model.Files[file].Bytes), cancellation);
            log.Add(file, range);
            reservation.ReportWritten(Interlocked.Add(ref _written, GetRange(range, model.Files[file].Bytes).Length));
            if (Interlocked.Decrement(ref _rangesLeft[file]) == 0) _complete.Writer.TryWrite(file);
        }
    }

    private async Task FetchAsync(int file, ByteRange range, CancellationToken cancellation)
    {
        using var target = File.OpenHandle(
            GetPath(file), FileMode.Open, FileAccess.Write, FileShare.ReadWrite, FileOptions.Asynchronous);
        for (var rejections = 0; range.Length > 0;)
        {
            await WaitForBackoffAsync(cancellation);
            var (received, error) =
                await source.CopyAsync(server, files, file, range, timings, WriteAsync, cancellation);
            range = range with { First = range.First + received };
            if (error is null)
            {
                server.Health.RecordSuccess(clock.Now.MonotonicMs);
                continue;
            }
            progress.SetWaiting(error.Detail);
            if (error.IsServerWide)
            {
                server.Health.RecordFailure(
                    error, timings(), clock.Now.MonotonicMs, RandomNumberGenerator.GetInt32(1000));
                continue;
            }
            rejections = received > 0 ? 1 : rejections + 1;
            if (rejections == MaxRejections) throw CreateRejectedError(model.Files[file].Path, error);
            await Task.Delay(
                TimeSpan.FromMilliseconds(Backoff.Compute(timings().OriginRetryMs, rejections)), clock.Time,
                cancellation);
        }
        await Task.Run(() => RandomAccess.FlushToDisk(target), cancellation);

        async ValueTask<bool> WriteAsync(ReadOnlyMemory<byte> bytes, long offset)
        {
            await RandomAccess.WriteAsync(target, bytes, offset, cancellation);
            progress.Add(bytes.Length, isFetched: true);
            return true;
        }
    }

    /// <summary>Waits out the backoff that follows a busy or failed response from Hugging Face.</summary>
    private async Task WaitForBackoffAsync(CancellationToken cancellation)
    {
        while (server.Health.GetRemainingBackoffMs(clock.Now.MonotonicMs) is var wait and > 0)
            await Task.Delay(TimeSpan.FromMilliseconds(wait), clock.Time, cancellation);
    }

    /// <summary>Verifies each complete file, and restarts the download of one that fails.</summary>
    private async Task VerifyFilesAsync(CancellationToken cancellation)
    {
        for (var verified = 0; verified < model.Files.Length;)
        {
            var file = await _complete.Reader.ReadAsync(cancellation);
            if (await check.VerifyAsync(model.Files[file], GetPath(file), cancellation) is not { } fault)
            {
                verified++;
                continue;
            }
            File.Delete(GetPath(file));
            log.Forget(file);
            if (_hashFailures.AddOrUpdate(file, 1, (_, times) => times + 1) == MaxHashFailures)
                throw new ControlException(
                    ControlExit.VerificationFailed, "wrong-bytes",
                    $"the data that Hugging Face sends for '{model.Files[file].Path}' does not match its listed " +
                    $"hash: {fault}");
            progress.Add(-model.Files[file].Bytes, isFetched: false);
            StartFile(file);
        }
        _missing.Writer.Complete();
    }

    private string GetPath(int file) => Path.Combine(folder.Files, model.Files[file].Path);

    private static ControlException CreateRejectedError(string path, DownloadOriginError error) => new(
        error.Fault == DownloadOriginErrorKind.Gone ? ControlExit.NotFound : ControlExit.Refused,
        error.Fault == DownloadOriginErrorKind.Gone ? "gone" : "refused",
        $"Hugging Face does not serve '{path}': {error.Detail}; the partial download is kept; run the same " +
        "'add' " +
        "to resume");
}
