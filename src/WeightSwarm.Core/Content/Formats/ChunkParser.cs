namespace WeightSwarm.Core.Content.Formats;

/// <summary>
/// A push parser that receives a file in chunks of any size and buffers only unparsed bytes. The caller reads at
/// <see cref="Offset"/>, which may jump ahead because the parser skips what it does not need. Any input ends in a
/// result or a <see cref="Fault"/>, never an exception.
/// </summary>
/// <param name="file">Relative path, for error messages.</param>
/// <param name="mostKept">Maximum size of one item in bytes. Memory use can reach twice this.</param>
/// <param name="start">File offset at which parsing starts.</param>
public abstract class ChunkParser(string file, int mostKept, long start = 0)
{
    private byte[] _kept = [];
    private int _keptCount;
    private int _retryAt;
    private long _skip;

    /// <summary>The file's relative path.</summary>
    public string File => file;
    /// <summary>The parse error, or null.</summary>
    public Fault? Fault { get; private set; }
    /// <summary>Whether parsing has completed or failed, so no more input is needed.</summary>
    public bool IsDone { get; private set; }
    /// <summary>File offset of the next byte to feed.</summary>
    public long Offset => Position + _keptCount;

    /// <summary>File offset of the window passed to <see cref="Consume"/>.</summary>
    protected long Position { get; private set; } = start;

    /// <summary>Supplies the bytes at <see cref="Offset"/>. Does nothing once parsing is done.</summary>
    public void Feed(ReadOnlySpan<byte> bytes)
    {
        if (IsDone || bytes.IsEmpty) return;
        if (_keptCount == 0)
        {
            var taken = Run(bytes, isLast: false);
            if (!IsDone) Keep(bytes[taken..]);
            return;
        }
        Keep(bytes);
        // Retry an incomplete item only when the buffer has doubled, to avoid quadratic work.
        if (_keptCount >= _retryAt || _keptCount > mostKept) RunKept(isLast: false);
    }

    /// <summary>Signals that the file ends at <see cref="Offset"/>.</summary>
    public void End()
    {
        if (!IsDone) RunKept(isLast: true);
        if (!IsDone) Ended();
        IsDone = true;
        _kept = [];
    }

    /// <summary>Parses from the start of the window. Returns the bytes consumed, or 0 if more are needed.</summary>
    protected abstract int Consume(ReadOnlySpan<byte> window, bool isLast);

    /// <summary>Called if the file ends before <see cref="Done"/>. Fails by default.</summary>
    protected virtual void Ended() => Fail(Offset, "the file ends within its header");

    /// <summary>Skips bytes after those the current <see cref="Consume"/> call consumes, fed yet or not.</summary>
    protected void Skip(long bytes) => _skip = bytes;

    /// <summary>Marks parsing as complete.</summary>
    protected void Done() => IsDone = true;

    /// <summary>Stops parsing with an error.</summary>
    protected void Fail(long offset, string what)
    {
        if (IsDone) return;
        Fault = new Fault(file, offset, what);
        IsDone = true;
    }

    private void RunKept(bool isLast)
    {
        var taken = Run(_kept.AsSpan(0, _keptCount), isLast);
        if (IsDone) return;
        _kept.AsSpan(taken, _keptCount - taken).CopyTo(_kept);
        _keptCount -= taken;
        Grown();
    }

    private int Run(ReadOnlySpan<byte> window, bool isLast)
    {
        var taken = 0;
        while (!IsDone)
        {
            var consumed = Consume(window[taken..], isLast);
            taken += consumed;
            Position += consumed;
            if (consumed == 0 && _skip == 0) break;
            var seen = (int)Math.Min(_skip, window.Length - taken);
            taken += seen;
            Position += _skip;
            _skip = 0;
        }
        return taken;
    }

    private void Keep(ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty) return;
        if (_keptCount + bytes.Length > _kept.Length)
            Array.Resize(ref _kept, Math.Max(_keptCount + bytes.Length, 2 * _kept.Length));
        bytes.CopyTo(_kept.AsSpan(_keptCount));
        _keptCount += bytes.Length;
        if (_retryAt == 0) Grown();
    }

    private void Grown()
    {
        _retryAt = _keptCount == 0 ? 0 : 2 * _keptCount;
        if (_keptCount > mostKept) Fail(Position, $"one value is longer than {mostKept} bytes");
    }
}
