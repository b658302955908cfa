using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Import.Downloads.Hub;

/// <summary>
/// Tracks which bytes of a download are in its files during one attempt. Each range is filled from its start. Written
/// bytes can be hashed at once, but outlast the attempt only when <see cref="SaveAsync"/> has flushed and logged them.
/// Thread-safe.
/// </summary>
internal sealed class WrittenRanges(HubModel model, ModelDownloadFolder folder)
{
    private const long RangeBytes = DownloadedRangeLog.RangeBytes;

    private readonly DownloadedRangeLog _log = new(folder.Ranges);
    private readonly Lock _lock = new();
    private readonly AsyncLock _saving = new();
    private readonly WakeSignal _changed = new();

    // The bytes written to each range that has grown since it was last saved.
    private readonly Dictionary<(int File, int Range), long> _unsaved = [];
    private readonly HashSet<int> _untrusted = [], _abandoned = [];

    /// <summary>Returns the part of a range that has not been written yet; it may be empty.</summary>
    public ByteRange GetMissing(int file, int range)
    {
        var (first, end) = (range * RangeBytes, Math.Min((range + 1) * RangeBytes, model.Files[file].Bytes));
        lock (_lock)
        {
            var written = Math.Max(_unsaved.GetValueOrDefault((file, range)), _log.GetBytes(file, range));
            return new ByteRange(Math.Min(first + written, end), end - 1);
        }
    }

    /// <summary>Returns how many bytes at the start of a file have been written.</summary>
    public long CountLeadingBytes(int file) => Enumerable
        .Range(0, DownloadedRangeLog.CountRanges(model.Files[file].Bytes))
        .Select(range => GetMissing(file, range)).Where(missing => missing.Length > 0)
        .Select(missing => missing.First).FirstOrDefault(model.Files[file].Bytes);

    /// <summary>Records that the range in which an offset lies has been written up to just before it.</summary>
    public void Advance(int file, long end)
    {
        var range = (int)((end - 1) / RangeBytes);
        lock (_lock) _unsaved[(file, range)] = end - range * RangeBytes;
        _changed.Set();
    }

    /// <summary>Discards a file's progress. None of it may be unsaved.</summary>
    public void Forget(int file) => _log.Forget(file);

    /// <summary>Keeps a file's unsaved bytes from being saved: after a disk error, any of them may be lost.</summary>
    public void Distrust(int file)
    {
        lock (_lock) _untrusted.Add(file);
    }

    /// <summary>Records that no more of a file will be written.</summary>
    public void Abandon(int file)
    {
        lock (_lock) _abandoned.Add(file);
        _changed.Set();
    }

    /// <summary>Waits until some bytes of a file have been written. Only one caller may wait at a time.</summary>
    /// <exception cref="OperationCanceledException">The wait was cancelled, or the file was abandoned.</exception>
    public async Task WaitAsync(int file, ByteRange wanted, CancellationToken cancellation)
    {
        for (var range = (int)(wanted.First / RangeBytes); range * RangeBytes <= wanted.Last; range++)
        {
            while (GetMissing(file, range) is { Length: > 0 } missing && missing.First <= wanted.Last)
            {
                lock (_lock)
                    if (_abandoned.Contains(file))
                        throw new OperationCanceledException();
                await _changed.WaitAsync(cancellation);
            }
        }
    }

    /// <summary>Flushes one file, or every file that has grown, and then logs its progress.</summary>
    /// <exception cref="IOException">A disk has failed or hangs.</exception>
    public async Task SaveAsync(int? only = null)
    {
        using var saving = await _saving.EnterAsync(CancellationToken.None);
        var unsaved = ListUnsaved(only);
        var areFlushed = unsaved.Count > 1 && await TryFlushTogetherAsync([.. unsaved.Select(ranges => ranges.Key)]);
        foreach (var ranges in unsaved)
        {
            if (!areFlushed) await FlushAsync(ranges.Key);
            foreach (var (range, bytes) in ranges) Log(ranges.Key, range, bytes);
        }
    }

    private ILookup<int, (int Range, long Bytes)> ListUnsaved(int? only)
    {
        lock (_lock)
            return _unsaved.Where(one => (only is null || one.Key.File == only) && !_untrusted.Contains(one.Key.File))
                .ToLookup(one => one.Key.File, one => (one.Key.Range, Bytes: one.Value));
    }

    private async Task<bool> TryFlushTogetherAsync(List<int> files)
    {
        try
        {
            return await DiskFiles.TryFlushVolumeAsync(files.ConvertAll(GetPath));
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            files.ForEach(Distrust);
            throw;
        }
    }

    private async Task FlushAsync(int file)
    {
        try
        {
            await using var writer = new DiskFileWriter(GetPath(file));
            await writer.FlushAsync();
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            // Linux reports a failed write-back once, so a second flush would succeed without the data.
            Distrust(file);
            throw;
        }
    }

    private string GetPath(int file) => folder.Locate(model.Files[file].Path);

    private void Log(int file, int range, long bytes)
    {
        var isComplete = bytes == RangeBytes || range * RangeBytes + bytes == model.Files[file].Bytes;
        _log.Add(file, range, isComplete ? RangeBytes : bytes);
        lock (_lock)
            if (_unsaved[(file, range)] == bytes)
                _unsaved.Remove((file, range));
    }
}
