using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Files;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add.Formats;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Import.Downloads.Hub;

/// <summary>
/// The end of a file that is hashed in memory, and stays a hole on disk. Only the bytes that <c>add</c> inspects, such
/// as a header, are written into the hole, so the later steps treat the file like any other. Not thread-safe.
/// </summary>
/// <param name="file">The file.</param>
/// <param name="path">Its sparse file.</param>
/// <param name="ranges">The ranges in memory, by their number in the file.</param>
internal sealed class UnstoredRanges(HubFile file, string path, SortedList<int, BufferedRange> ranges)
{
    private const long RangeBytes = DownloadedRangeLog.RangeBytes;
    private const int MinRequestBytes = 64 << 10;

    private readonly List<ByteRange> _inspected = [];
    private int _saved, _released;

    /// <summary>Returns a range of the file; null if it is on disk instead.</summary>
    public BufferedRange? Find(int range) => ranges.GetValueOrDefault(range);

    /// <summary>
    /// Inspects the file once to learn which bytes that reads, and returns their number. Any that are not in the first
    /// range are requested with <paramref name="fetch"/>. What is saved later comes from the data that is hashed.
    /// </summary>
    public async Task<long> FindInspectedAsync(Func<ByteRange, Task<byte[]>> fetch, CancellationToken cancellation)
    {
        var head = ReadOnlyMemory<byte>.Empty;
        if (Find(0) is { } first)
        {
            await first.Arrived.Task.WaitAsync(cancellation);
            head = first.Data;
        }
        var (fetchedAt, fetched) = (0L, ReadOnlyMemory<byte>.Empty);
        // The inspector blocks on each request.
        await Task.Factory.StartNew(Inspect, cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        return _inspected.Sum(range => range.Length);

        void Inspect()
        {
            // The scan leaves a file with a secret out of the model.
            if (file.Bytes <= SecretScanner.MaxSearchedBytes && SecretScanner.Find(file.Path, head.Span) is not null)
                _inspected.Add(new(0, file.Bytes - 1));
            using var reader = FileRangeReader.FromSource(file.Bytes, Read);
            var name = SplitFilePartName.Parse(file.Path)?.OriginalPath ?? file.Path;
            _ = new ModelFileInspector(name, reader, new QuantisationConfig(), 0, cancellation).Inspect();
        }

        int Read(Span<byte> buffer, long offset)
        {
            if (offset >= head.Length && (offset < fetchedAt || offset >= fetchedAt + fetched.Length))
            {
                var end = Math.Min(file.Bytes, offset + Math.Clamp(buffer.Length, MinRequestBytes, RangeBytes));
                (fetchedAt, fetched) = (offset, fetch(new(offset, end - 1)).GetAwaiter().GetResult());
            }
            var source = offset < head.Length ? head[(int)offset..] : fetched[(int)(offset - fetchedAt)..];
            var count = Math.Min(buffer.Length, source.Length);
            source.Span[..count].CopyTo(buffer);
            if (_inspected is [.., var last] && last.Last + 1 == offset)
                _inspected[^1] = last with { Last = last.Last + count };
            else _inspected.Add(new(offset, offset + count - 1));
            return count;
        }
    }

    /// <summary>
    /// Releases the ranges before some bytes, and waits for those that have them. The offsets must not decrease.
    /// </summary>
    /// <exception cref="OperationCanceledException">The wait was cancelled, or the server rejects the file.</exception>
    public async Task WaitAsync(ByteRange wanted, CancellationToken cancellation)
    {
        for (; _released < _saved && ranges.Values[_released].Bytes.Last < wanted.First; _released++)
            ranges.Values[_released].Released.TrySetResult();
        for (; _saved < ranges.Count && ranges.Values[_saved].Bytes.First <= wanted.Last; _saved++)
        {
            await ranges.Values[_saved].Arrived.Task.WaitAsync(cancellation);
            await SaveInspectedAsync(ranges.Values[_saved]);
        }
    }

    /// <summary>Reads bytes that have been waited for. Returns their number; 0 if they are on disk instead.</summary>
    public int Read(Span<byte> buffer, long offset)
    {
        if (Find((int)(offset / RangeBytes)) is not { } range) return 0;
        var source = range.Data.Span[(int)(offset - range.Bytes.First)..];
        var count = Math.Min(buffer.Length, source.Length);
        source[..count].CopyTo(buffer);
        return count;
    }

    /// <summary>Releases the remaining ranges, each once its request has ended.</summary>
    public async Task ReleaseAsync(CancellationToken cancellation)
    {
        foreach (var range in ranges.Values.Skip(_released))
        {
            await range.Arrived.Task.WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
            range.Released.TrySetResult();
        }
    }

    private async Task SaveInspectedAsync(BufferedRange range)
    {
        var parts = _inspected
            .Select(one => new ByteRange(Math.Max(one.First, range.Bytes.First), Math.Min(one.Last, range.Bytes.Last)))
            .Where(part => part.Length > 0).ToList();
        if (parts.Count == 0) return;
        await using var writer = new DiskFileWriter(path);
        foreach (var part in parts)
            await writer.WriteAsync(
                range.Data.Slice((int)(part.First - range.Bytes.First), (int)part.Length), part.First);
        await writer.FlushAsync();
    }
}
