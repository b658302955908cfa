using System.Buffers.Binary;

namespace WeightSwarm.Core.Content.Formats;

/// <summary>
/// The header of a GGUF file, versions 1 to 3, both byte orders (ggml/docs/gguf.md): counts, keys and values, and the
/// tensors. A string may be as long as ggml allows; one tokenizer in a single string has 17 MB.
/// </summary>
public sealed class GgufParser(string file, long fileBytes) : ChunkParser(file, LongestItem)
{
    /// <summary>The most keys.</summary>
    public const int MaxKeys = 100_000;
    /// <summary>The most tensors.</summary>
    public const int MaxTensors = 1_000_000;
    /// <summary>The most elements of an array.</summary>
    public const int MaxElements = 1 << 24;
    /// <summary>The longest string value, bytes.</summary>
    public const int LongestString = 1 << 30;
    /// <summary>The longest key, bytes.</summary>
    public const int LongestKey = 65_535;
    /// <summary>The longest name of a tensor, bytes. The format says 64; some programs write more.</summary>
    public const int LongestName = 1024;

    private const int LongestItem = 1 << 18;
    private const uint NewestVersion = 3;

    private bool _bigEndian;
    private ulong _tensorCount;
    private GgufKeys? _keys;
    private GgufTensors? _tensors;

    /// <summary>What the tensors add up to; also where the file is truncated behind its header.</summary>
    public TensorTotals Totals { get; private set; } = TensorTotals.None;
    /// <summary>general.architecture; empty for none. See <see cref="Facts"/>.</summary>
    public string Architecture => _keys?.Architecture ?? "";
    /// <summary>It changes another model, and is none alone.</summary>
    public bool IsAdapter => _keys?.Type == "adapter";
    /// <summary>Where the models lie that it was made from or changes, as it says; not checked.</summary>
    public IReadOnlyList<string> Bases => _keys?.Bases ?? [];
    /// <summary>As the file names it; empty for none.</summary>
    public string Licence => _keys?.Licence ?? "";
    /// <summary>How many files hold the model; 0 where it does not say.</summary>
    public int Splits => _keys?.Splits ?? 0;
    /// <summary>The format's version.</summary>
    public uint Version { get; private set; }
    /// <summary>False for a version that is newer than this program: nothing else is known then.</summary>
    public bool IsUnderstood => Version <= NewestVersion;

    private bool IsWide => Version >= 2;

    /// <inheritdoc/>
    protected override int Consume(ReadOnlySpan<byte> window, bool isLast)
    {
        var cursor = new ByteCursor(window, _bigEndian);
        var taken = _keys is null ? Start(window)
            : _tensors is null ? Keys(_keys, ref cursor) : Tensors(_tensors, ref cursor);
        if (IsDone || _keys is not { IsDone: true }) return taken;
        var skipped = _tensors is null ? _keys.Skipped : 0;
        _tensors ??= new GgufTensors(_tensorCount, IsWide, _keys.Alignment, fileBytes);
        if (_tensors.Left == 0) Finish(_tensors, Position + taken + skipped);
        return taken;
    }

    /// <inheritdoc/>
    protected override void Ended() =>
        Fail(fileBytes, $"the file is truncated: it ends within its header, {Missing()} before the header's end");

    private string Missing() => _keys is null ? "its counts"
        : _tensors is null ? $"{_keys.Left} keys and {_tensorCount} tensors" : $"{_tensors.Left} tensors";

    private int Start(ReadOnlySpan<byte> window)
    {
        if (window.Length < 8) return 0;
        if (!window.StartsWith("GGUF"u8)) Fail(0, "the file does not start with 'GGUF'");
        var version = BinaryPrimitives.ReadUInt32LittleEndian(window[4..]);
        _bigEndian = (version & 0xFFFF) == 0;
        Version = _bigEndian ? BinaryPrimitives.ReverseEndianness(version) : version;
        if (Version is 0 or > 0xFFFF) Fail(4, $"the version {Version} is none");
        if (!IsUnderstood) Done();
        var cursor = new ByteCursor(window[8..], _bigEndian);
        if (IsDone || !cursor.Size(IsWide, out var tensors) || !cursor.Size(IsWide, out var keys)) return 0;
        if (tensors > MaxTensors) Fail(8, $"it claims {tensors} tensors; {MaxTensors} is the limit");
        if (keys > MaxKeys) Fail(8, $"it claims {keys} keys; {MaxKeys} is the limit");
        (_tensorCount, _keys) = (tensors, new GgufKeys(keys, IsWide));
        return 8 + cursor.At;
    }

    private int Keys(GgufKeys keys, ref ByteCursor cursor)
    {
        var taken = keys.Take(ref cursor, fileBytes - Position);
        if (keys.Fault is { } fault) Fail(Position, fault);
        Skip(keys.Skipped);
        return taken;
    }

    private int Tensors(GgufTensors tensors, ref ByteCursor cursor)
    {
        var taken = tensors.Take(ref cursor);
        if (tensors.Fault is { } fault) Fail(tensors.IsTruncated ? fileBytes : Position, fault);
        return taken;
    }

    private void Finish(GgufTensors tensors, long headerEnd)
    {
        if (tensors.FaultOfEnd(headerEnd) is { } fault) Fail(fileBytes, fault);
        Totals = tensors.Totals;
        Done();
    }
}
