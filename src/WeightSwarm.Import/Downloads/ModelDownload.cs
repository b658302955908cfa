using System.Collections.Concurrent;
using System.Threading.Channels;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads;

/// <summary>
/// Downloads the files of a model's commit from Hugging Face or a mirror. Fetches several byte ranges in parallel, or
/// whole files if the server ignores ranges. Verifies each file as soon as it is complete. An interrupted download
/// resumes from its log of completed ranges and <see cref="HubDownloadSource.PartialRanges"/>.
/// </summary>
internal sealed class ModelDownload(
    HubModel model, DownloadAttempt attempt, HubDownloadSource source, HubRangeFetcher fetcher,
    LocalRepositoryFiles local, DownloadedRangeLog log, DownloadVerifier verifier)
{
    private const long RangeBytes = 16 << 20;
    private const int MaxHashFailures = 2;

    private readonly Channel<(int File, int Range)> _missing = Channel.CreateUnbounded<(int, int)>();
    private readonly Channel<int> _complete = Channel.CreateUnbounded<int>();
    private readonly int[] _rangesLeft = new int[model.Files.Length];
    private readonly bool[] _isRangeIgnored = new bool[model.Files.Length];
    private readonly ConcurrentDictionary<int, int> _hashFailures = new();
    private readonly ConcurrentDictionary<int, CommandException> _rejected = new();
    private Dictionary<string, SpaceReservation> _reservations = [];

    private DownloadJob Job => attempt.Job;

    /// <summary>
    /// Waits for space, checks what is already downloaded, and creates the other files.
    /// A file that another model in the donated folder has is linked instead of downloaded.
    /// </summary>
    public async Task PrepareAsync(CancellationToken cancellation)
    {
        var held = attempt.Space.GetHeldFiles(Job.Stored.Donation);
        foreach (var file in model.Files)
            if (held[file.Sha256].FirstOrDefault() is { } same)
                DiskFiles.TryHardLink(same, Path.Combine(attempt.Folder.Files, file.Path), file.Bytes);
        _reservations = await attempt.ReserveAsync(model.Files, cancellation);
        Job.Progress.Set(AddPhase.Downloading, 0, model.Bytes);
        for (var file = 0; file < model.Files.Length; file++) StartFile(file);
    }

    /// <summary>Runs until every file is downloaded and verified, writing into the reserved space.</summary>
    /// <exception cref="CommandException">The server rejects a file or keeps sending corrupt data.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        List<Task> work = [VerifyFilesAsync(ended.Token)];
        for (var i = 0; i < OriginThrottle.MaxJobRequests; i++) work.Add(FetchAsync(ended.Token));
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
        if (!_rejected.IsEmpty) throw _rejected.MinBy(file => file.Key).Value;
    }

    internal static int CountRanges(long bytes) => (int)((bytes + RangeBytes - 1) / RangeBytes);

    private static ByteRange GetRange(int range, long bytes) =>
        new(range * RangeBytes, Math.Min((range + 1) * RangeBytes, bytes) - 1);

    /// <summary>Returns the part of a file's byte range that has not been written yet.</summary>
    private ByteRange GetRemainder(int file, int range)
    {
        var all = GetRange(range, model.Files[file].Bytes);
        return all with { First = all.First + source.PartialRanges.GetValueOrDefault((file, range)) };
    }

    /// <summary>Creates the file at its full length and queues its missing ranges.</summary>
    private void StartFile(int file)
    {
        var (path, bytes) = (GetPath(file), model.Files[file].Bytes);
        attempt.Folder.CreateParent(model.Files[file].Path);
        if (!DiskFiles.FileExists(path) || DiskFiles.GetLength(path) != bytes)
        {
            log.Forget(file);
            ForgetPartialRanges(file);
            ScratchFiles.Delete(path);
            ScratchFiles.CreateSparse(path, bytes);
        }
        // A file shared with another model is verified like any other, but never written to.
        var missing = DiskFiles.ReadMetadata(path) is { Links: > 1 } ? []
            : Enumerable.Range(0, CountRanges(bytes)).Where(range => !log.Contains(file, range)).ToList();
        _rangesLeft[file] = missing.Count;
        Job.Progress.Add(bytes - missing.Sum(range => GetRemainder(file, range).Length), isFetched: false);
        foreach (var range in missing) _missing.Writer.TryWrite((file, range));
        if (missing.Count == 0) _complete.Writer.TryWrite(file);
    }

    private async Task FetchAsync(CancellationToken cancellation)
    {
        await foreach (var (file, range) in _missing.Reader.ReadAllAsync(cancellation))
        {
            attempt.CheckCanContinue();
            try
            {
                if (!_rejected.ContainsKey(file) && await FetchRangeAsync(file, range, cancellation))
                    _complete.Writer.TryWrite(file);
            }
            catch (CommandException e) when (Job.Stored.IsFollowed && e.Code != ErrorCode.DonationReturned)
            {
                // The repository may be disappearing, so this is the last chance to get its other files.
                if (_rejected.TryAdd(file, e)) _complete.Writer.TryWrite(file);
            }
        }
    }

    /// <summary>Downloads one range, and returns whether that completed its file.</summary>
    private async Task<bool> FetchRangeAsync(int file, int range, CancellationToken cancellation)
    {
        if (!_isRangeIgnored[file] && !await CopyAsync(file, range, cancellation)) _isRangeIgnored[file] = true;
        if (Interlocked.Decrement(ref _rangesLeft[file]) > 0) return false;
        // Only one task gets here, after all others have left the file.
        if (_isRangeIgnored[file]) await CopyAsync(file, range: null, cancellation);
        return true;
    }

    /// <summary>Copies a range, or else the whole file, to disk. Returns false if the server ignores ranges.</summary>
    private async Task<bool> CopyAsync(int file, int? range, CancellationToken cancellation)
    {
        try
        {
            await using var target = new DiskFileWriter(GetPath(file));
            ValueTask Write(ReadOnlyMemory<byte> bytes, long offset) => WriteAsync(file, target, bytes, offset);
            if (range is { } part)
                return await Task.Run(() => CopyLocalAsync(file, part, target), cancellation)
                    || await fetcher.FetchAsync(file, GetRemainder(file, part), Write, cancellation);
            await fetcher.FetchWholeAsync(file, Write, cancellation);
            return true;
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            // The bytes that were not flushed may be lost.
            if (range is { } failed) source.PartialRanges.Remove((file, failed), out _);
            else ForgetPartialRanges(file);
            throw;
        }
    }

    /// <summary>Copies as much of a range as this node has already, and returns whether that was all.</summary>
    private async Task<bool> CopyLocalAsync(int file, int range, DiskFileWriter target)
    {
        // The SHA-256 in another revision's manifest is only its curator's assertion.
        if (_hashFailures.ContainsKey(file)) return false;
        var missing = GetRemainder(file, range);
        foreach (var (offset, bytes) in local.ReadBlocks(model.Files[file], missing.First, missing.Last + 1))
            await WriteAsync(file, target, bytes, offset, isFetched: false);
        return log.Contains(file, range);
    }

    private void ForgetPartialRanges(int file)
    {
        foreach (var range in source.PartialRanges.Keys.Where(key => key.File == file))
            source.PartialRanges.Remove(range, out _);
    }

    /// <summary>
    /// Writes received bytes, skipping any already written. Flushes and journals each completed range.
    /// </summary>
    private async ValueTask WriteAsync(
        int file, DiskFileWriter target, ReadOnlyMemory<byte> bytes, long offset, bool isFetched = true)
    {
        var end = offset + bytes.Length;
        for (var range = (int)(offset / RangeBytes); range * RangeBytes < end; range++)
        {
            var missing = GetRemainder(file, range);
            var count = (int)(Math.Min(end, missing.Last + 1) - missing.First);
            if (count <= 0 || log.Contains(file, range)) continue;
            await target.WriteAsync(bytes.Slice((int)(missing.First - offset), count), missing.First);
            Job.Progress.Add(count, isFetched);
            _reservations[model.Files[file].Path].AddWritten(count);
            if (count < missing.Length)
            {
                source.PartialRanges[(file, range)] = missing.First + count - range * RangeBytes;
                continue;
            }
            await target.FlushAsync();
            log.Add(file, range);
            source.PartialRanges.Remove((file, range), out _);
            attempt.CheckCanContinue();
        }
    }

    /// <summary>Verifies each complete file, and restarts the download of one that fails.</summary>
    private async Task VerifyFilesAsync(CancellationToken cancellation)
    {
        source.VerifiedFiles = 0;
        for (var rejected = 0; source.VerifiedFiles + rejected < model.Files.Length;)
        {
            var file = await _complete.Reader.ReadAsync(cancellation);
            if (_rejected.ContainsKey(file))
            {
                rejected++;
                continue;
            }
            if (await verifier.VerifyAsync(model.Files[file], GetPath(file), cancellation) is not { } fault)
            {
                source.VerifiedFiles++;
                continue;
            }
            ScratchFiles.Delete(GetPath(file));
            log.Forget(file);
            if (_hashFailures.AddOrUpdate(file, 1, (_, times) => times + 1) == MaxHashFailures)
                throw new CommandException(
                    ErrorCode.WrongBytes,
                    $"the data that the server sent for '{model.Files[file].Path}' does not match its listed " +
                    $"hash: {fault}");
            Job.Progress.Add(-model.Files[file].Bytes, isFetched: false);
            StartFile(file);
        }
        _missing.Writer.Complete();
    }

    private string GetPath(int file) => attempt.Folder.Locate(model.Files[file].Path);
}
