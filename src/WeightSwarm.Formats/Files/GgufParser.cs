using System.Buffers.Binary;
using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Formats.Files;

/// <summary>
/// Parses the counts, key-value pairs and tensors of a GGUF header, versions 1 to 3, in either byte order
/// (ggml/docs/gguf.md). Strings may be as long as ggml allows, because real files contain strings of 17 MB.
/// </summary>
public sealed class GgufParser(string file, long fileBytes) : StreamingFileParser(file, MaxItemBytes)
{
    /// <summary>Maximum number of keys.</summary>
    public const int MaxKeys = 100_000;
    /// <summary>Maximum number of tensors.</summary>
    public const int MaxTensors = 1_000_000;
    /// <summary>Maximum number of elements in an array.</summary>
    public const int MaxElements = 1 << 24;
    /// <summary>Maximum length of a string value, in bytes.</summary>
    public const int MaxStringBytes = 1 << 30;
    /// <summary>Maximum length of a key, in bytes.</summary>
    public const int MaxKeyBytes = 65_535;
    /// <summary>Maximum length of a tensor name. The format specifies 64 bytes, but some writers exceed it.</summary>
    public const int MaxNameBytes = 1024;

    private const int MaxItemBytes = 1 << 18;
    private const uint NewestVersion = 3;

    private bool _bigEndian;
    private ulong _tensorCount;
    private GgufMetadataParser? _metadata;
    private GgufTensorListParser? _tensors;

    /// <summary>The tensor, parameter and byte counts. Also set if the file is truncated after its header.</summary>
    public TensorTotals Totals { get; private set; } = TensorTotals.None;
    /// <summary>The value of general.architecture, or empty. See <see cref="ModelWeightMetadata"/>.</summary>
    public string Architecture => _metadata?.Architecture ?? "";
    /// <summary>Whether the file is an adapter for another model rather than a standalone model.</summary>
    public bool IsAdapter => _metadata?.Type == "adapter";
    /// <summary>The declared, unvalidated URLs of the base models.</summary>
    public IReadOnlyList<string> Bases => _metadata?.Bases ?? [];
    /// <summary>The declared licence, or empty.</summary>
    public string Licence => _metadata?.Licence ?? "";
    /// <summary>Number of files the model is split into; 0 if not declared.</summary>
    public int Splits => _metadata?.Splits ?? 0;
    /// <summary>The format's version.</summary>
    public uint Version { get; private set; }
    /// <summary>False for a version newer than this program supports, in which case nothing else is parsed.</summary>
    public bool IsSupportedVersion => Version <= NewestVersion;

    private bool IsWide => Version >= 2;

    /// <inheritdoc/>
    protected override int Consume(ReadOnlySpan<byte> window, bool isLast)
    {
        var cursor = new ByteCursor(window, _bigEndian);
        var consumed = _metadata is null ? ReadPreamble(window)
            : _tensors is null ? ReadKeys(_metadata, ref cursor) : ReadTensor(_tensors, ref cursor);
        if (IsDone || _metadata is not { IsDone: true }) return consumed;
        var skipped = _tensors is null ? _metadata.BytesToSkip : 0;
        _tensors ??= new GgufTensorListParser(_tensorCount, IsWide, _metadata.Alignment, fileBytes);
        if (_tensors.Remaining == 0) Finish(_tensors, Position + consumed + skipped);
        return consumed;
    }

    /// <inheritdoc/>
    protected override void OnEndOfFile() =>
        Fail(fileBytes,
            $"the file is truncated: it ends within its header, with {DescribeRemainder()} still to be read");

    private string DescribeRemainder() => _metadata is null ? "its counts"
        : _tensors is null ? $"{_metadata.Remaining} keys and {_tensorCount} tensors" : $"{_tensors.Remaining} tensors";

    private int ReadPreamble(ReadOnlySpan<byte> window)
    {
        if (window.Length < 8) return 0;
        if (!window.StartsWith("GGUF"u8)) Fail(0, "the file does not start with 'GGUF'");
        var version = BinaryPrimitives.ReadUInt32LittleEndian(window[4..]);
        _bigEndian = (version & 0xFFFF) == 0;
        Version = _bigEndian ? BinaryPrimitives.ReverseEndianness(version) : version;
        if (Version is 0 or > 0xFFFF) Fail(4, $"the version {Version} is invalid");
        if (!IsSupportedVersion) Complete();
        var cursor = new ByteCursor(window[8..], _bigEndian);
        if (IsDone || !cursor.TryReadSize(IsWide, out var tensors) || !cursor.TryReadSize(IsWide, out var keys))
            return 0;
        if (tensors > MaxTensors) Fail(8, $"the header claims {tensors} tensors; {MaxTensors} is the limit");
        if (keys > MaxKeys) Fail(8, $"the header claims {keys} keys; {MaxKeys} is the limit");
        (_tensorCount, _metadata) = (tensors, new GgufMetadataParser(keys, IsWide));
        return 8 + cursor.Position;
    }

    private int ReadKeys(GgufMetadataParser keys, ref ByteCursor cursor)
    {
        var consumed = keys.Consume(ref cursor, fileBytes - Position);
        if (keys.Error is { } error) Fail(Position, error);
        Skip(keys.BytesToSkip);
        return consumed;
    }

    private int ReadTensor(GgufTensorListParser tensors, ref ByteCursor cursor)
    {
        var consumed = tensors.Consume(ref cursor);
        if (tensors.Error is { } error) Fail(tensors.IsTruncated ? fileBytes : Position, error);
        return consumed;
    }

    private void Finish(GgufTensorListParser tensors, long headerEnd)
    {
        if (tensors.ValidateFileEnd(headerEnd) is { } error) Fail(fileBytes, error);
        Totals = tensors.Totals;
        Complete();
    }
}
