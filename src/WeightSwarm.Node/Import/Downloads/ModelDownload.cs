using System.Buffers;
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
/// Downloads the files of a commit, several ranges in parallel, retrying on hub failures. Verifies each file as soon as
/// it is complete, and resumes from an earlier run.
/// </summary>
internal sealed class ModelDownload(
    HubModel model, DownloadFolder folder, OriginFiles files, OriginServer server, RangeSource source, RangeLog log,
    FileCheck check, Func<Pace> pace, Clock clock, JobProgress progress, Action mayGoOn)
{
    private const long RangeBytes = 16 << 20;
    private const int BufferBytes = 256 << 10;

    // A rejection may be transient; this many in a row are treated as final.
    private const int MaxRefusals = 4, MaxWrong = 2;

    private readonly Channel<(int File, int Range)> _missing = Channel.CreateUnbounded<(int, int)>();
    private readonly Channel<int> _whole = Channel.CreateUnbounded<int>();
    private readonly int[] _left = new int[model.Files.Length];
    private readonly ConcurrentDictionary<int, int> _wrong = new();
    private long _written;

    /// <summary>
    /// Checks what is already downloaded and creates the other files. Returns the number of bytes left to download.
    /// </summary>
    /// <param name="held">Paths of other models' files in the donation, by SHA-256; these are linked instead of
    /// downloaded.</param>
    /// <exception cref="IOException">A disk error occurred.</exception>
    public long Prepare(ILookup<string, string> held)
    {
        progress.Begin("downloading", model.Bytes);
        for (var file = 0; file < model.Files.Length; file++)
        {
            if (held[model.Files[file].Sha256].FirstOrDefault() is { } same)
                HardLink.TryMake(same, PathOf(file), model.Files[file].Bytes);
            Begin(file);
        }
        return model.Bytes - progress.Now.Done;
    }

    /// <summary>Runs until every file is downloaded and verified, writing into the reserved space.</summary>
    /// <exception cref="ControlException">The hub permanently rejects a file, or repeatedly sends corrupt
    /// data.</exception>
    /// <exception cref="IOException">A disk error occurred.</exception>
    public async Task RunAsync(SpaceReservation room, CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        List<Task> work = [CheckAsync(ended.Token)];
        for (var i = 0; i < OriginServer.MaxRequests; i++) work.Add(FetchAsync(room, ended.Token));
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

    private static int RangesOf(long bytes) => (int)((bytes + RangeBytes - 1) / RangeBytes);

    private static ByteRange RangeAt(int range, long bytes) =>
        new(range * RangeBytes, Math.Min((range + 1) * RangeBytes, bytes) - 1);

    /// <summary>Creates the file at its full length and queues its missing ranges.</summary>
    private void Begin(int file)
    {
        var (path, bytes) = (PathOf(file), model.Files[file].Bytes);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        if (!File.Exists(path) || new FileInfo(path).Length != bytes)
        {
            log.Forget(file);
            File.Delete(path);
            using var made = File.Create(path);
            made.SetLength(bytes);
        }
        // A file shared with another model is verified like any other, but never written to.
        var missing = FileFacts.Of(path) is { Links: > 1 } ? []
            : Enumerable.Range(0, RangesOf(bytes)).Where(range => !log.Contains(file, range)).ToList();
        _left[file] = missing.Count;
        progress.Add(bytes - missing.Sum(range => RangeAt(range, bytes).Length), isFetched: false);
        foreach (var range in missing) _missing.Writer.TryWrite((file, range));
        if (missing.Count == 0) _whole.Writer.TryWrite(file);
    }

    private async Task FetchAsync(SpaceReservation room, CancellationToken cancellation)
    {
        await foreach (var (file, range) in _missing.Reader.ReadAllAsync(cancellation))
        {
            mayGoOn();
            await FetchAsync(file, RangeAt(range, model.Files[file].Bytes), cancellation);
            log.Add(file, range);
            room.Written(Interlocked.Add(ref _written, RangeAt(range, model.Files[file].Bytes).Length));
            if (Interlocked.Decrement(ref _left[file]) == 0) _whole.Writer.TryWrite(file);
        }
    }

    private async Task FetchAsync(int file, ByteRange range, CancellationToken cancellation)
    {
        using var target = File.OpenHandle(
            PathOf(file), FileMode.Open, FileAccess.Write, FileShare.ReadWrite, FileOptions.Asynchronous);
        for (var refusals = 0; range.Length > 0;)
        {
            await WaitAsync(cancellation);
            var (got, end) = await AttemptAsync(file, range, target, cancellation);
            var trouble = AnswerRule.AfterPart(end, got, isWhole: got == range.Length);
            range = range with { First = range.First + got };
            if (trouble is null)
            {
                server.Health.Succeeded(clock.Now.MonotonicMs);
                continue;
            }
            progress.Wait(trouble.Detail);
            if (trouble.IsServers)
            {
                server.Health.Failed(trouble, pace(), clock.Now.MonotonicMs, RandomNumberGenerator.GetInt32(1000));
                continue;
            }
            refusals = got > 0 ? 1 : refusals + 1;
            if (refusals == MaxRefusals) throw Refused(model.Files[file].Path, trouble);
            await Task.Delay(TimeSpan.FromMilliseconds(pace().OriginRetryMs << refusals), clock.Time, cancellation);
        }
        await Task.Run(() => RandomAccess.FlushToDisk(target), cancellation);
    }

    /// <summary>Waits until the backoff for a busy or failing hub has elapsed.</summary>
    private async Task WaitAsync(CancellationToken cancellation)
    {
        while (server.Health.WaitMs(clock.Now.MonotonicMs) is var wait and > 0)
            await Task.Delay(TimeSpan.FromMilliseconds(wait), clock.Time, cancellation);
    }

    private async Task<(long Bytes, OriginTrouble? Trouble)> AttemptAsync(
        int file, ByteRange range, Microsoft.Win32.SafeHandles.SafeFileHandle target, CancellationToken cancellation)
    {
        await server.Slots.WaitAsync(cancellation);
        var buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        try
        {
            var (answer, refusal) = await source.OpenAsync(files, file, range, pace(), cancellation);
            if (answer is null) return (0, refusal);
            using (answer)
            {
                var (skip, at) = (answer.Skip, range.First);
                while (at <= answer.Last)
                {
                    var most = (int)Math.Min(BufferBytes, skip > 0 ? skip : answer.Last + 1 - at);
                    var (read, trouble) = await answer.ReadAsync(buffer.AsMemory(0, most), pace(), clock, cancellation);
                    if (trouble is not null) return (at - range.First, trouble);
                    if (skip > 0)
                    {
                        skip -= read;
                        continue;
                    }
                    await RandomAccess.WriteAsync(target, buffer.AsMemory(0, read), at, cancellation);
                    at += read;
                    progress.Add(read, isFetched: true);
                }
                return (at - range.First, null);
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
            server.Slots.Release();
        }
    }

    /// <summary>Verifies each complete file, and restarts the download of one that fails.</summary>
    private async Task CheckAsync(CancellationToken cancellation)
    {
        for (var right = 0; right < model.Files.Length;)
        {
            var file = await _whole.Reader.ReadAsync(cancellation);
            if (await check.FaultAsync(model.Files[file], PathOf(file), cancellation) is not { } fault)
            {
                right++;
                continue;
            }
            File.Delete(PathOf(file));
            log.Forget(file);
            if (_wrong.AddOrUpdate(file, 1, (_, times) => times + 1) == MaxWrong)
                throw new ControlException(
                    ControlExit.VerificationFailed, "wrong-bytes",
                    $"the data that Hugging Face sends for '{model.Files[file].Path}' does not match its listed " +
                    $"hash: {fault}");
            progress.Add(-model.Files[file].Bytes, isFetched: false);
            Begin(file);
        }
        _missing.Writer.Complete();
    }

    private string PathOf(int file) => Path.Combine(folder.Files, model.Files[file].Path);

    private static ControlException Refused(string path, OriginTrouble trouble) => new(
        trouble.Fault == OriginFault.Gone ? ControlExit.NotFound : ControlExit.Refused,
        trouble.Fault == OriginFault.Gone ? "gone" : "refused",
        $"Hugging Face does not serve '{path}': {trouble.Detail}; the partial download is kept; run the same 'add' " +
        $"to resume");
}
