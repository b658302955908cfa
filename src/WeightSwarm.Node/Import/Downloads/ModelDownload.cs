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
/// Brings the files of a commit to the disk, a few ranges side by side, whatever the hub does meanwhile, and has each
/// file hashed as soon as it is here. What an earlier run brought is kept.
/// </summary>
internal sealed class ModelDownload(
    HubModel model, DownloadFolder folder, OriginFiles files, OriginServer server, RangeSource source, RangeLog log,
    FileCheck check, Func<Pace> pace, Clock clock, JobProgress progress, Action mayGoOn)
{
    private const long RangeBytes = 16 << 20;
    private const int BufferBytes = 256 << 10;

    // A refusal may be a hub's hiccup; that many in a row are its last word.
    private const int MaxRefusals = 4, MaxWrong = 2;

    private readonly Channel<(int File, int Range)> _missing = Channel.CreateUnbounded<(int, int)>();
    private readonly Channel<int> _whole = Channel.CreateUnbounded<int>();
    private readonly int[] _left = new int[model.Files.Length];
    private readonly ConcurrentDictionary<int, int> _wrong = new();
    private long _written;

    /// <summary>Looks what is here, and makes the rest of the files; answers how many bytes are to come.</summary>
    /// <param name="held">Files of other models in the donation, by their SHA-256: these need not come again.</param>
    /// <exception cref="IOException">The disk refuses.</exception>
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

    /// <summary>Returns once every file is here and right.</summary>
    /// <param name="room">For what is to come.</param>
    /// <param name="cancellation">Ends the call.</param>
    /// <exception cref="ControlException">The hub refuses a file for good, or gives wrong bytes again.</exception>
    /// <exception cref="IOException">The disk refuses.</exception>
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
            // The first failure is the one that counts; the others stop before it is told.
            await ended.CancelAsync();
            await Task.WhenAll(work).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await done;
        }
    }

    private static int RangesOf(long bytes) => (int)((bytes + RangeBytes - 1) / RangeBytes);

    private static ByteRange RangeAt(int range, long bytes) =>
        new(range * RangeBytes, Math.Min((range + 1) * RangeBytes, bytes) - 1);

    /// <summary>Makes the file with its whole length, and asks for what is missing of it.</summary>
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
        // A file of another model is hashed like all others, and never written to.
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

    /// <summary>A hub that is busy or fails is left alone for as long as it wants.</summary>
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

    /// <summary>Hashes each file that is whole; one that is not the hub's begins anew.</summary>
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
                    $"what the hub gives for '{model.Files[file].Path}' is not the file that it lists: {fault}");
            progress.Add(-model.Files[file].Bytes, isFetched: false);
            Begin(file);
        }
        _missing.Writer.Complete();
    }

    private string PathOf(int file) => Path.Combine(folder.Files, model.Files[file].Path);

    private static ControlException Refused(string path, OriginTrouble trouble) => new(
        trouble.Fault == OriginFault.Gone ? ControlExit.NotFound : ControlExit.Refused,
        trouble.Fault == OriginFault.Gone ? "gone" : "refused",
        $"the hub does not give '{path}': {trouble.Detail}; what is here is kept, and the same 'add' goes on with it");
}
