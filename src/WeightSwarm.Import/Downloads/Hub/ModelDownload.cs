using System.Collections.Concurrent;
using System.Threading.Channels;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads.Hub;

/// <summary>
/// Downloads the files of a model's commit from a hub, in one attempt. Three kinds of task run together:
/// <list type="bullet">
/// <item>Several fetch the missing ranges in file order, or whole files if the server ignores ranges.</item>
/// <item>One hashes each file just behind them, while its bytes are still in the page cache.</item>
/// <item>One saves the progress now and then. Flushing each range or small file would make a hard disk seek.</item>
/// </list>
/// If the model does not fit, the ranges that are not kept reach the hashing through a <see cref="RangeWindow"/>.
/// </summary>
internal sealed class ModelDownload(
    HubModel model, DownloadAttempt attempt, HubDownloadSource source, HubRangeFetcher fetcher,
    LocalRepositoryFiles local, DownloadVerifier verifier)
{
    private const int MaxHashFailures = 2;
    private const long RangeBytes = DownloadedRangeLog.RangeBytes;

    private readonly WrittenRanges _written = new(model, attempt.Folder);
    private readonly Channel<(FileTransfer Transfer, int Range)> _missing =
        Channel.CreateUnbounded<(FileTransfer, int)>();

    private readonly Queue<FileTransfer> _unverified = new();
    private readonly ConcurrentDictionary<int, CommandException> _rejected = new();
    private readonly RangeWindow _window = new();
    private readonly HashSet<int> _partial = [];
    private Dictionary<string, long>? _keptBytes;
    private long _inspectedBytes;

    /// <summary>Waits until the progress is to be saved again.</summary>
    public required Func<CancellationToken, Task> WaitToSave { get; init; }

    private DownloadJob Job => attempt.Job;

    /// <summary>
    /// Waits for space, checks what is already downloaded, and creates the other files.
    /// A file that another model in the donated folder has is linked instead of downloaded.
    /// <paramref name="findObstacle"/> says why this node must hold all of the model, or returns null.
    /// </summary>
    public async Task PrepareAsync(Func<Task<string?>> findObstacle, CancellationToken cancellation)
    {
        var held = attempt.Space.GetHeldFiles(Job.Stored.Donation);
        foreach (var file in model.Files)
            if (held[file.Sha256].FirstOrDefault() is { } same)
                DiskFiles.TryHardLink(same, Path.Combine(attempt.Folder.Files, file.Path), file.Bytes);
        _keptBytes = await attempt.ReserveAsync(model.Files, cancellation, findObstacle);
        Job.Progress.Set(AddPhase.Downloading, 0, model.Bytes);
        for (var file = 0; file < model.Files.Length; file++) StartFile(file, hashFailures: 0);
    }

    /// <summary>Runs until every file is verified and durable. However it ends, it saves its progress.</summary>
    /// <exception cref="CommandException">The server rejects a file or keeps sending corrupt data.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var regularSaves = SaveRegularlyAsync(ended.Token);
        List<Task> work = [VerifyFilesAsync(ended.Token), regularSaves];
        for (var i = 0; i < OriginThrottle.MaxRequests; i++) work.Add(FetchAsync(ended.Token));

        // Only the verification ends without an error, after the last file.
        var first = await Task.WhenAny(work);
        await ended.CancelAsync();
        await Task.WhenAll(work).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var lastSave = _written.SaveAsync();
        await lastSave.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
        if (!_rejected.IsEmpty) throw _rejected.MinBy(file => file.Key).Value;
        // Small files are verified before they are flushed, and no save repeats a flush that has failed.
        await (regularSaves.IsFaulted ? regularSaves : lastSave);
    }

    /// <summary>After <see cref="RunAsync"/>, returns the <see cref="FileProvenance.PartialFiles"/>.</summary>
    public ImmutableDictionary<string, long> ListPartialFiles() =>
        _partial.ToImmutableDictionary(file => model.Files[file].Path, _written.CountLeadingBytes);

    /// <summary>Creates the file at its full length, and queues its missing ranges and its verification.</summary>
    private void StartFile(int file, int hashFailures)
    {
        var (path, bytes) = (GetPath(file), model.Files[file].Bytes);
        attempt.Folder.CreateParent(model.Files[file].Path);
        if (!DiskFiles.FileExists(path) || DiskFiles.GetLength(path) != bytes)
        {
            _written.Forget(file);
            ScratchFiles.Delete(path);
            ScratchFiles.CreateSparse(path, bytes);
        }
        // A file shared with another model is verified like any other, but never written to.
        var isShared = DiskFiles.ReadMetadata(path) is { Links: > 1 };
        var missing = Enumerable.Range(0, isShared ? 0 : DownloadedRangeLog.CountRanges(bytes))
            .Where(range => _written.GetMissing(file, range).Length > 0).ToList();
        var unstored = missing.FindAll(range => _written.GetMissing(file, range).Last >= GetKeptBytes(file));
        if (unstored.Count > 0) _partial.Add(file);
        // An earlier attempt may have hashed the file in memory.
        if (unstored.Count > 0 && verifier.IsVerified(model.Files[file], path)) (missing, unstored) = ([], []);
        Job.Progress.Add(bytes - missing.Sum(range => _written.GetMissing(file, range).Length), isFetched: false);

        var transfer = new FileTransfer(file, missing.Count, hashFailures)
        {
            Unstored = unstored.Count == 0 ? null : new(model.Files[file], path, new(unstored.ToDictionary(
                range => range,
                range => _window.Add(_written.GetMissing(file, range) with { First = range * RangeBytes })))),
        };
        _unverified.Enqueue(transfer);
        foreach (var range in missing) _missing.Writer.TryWrite((transfer, range));
    }

    private long GetKeptBytes(int file) => _keptBytes?[model.Files[file].Path] ?? model.Files[file].Bytes;

    private async Task FetchAsync(CancellationToken cancellation)
    {
        await foreach (var (transfer, range) in _missing.Reader.ReadAllAsync(cancellation))
        {
            attempt.CheckCanContinue();
            try
            {
                if (!_rejected.ContainsKey(transfer.File)) await FetchRangeAsync(transfer, range, cancellation);
            }
            catch (CommandException e) when (Job.Stored.IsFollowed && e.Code != ErrorCode.DonationReturned)
            {
                // The repository may be disappearing, so this is the last chance to get its other files.
                _rejected.TryAdd(transfer.File, e);
                _written.Abandon(transfer.File);
                transfer.Completed.TrySetCanceled(CancellationToken.None);
            }
            // The range has arrived, unless its file is rejected.
            transfer.Unstored?.Find(range)?.Arrived.TrySetCanceled(CancellationToken.None);
        }
    }

    private async Task FetchRangeAsync(FileTransfer transfer, int range, CancellationToken cancellation)
    {
        if (!transfer.IsRangeIgnored && !await CopyAsync(transfer, range, cancellation)) transfer.IsRangeIgnored = true;
        if (transfer is { IsRangeIgnored: true, Unstored: not null })
            throw DownloadSpace.CreateOneNodeError(Job.Stored, HubRangeFetcher.IgnoresRanges);
        transfer.Unstored?.Find(range)?.Arrived.TrySetResult();
        if (!transfer.FinishRange()) return;
        // Only one task gets here, after all others have left the file.
        if (transfer.IsRangeIgnored) await CopyAsync(transfer, range: null, cancellation);
        // Small files share a later save. A partial file cannot, because a later attempt trusts its recorded hash.
        if (model.Files[transfer.File].Bytes > RangeBytes || transfer.Unstored is not null)
            await _written.SaveAsync(only: transfer.File);
        transfer.Completed.TrySetResult();
    }

    /// <summary>Copies a range, or else the whole file, to disk. Returns false if the server ignores ranges.</summary>
    private async Task<bool> CopyAsync(FileTransfer transfer, int? range, CancellationToken cancellation)
    {
        var file = transfer.File;
        var buffered = range is null ? null : transfer.Unstored?.Find(range.Value);
        try
        {
            await using var writer = new DownloadFileWriter(file, GetPath(file), _written);
            ValueTask Write(ReadOnlyMemory<byte> bytes, long offset) =>
                WriteAsync(file, writer, buffered, bytes, offset, isFetched: true);
            if (range is not { } part)
            {
                await fetcher.FetchWholeAsync(file, Write, cancellation);
                return true;
            }
            var missing = _written.GetMissing(file, part);
            if (buffered is not null) await OpenAsync(buffered, file, missing.First, cancellation);
            // The SHA-256 in another revision's manifest is only its curator's assertion.
            var blocks = transfer.HashFailures > 0 ? AsyncEnumerable.Empty<(long, ReadOnlyMemory<byte>)>()
                : local.ReadBlocksAsync(model.Files[file], missing.First, missing.Last + 1, cancellation);
            await foreach (var (offset, bytes) in blocks)
            {
                await WriteAsync(file, writer, buffered, bytes, offset, isFetched: false);
                missing = missing with { First = offset + bytes.Length };
            }
            await writer.DrainAsync();
            return await fetcher.FetchAsync(file, missing, Write, cancellation);
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            _written.Distrust(file);
            throw;
        }
    }

    /// <summary>Waits for a range's buffer, and fills it with the bytes before an offset, which are on disk.</summary>
    private async Task OpenAsync(BufferedRange range, int file, long end, CancellationToken cancellation)
    {
        await range.OpenAsync(cancellation);
        if (end == range.Bytes.First) return;
        DiskFiles.Read(GetPath(file), () =>
        {
            using var stored = DiskFiles.OpenStream(GetPath(file), FileMode.Open, FileAccess.Read);
            stored.Position = range.Bytes.First;
            stored.ReadExactly(range.Data.Span[..(int)(end - range.Bytes.First)]);
            return true;
        });
    }

    private async ValueTask WriteAsync(
        int file, DownloadFileWriter writer, BufferedRange? buffered, ReadOnlyMemory<byte> bytes, long offset,
        bool isFetched)
    {
        if (buffered is not null) bytes.CopyTo(buffered.Data[(int)(offset - buffered.Bytes.First)..]);
        var kept = bytes[..(int)Math.Clamp(GetKeptBytes(file) - offset, 0, bytes.Length)];
        var added = kept.IsEmpty ? 0 : await writer.WriteAsync(kept, offset);
        if (added == 0 && buffered is null) return;
        Job.Progress.Add(buffered is null ? added : bytes.Length, isFetched);
        attempt.Reservation?.AddWritten(added);
        // A whole file can take hours in one response.
        var endsRange = (offset + bytes.Length) % DownloadedRangeLog.RangeBytes < bytes.Length;
        if (endsRange) attempt.CheckCanContinue();
    }

    private async Task SaveRegularlyAsync(CancellationToken cancellation)
    {
        while (true)
        {
            await WaitToSave(cancellation);
            await _written.SaveAsync();
        }
    }

    /// <summary>Verifies the files in the order of their download, and downloads one that fails again.</summary>
    private async Task VerifyFilesAsync(CancellationToken cancellation)
    {
        source.VerifiedFiles = 0;
        while (_unverified.TryDequeue(out var transfer))
        {
            try
            {
                if (await VerifyAsync(transfer, cancellation) is { } fault) await RestartFileAsync(transfer, fault);
                else if (!_partial.Contains(transfer.File)) source.VerifiedFiles++;
            }
            catch (OperationCanceledException) when (_rejected.ContainsKey(transfer.File))
            {
                cancellation.ThrowIfCancellationRequested();
            }
            if (transfer.Unstored is { } unstored) await unstored.ReleaseAsync(cancellation);
        }
    }

    private Task<string?> VerifyAsync(FileTransfer transfer, CancellationToken cancellation)
    {
        var file = transfer.File;
        if (transfer.Unstored is { } unstored) return VerifyPartialAsync(transfer, unstored, cancellation);
        var growing = transfer.Completed.Task.IsCompletedSuccessfully ? null : new GrowingFile(
            (offset, bytes) => _written.WaitAsync(file, new ByteRange(offset, offset + bytes - 1), cancellation),
            transfer.Completed.Task);
        return verifier.VerifyAsync(model.Files[file], GetPath(file), growing, cancellation);
    }

    private async Task<string?> VerifyPartialAsync(
        FileTransfer transfer, UnstoredRanges unstored, CancellationToken cancellation)
    {
        var file = transfer.File;
        _inspectedBytes += await unstored.FindInspectedAsync(FetchBytesAsync, cancellation);
        if (_inspectedBytes > DownloadLayout.MaxTemporaryBytes)
            throw DownloadSpace.CreateOneNodeError(Job.Stored, "its files can be inspected only on disk");
        var growing = new GrowingFile(WaitAsync, transfer.Completed.Task) { ReadUnstored = unstored.Read };
        return await verifier.VerifyAsync(model.Files[file], GetPath(file), growing, cancellation);

        async Task WaitAsync(long offset, int bytes)
        {
            var last = offset + bytes - 1;
            await unstored.WaitAsync(new(offset, last), cancellation);
            for (var range = (int)(offset / RangeBytes); range * RangeBytes <= last; range++)
                if (unstored.Find(range) is null)
                    await _written.WaitAsync(
                        file, new(range * RangeBytes, Math.Min(last, (range + 1) * RangeBytes - 1)), cancellation);
        }

        async Task<byte[]> FetchBytesAsync(ByteRange range)
        {
            var data = new byte[range.Length];
            return await fetcher.FetchAsync(file, range, Copy, cancellation) ? data
                : throw DownloadSpace.CreateOneNodeError(Job.Stored, HubRangeFetcher.IgnoresRanges);

            ValueTask Copy(ReadOnlyMemory<byte> bytes, long offset)
            {
                bytes.CopyTo(data.AsMemory((int)(offset - range.First)));
                return ValueTask.CompletedTask;
            }
        }
    }

    private async Task RestartFileAsync(FileTransfer transfer, string fault)
    {
        var (file, hashFailures) = (transfer.File, transfer.HashFailures + 1);
        // A later save must not log the discarded bytes.
        await _written.SaveAsync(only: file);
        ScratchFiles.Delete(GetPath(file));
        _written.Forget(file);
        _partial.Remove(file);
        if (hashFailures == MaxHashFailures)
            throw new CommandException(
                ErrorCode.WrongBytes,
                $"the data that the server sent for '{model.Files[file].Path}' does not match its listed " +
                $"hash: {fault}");
        Job.Progress.Add(-model.Files[file].Bytes, isFetched: false);
        StartFile(file, hashFailures);
    }

    private string GetPath(int file) => attempt.Folder.Locate(model.Files[file].Path);

    /// <summary>One download of the file at a position in the model's list.</summary>
    private sealed class FileTransfer
    {
        private int _rangesLeft;

        public FileTransfer(int file, int missingRanges, int hashFailures)
        {
            (File, _rangesLeft, HashFailures) = (file, missingRanges, hashFailures);
            if (missingRanges == 0) Completed.SetResult();
        }

        public int File { get; }

        /// <summary>The number of earlier downloads of the file that did not match its hash.</summary>
        public int HashFailures { get; }

        public bool IsRangeIgnored { get; set; }

        /// <summary>The ranges that pass through memory; null if the whole file is stored.</summary>
        public UnstoredRanges? Unstored { get; init; }

        /// <summary>Succeeds once the file is completely written. Cancelled if the server rejects it.</summary>
        public TaskCompletionSource Completed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>Returns whether that was the last range.</summary>
        public bool FinishRange() => Interlocked.Decrement(ref _rangesLeft) == 0;
    }
}
