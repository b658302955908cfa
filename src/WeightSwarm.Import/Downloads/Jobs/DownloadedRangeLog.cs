using System.Collections.Concurrent;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Import.Downloads.Jobs;

/// <summary>
/// A journal of the byte ranges of a download that are on disk. "FILE RANGE" is a complete range, "FILE RANGE BYTES"
/// the start of one, and "FILE -" discards a file. A line is written after its data is flushed, so it survives a power
/// cut with that data or not at all. Older versions ignore the second kind. Thread-safe.
/// </summary>
internal sealed class DownloadedRangeLog
{
    /// <summary>The size of each range but a file's last. It is part of the format.</summary>
    public const long RangeBytes = 16 << 20;

    private const string ResetMarker = "-";

    private readonly Lock _writing = new();
    private readonly ConcurrentDictionary<int, ConcurrentDictionary<int, long>> _bytes = [];
    private readonly string _path;
    private long _length;

    public DownloadedRangeLog(string path)
    {
        _path = path;
        var text = DiskFiles.FileExists(path) ? Encoding.ASCII.GetString(DiskFiles.ReadAllBytes(path)) : "";
        // A last line that was truncated by a crash is ignored, and later overwritten.
        _length = text.LastIndexOf('\n') + 1;
        foreach (var line in text[..(int)_length].Split('\n', StringSplitOptions.RemoveEmptyEntries)) ReplayLine(line);
    }

    public static int CountRanges(long bytes) => (int)((bytes + RangeBytes - 1) / RangeBytes);

    /// <summary>Returns the bytes at the start of a range; <see cref="RangeBytes"/> for any complete one.</summary>
    public long GetBytes(int file, int range) => _bytes.GetValueOrDefault(file)?.GetValueOrDefault(range) ?? 0;

    /// <summary>Whether a range is complete.</summary>
    public bool Contains(int file, int range) => GetBytes(file, range) == RangeBytes;

    /// <summary>Records the bytes at the start of a range; by default, that it is complete.</summary>
    public void Add(int file, int range, long bytes = RangeBytes)
    {
        if (bytes <= GetBytes(file, range)) return;
        if (bytes == RangeBytes) Append($"{file} {range}\n");
        else Append($"{file} {range} {bytes}\n");
        Set(file, range, bytes);
    }

    /// <summary>Replaces a file's progress with that of a file in another download.</summary>
    public void CopyFrom(DownloadedRangeLog other, int otherFile, int file)
    {
        if (_bytes.ContainsKey(file)) Forget(file);
        foreach (var (range, bytes) in other._bytes.GetValueOrDefault(otherFile) ?? []) Add(file, range, bytes);
    }

    /// <summary>Marks all downloaded byte ranges of a file as discarded.</summary>
    public void Forget(int file)
    {
        _bytes.TryRemove(file, out _);
        Append($"{file} {ResetMarker}\n");
    }

    private void Append(FormattableString line)
    {
        var bytes = Encoding.ASCII.GetBytes(FormattableString.Invariant(line));
        lock (_writing)
        {
            var offset = _length;
            DiskFiles.Use(
                _path, FileMode.OpenOrCreate, FileAccess.Write, file => RandomAccess.Write(file, bytes, offset));
            _length += bytes.Length;
        }
    }

    private void Set(int file, int range, long bytes) => _bytes.GetOrAdd(file, _ => [])[range] = bytes;

    private void ReplayLine(string line)
    {
        var words = line.Split(' ');
        if (words.Length is not (2 or 3) || ParseNumber(words[0]) is not { } file) return;
        if (words is [_, ResetMarker]) _bytes.TryRemove(file, out _);
        if (ParseNumber(words[1]) is not { } range) return;
        if (words.Length == 2) Set(file, range, RangeBytes);
        else if (ParseNumber(words[2]) is { } bytes && bytes > 0 && bytes < RangeBytes) Set(file, range, bytes);
    }

    private static int? ParseNumber(string word) =>
        int.TryParse(word, CultureInfo.InvariantCulture, out var number) ? number : null;
}
