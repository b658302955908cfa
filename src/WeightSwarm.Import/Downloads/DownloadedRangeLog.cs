using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Import.Downloads;

/// <summary>
/// A journal of the byte ranges of a download that are on disk: a line "FILE RANGE" for each, and "FILE -" when a file
/// is discarded. A line is written after its data is flushed, so a power cut loses only the ranges in flight.
/// Thread-safe.
/// </summary>
internal sealed class DownloadedRangeLog : IDisposable
{
    private const string ResetMarker = "-";

    private readonly Lock _lock = new();
    private readonly HashSet<(int File, int Range)> _done = [];
    private readonly FileStream _stream;

    public DownloadedRangeLog(string path)
    {
        var validLength = 0L;
        if (File.Exists(path))
        {
            var text = File.ReadAllText(path, Encoding.ASCII);
            // Drop a last line that was truncated by a crash.
            validLength = text.LastIndexOf('\n') + 1;
            foreach (var line in text[..(int)validLength].Split('\n', StringSplitOptions.RemoveEmptyEntries))
                ReplayLine(line);
        }
        _stream = new FileStream(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.Read, bufferSize: 0);
        ScratchFiles.SetLength(_stream, validLength);
        _stream.Position = validLength;
    }

    public bool Contains(int file, int range)
    {
        lock (_lock) return _done.Contains((file, range));
    }

    public void Add(int file, int range)
    {
        lock (_lock)
            if (_done.Add((file, range)))
                Write(string.Create(CultureInfo.InvariantCulture, $"{file} {range}\n"));
    }

    /// <summary>Marks all downloaded byte ranges of a file as discarded.</summary>
    public void Forget(int file)
    {
        lock (_lock)
        {
            _done.RemoveWhere(done => done.File == file);
            Write(string.Create(CultureInfo.InvariantCulture, $"{file} {ResetMarker}\n"));
        }
    }

    public void Dispose() => _stream.Dispose();

    private void Write(string line) => _stream.Write(Encoding.ASCII.GetBytes(line));

    private void ReplayLine(string line)
    {
        var parts = line.Split(' ');
        if (parts.Length != 2 || !int.TryParse(parts[0], CultureInfo.InvariantCulture, out var file)) return;
        if (parts[1] == ResetMarker) _done.RemoveWhere(done => done.File == file);
        else if (int.TryParse(parts[1], CultureInfo.InvariantCulture, out var range)) _done.Add((file, range));
    }
}
