using System.Globalization;
using System.Text;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>
/// Which ranges of a download are on the disk for good: a line for each, "FILE RANGE", and "FILE -" where a file turned
/// out to be wrong and begins anew. A line is written after the bytes were flushed, so a power cut costs at most what
/// was under way. May be called from any thread.
/// </summary>
internal sealed class RangeLog : IDisposable
{
    private const string Nothing = "-";

    private readonly Lock _lock = new();
    private readonly HashSet<(int File, int Range)> _done = [];
    private readonly FileStream _stream;

    /// <summary>Takes up the log at a path, or begins it.</summary>
    public RangeLog(string path)
    {
        var whole = 0L;
        if (File.Exists(path))
        {
            var text = File.ReadAllText(path, Encoding.ASCII);
            // What a crash cut off has no end of line.
            whole = text.LastIndexOf('\n') + 1;
            foreach (var line in text[..(int)whole].Split('\n', StringSplitOptions.RemoveEmptyEntries)) Read(line);
        }
        _stream = new FileStream(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.Read, bufferSize: 0);
        _stream.SetLength(whole);
        _stream.Position = whole;
    }

    public bool Contains(int file, int range)
    {
        lock (_lock) return _done.Contains((file, range));
    }

    /// <summary>The range is on the disk.</summary>
    public void Add(int file, int range)
    {
        lock (_lock)
            if (_done.Add((file, range)))
                Write(string.Create(CultureInfo.InvariantCulture, $"{file} {range}\n"));
    }

    /// <summary>Nothing of the file is worth anything.</summary>
    public void Forget(int file)
    {
        lock (_lock)
        {
            _done.RemoveWhere(done => done.File == file);
            Write(string.Create(CultureInfo.InvariantCulture, $"{file} {Nothing}\n"));
        }
    }

    public void Dispose() => _stream.Dispose();

    private void Write(string line) => _stream.Write(Encoding.ASCII.GetBytes(line));

    private void Read(string line)
    {
        var parts = line.Split(' ');
        if (parts.Length != 2 || !int.TryParse(parts[0], CultureInfo.InvariantCulture, out var file)) return;
        if (parts[1] == Nothing) _done.RemoveWhere(done => done.File == file);
        else if (int.TryParse(parts[1], CultureInfo.InvariantCulture, out var range)) _done.Add((file, range));
    }
}
