namespace WeightSwarm.Formats.Files;

/// <summary>
/// A push parser that receives a file in chunks of any size, from offset <paramref name="start"/>, and buffers only
/// unparsed bytes: up to twice <paramref name="maxItemBytes"/>. The caller reads at <see cref="Offset"/>, which may
/// jump ahead because the parser skips what it does not need. Any input ends in a result or a <see cref="Error"/>,
/// never an exception.
/// </summary>
public abstract class StreamingFileParser(string file, int maxItemBytes, long start = 0)
{
    private byte[] _buffer = [];
    private int _bufferedCount;
    private int _retryAt;
    private long _skip;

    /// <summary>The parse error, or null.</summary>
    public FormatError? Error { get; private set; }
    /// <summary>Whether parsing has completed or failed, so no more input is needed.</summary>
    public bool IsDone { get; private set; }
    /// <summary>File offset of the next byte to feed.</summary>
    public long Offset => Position + _bufferedCount;

    /// <summary>File offset of the first unparsed byte, where the input to <see cref="Consume"/> starts.</summary>
    protected long Position { get; private set; } = start;

    /// <summary>Supplies the bytes at <see cref="Offset"/>. Does nothing once parsing is done.</summary>
    public void Feed(ReadOnlySpan<byte> bytes)
    {
        if (IsDone || bytes.IsEmpty) return;
        if (_bufferedCount == 0)
        {
            var totalConsumed = Run(bytes, isLast: false);
            if (!IsDone) Append(bytes[totalConsumed..]);
            return;
        }
        Append(bytes);
        // Retry an incomplete item only when the buffer has doubled, to avoid quadratic work.
        if (_bufferedCount >= _retryAt || _bufferedCount > maxItemBytes) RunBuffered(isLast: false);
    }

    /// <summary>Signals that the file ends at <see cref="Offset"/>.</summary>
    public void End()
    {
        if (!IsDone) RunBuffered(isLast: true);
        if (!IsDone) OnEndOfFile();
        IsDone = true;
        _buffer = [];
    }

    /// <summary>
    /// Parses the next item from the unparsed bytes in <paramref name="window"/>. Returns the number of bytes consumed,
    /// or 0 if more are needed.
    /// </summary>
    protected abstract int Consume(ReadOnlySpan<byte> window, bool isLast);

    /// <summary>Called if the file ends before <see cref="Complete"/>. Fails by default.</summary>
    protected virtual void OnEndOfFile() => Fail(Offset, "the file ends within its header");

    /// <summary>
    /// Makes the parser jump ahead after the current <see cref="Consume"/> call, even past the input received so far.
    /// </summary>
    protected void Skip(long bytes) => _skip = bytes;

    /// <summary>Marks parsing as complete.</summary>
    protected void Complete() => IsDone = true;

    /// <summary>Stops parsing with an error.</summary>
    protected void Fail(long offset, string message)
    {
        if (IsDone) return;
        Error = new FormatError(file, offset, message);
        IsDone = true;
    }

    private void RunBuffered(bool isLast)
    {
        var totalConsumed = Run(_buffer.AsSpan(0, _bufferedCount), isLast);
        if (IsDone) return;
        _buffer.AsSpan(totalConsumed, _bufferedCount - totalConsumed).CopyTo(_buffer);
        _bufferedCount -= totalConsumed;
        OnBufferChanged();
    }

    private int Run(ReadOnlySpan<byte> window, bool isLast)
    {
        var totalConsumed = 0;
        while (!IsDone)
        {
            var consumed = Consume(window[totalConsumed..], isLast);
            totalConsumed += consumed;
            Position += consumed;
            if (consumed == 0 && _skip == 0) break;
            var seen = (int)Math.Min(_skip, window.Length - totalConsumed);
            totalConsumed += seen;
            Position += _skip;
            _skip = 0;
        }
        return totalConsumed;
    }

    private void Append(ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty) return;
        if (_bufferedCount + bytes.Length > _buffer.Length)
            Array.Resize(ref _buffer, Math.Max(_bufferedCount + bytes.Length, 2 * _buffer.Length));
        bytes.CopyTo(_buffer.AsSpan(_bufferedCount));
        _bufferedCount += bytes.Length;
        if (_retryAt == 0) OnBufferChanged();
    }

    private void OnBufferChanged()
    {
        _retryAt = _bufferedCount == 0 ? 0 : 2 * _bufferedCount;
        if (_bufferedCount > maxItemBytes) Fail(Position, $"a value in the file is longer than {maxItemBytes} bytes");
    }
}
