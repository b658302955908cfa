using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Import.Downloads.Hub;

/// <summary>
/// Writes the consecutive bytes of one response to a download's file, and reports them to <see cref="WrittenRanges"/>
/// once they have left its buffer. No other writer may fill the same range. Not thread-safe.
/// </summary>
/// <remarks>Every method throws <see cref="IOException"/> if the disk fails or hangs.</remarks>
internal sealed class DownloadFileWriter(int file, string path, WrittenRanges written) : IAsyncDisposable
{
    private readonly DiskFileWriter _target = new(path);

    // The offset after the last byte that was accepted.
    private long _end;

    /// <summary>Writes bytes at a file offset, except those that the file has. Returns how many were new.</summary>
    public async ValueTask<int> WriteAsync(ReadOnlyMemory<byte> bytes, long offset)
    {
        const long RangeBytes = DownloadedRangeLog.RangeBytes;
        var (end, added) = (offset + bytes.Length, 0);
        for (var range = (int)(offset / RangeBytes); range * RangeBytes < end; range++)
        {
            var missing = written.GetMissing(file, range);
            // The buffer is drained at the end of each range, so its bytes belong to the first incomplete one.
            var first = missing.First + _target.BufferedBytes;
            var count = (int)(Math.Min(end, missing.Last + 1) - first);
            if (count <= 0) continue;

            await _target.WriteAsync(bytes.Slice((int)(first - offset), count), first);
            _end = first + count;
            added += count;
            var drainedEnd = _end - _target.BufferedBytes;
            if (_end > missing.Last) await DrainAsync();
            else if (drainedEnd > missing.First) written.Advance(file, drainedEnd);
        }
        return added;
    }

    /// <summary>Writes the buffered bytes.</summary>
    public async Task DrainAsync()
    {
        if (_target.BufferedBytes == 0) return;
        await _target.DrainAsync();
        written.Advance(file, _end);
    }

    /// <summary>Writes the buffered bytes, unless a write has failed, and closes the file.</summary>
    public async ValueTask DisposeAsync()
    {
        await using (_target)
            if (!_target.HasFailed)
                await DrainAsync();
    }
}
