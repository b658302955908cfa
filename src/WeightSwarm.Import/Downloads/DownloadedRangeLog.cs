using System.Collections.Concurrent;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Import.Downloads;

/// <summary>
/// A journal of the byte ranges of a download that are on disk: a line "FILE RANGE" for each, and "FILE -" when a file
/// is discarded. A line is written after its data is flushed, so a power cut loses only the ranges in flight.
/// Thread-safe.
/// </summary>
internal sealed class DownloadedRangeLog
{
    private const string ResetMarker = "-";

    private readonly Lock _writing = new();
    private readonly ConcurrentDictionary<(int File, int Range), bool> _done = [];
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

    public bool Contains(int file, int range) => _done.ContainsKey((file, range));

    /// <summary>Returns the ranges that are on disk, by the position of their file.</summary>
    public ILookup<int, int> ListByFile() => _done.Keys.ToLookup(done => done.File, done => done.Range);

    public void Add(int file, int range)
    {
        if (_done.TryAdd((file, range), true)) Append($"{file} {range}\n");
    }

    /// <summary>Marks all downloaded byte ranges of a file as discarded.</summary>
    public void Forget(int file)
    {
        RemoveRanges(file);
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

    private void RemoveRanges(int file)
    {
        foreach (var (range, _) in _done)
            if (range.File == file)
                _done.TryRemove(range, out _);
    }

    private void ReplayLine(string line)
    {
        var parts = line.Split(' ');
        if (parts.Length != 2 || !int.TryParse(parts[0], CultureInfo.InvariantCulture, out var file)) return;
        if (parts[1] == ResetMarker) RemoveRanges(file);
        else if (int.TryParse(parts[1], CultureInfo.InvariantCulture, out var range)) _done[(file, range)] = true;
    }
}
