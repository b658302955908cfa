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
/// <item>One saves the progress now and then. Flushing after each range would make a hard disk seek.</item>
/// </list>
/// </summary>
internal sealed class ModelDownload(
    HubModel model, DownloadAttempt attempt, HubDownloadSource source, HubRangeFetcher fetcher,
    LocalRepositoryFiles local, DownloadVerifier verifier)
{
    private const int MaxHashFailures = 2;

    private readonly WrittenRanges _written = new(model, attempt.Folder);
    private readonly Channel<(FileTransfer Transfer, int Range)> _missing =
        Channel.CreateUnbounded<(FileTransfer, int)>();

    private readonly Queue<FileTransfer> _unverified = new();
    private readonly ConcurrentDictionary<int, CommandException> _rejected = new();
    private Dictionary<string, SpaceReservation> _reservations = [];

    /// <summary>Waits until the progress is to be saved again.</summary>
    public required Func<CancellationToken, Task> WaitToSave { get; init; }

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
        for (var file = 0; file < model.Files.Length; file++) StartFile(file, hashFailures: 0);
    }

    /// <summary>Runs until every file is downloaded and verified. However it ends, it saves its progress.</summary>
    /// <exception cref="CommandException">The server rejects a file or keeps sending corrupt data.</exception>
    public async Task RunAsync(CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        List<Task> work = [VerifyFilesAsync(ended.Token), SaveRegularlyAsync(ended.Token)];
        for (var i = 0; i < OriginThrottle.MaxJobRequests; i++) work.Add(FetchAsync(ended.Token));

        // Only the verification ends without an error, after the last file.
        var first = await Task.WhenAny(work);
        await ended.CancelAsync();
        await Task.WhenAll(work).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // If the disk fails now, the next attempt only has more to download.
        await _written.SaveAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
        if (!_rejected.IsEmpty) throw _rejected.MinBy(file => file.Key).Value;
    }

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
        Job.Progress.Add(bytes - missing.Sum(range => _written.GetMissing(file, range).Length), isFetched: false);

        var transfer = new FileTransfer(file, missing.Count, hashFailures);
        _unverified.Enqueue(transfer);
        foreach (var range in missing) _missing.Writer.TryWrite((transfer, range));
    }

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
        }
    }

    private async Task FetchRangeAsync(FileTransfer transfer, int range, CancellationToken cancellation)
    {
        if (!transfer.IsRangeIgnored && !await CopyAsync(transfer, range, cancellation)) transfer.IsRangeIgnored = true;
        if (!transfer.FinishRange()) return;
        // Only one task gets here, after all others have left the file.
        if (transfer.IsRangeIgnored) await CopyAsync(transfer, range: null, cancellation);
        await _written.SaveAsync(only: transfer.File);
        transfer.Completed.TrySetResult();
    }

    /// <summary>Copies a range, or else the whole file, to disk. Returns false if the server ignores ranges.</summary>
    private async Task<bool> CopyAsync(FileTransfer transfer, int? range, CancellationToken cancellation)
    {
        var file = transfer.File;
        try
        {
            await using var writer = new DownloadFileWriter(file, GetPath(file), _written);
            ValueTask Write(ReadOnlyMemory<byte> bytes, long offset) => WriteAsync(file, writer, bytes, offset);
            if (range is not { } part)
            {
                await fetcher.FetchWholeAsync(file, Write, cancellation);
                return true;
            }
            // The SHA-256 in another revision's manifest is only its curator's assertion.
            if (transfer.HashFailures == 0) await CopyLocalAsync(file, part, writer, cancellation);
            return await fetcher.FetchAsync(file, _written.GetMissing(file, part), Write, cancellation);
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            _written.Distrust(file);
            throw;
        }
    }

    /// <summary>Copies as much of a range as this node has already.</summary>
    private async Task CopyLocalAsync(int file, int range, DownloadFileWriter writer, CancellationToken cancellation)
    {
        var missing = _written.GetMissing(file, range);
        var blocks = local.ReadBlocksAsync(model.Files[file], missing.First, missing.Last + 1, cancellation);
        await foreach (var (offset, bytes) in blocks)
            await WriteAsync(file, writer, bytes, offset, isFetched: false);
        await writer.DrainAsync();
    }

    private async ValueTask WriteAsync(
        int file, DownloadFileWriter writer, ReadOnlyMemory<byte> bytes, long offset, bool isFetched = true)
    {
        var added = await writer.WriteAsync(bytes, offset);
        if (added == 0) return;
        Job.Progress.Add(added, isFetched);
        _reservations[model.Files[file].Path].AddWritten(added);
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
                if (await VerifyAsync(transfer, cancellation) is { } fault) RestartFile(transfer, fault);
                else source.VerifiedFiles++;
            }
            catch (OperationCanceledException) when (_rejected.ContainsKey(transfer.File))
            {
                cancellation.ThrowIfCancellationRequested();
            }
        }
    }

    private Task<string?> VerifyAsync(FileTransfer transfer, CancellationToken cancellation)
    {
        var file = transfer.File;
        var growing = transfer.Completed.Task.IsCompletedSuccessfully ? null : new GrowingFile(
            (offset, bytes) => _written.WaitAsync(file, new ByteRange(offset, offset + bytes - 1), cancellation),
            transfer.Completed.Task);
        return verifier.VerifyAsync(model.Files[file], GetPath(file), growing, cancellation);
    }

    private void RestartFile(FileTransfer transfer, string fault)
    {
        var (file, hashFailures) = (transfer.File, transfer.HashFailures + 1);
        ScratchFiles.Delete(GetPath(file));
        _written.Forget(file);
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

        /// <summary>Succeeds once the file is complete and flushed. Cancelled if the server rejects it.</summary>
        public TaskCompletionSource Completed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>Returns whether that was the last range.</summary>
        public bool FinishRange() => Interlocked.Decrement(ref _rangesLeft) == 0;
    }
}
