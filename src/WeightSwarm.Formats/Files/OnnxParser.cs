using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Formats.Files;

/// <summary>
/// Scans an ONNX file (onnx/onnx.proto), a single protobuf message, for references to external tensor files. Tensor
/// data is skipped. A file that ends within a field is reported as truncated.
/// </summary>
public sealed class OnnxParser(string file, long fileBytes) : StreamingFileParser(file, MaxItemBytes)
{
    /// <summary>Maximum length of <see cref="RequiredFiles"/>; further files are ignored.</summary>
    public const int MaxFiles = 10_000;

    private const int MaxItemBytes = 1 << 16;
    private const int MaxTextBytes = 4096;
    private const int MaxDepth = 64;

    private readonly Stack<(OnnxFieldKind Kind, long End)> _open = new([(OnnxFieldKind.Model, fileBytes)]);
    private readonly SortedDictionary<string, long> _files = new(StringComparer.Ordinal);
    private string _key = "", _location = "";
    private long _offset, _length;

    /// <summary>The protobuf messages and fields that can enclose a reference to an external tensor file.</summary>
    private enum OnnxFieldKind { None, Model, Graph, Node, Attribute, Function, Sparse, Tensor, Entry, Key, Value }

    /// <summary>External tensor files, relative to this file's folder, with their minimum sizes.</summary>
    public ImmutableArray<ExternalFileReference> RequiredFiles =>
        [.. _files.Select(f => new ExternalFileReference(f.Key, f.Value))];

    /// <inheritdoc/>
    protected override int Consume(ReadOnlySpan<byte> window, bool isLast)
    {
        while (_open.Count > 1 && Position >= _open.Peek().End) CloseMessage();
        if (Position >= fileBytes)
        {
            Complete();
            return 0;
        }
        var at = 0;
        if (!TryReadVarint(window, ref at, out var tag)) return 0;
        switch (tag & 7)
        {
            case 0: return TryReadVarint(window, ref at, out _) ? at : 0;
            case 1 or 5:
                SkipField((tag & 7) == 1 ? 8 : 4, at);
                return at;
            case 2:
                return TryReadVarint(window, ref at, out var length)
                    ? ReadLengthDelimited(window, (int)(tag >> 3), length, at) : 0;
            default:
                Fail(Position, "it is not valid ONNX: a field has an unknown protobuf wire type");
                return 0;
        }
    }

    /// <inheritdoc/>
    protected override void OnEndOfFile()
    {
        while (_open.Count > 1) CloseMessage();
        if (Position >= fileBytes) Complete();
        else Fail(fileBytes, "the file ends within an ONNX field");
    }

    private int ReadLengthDelimited(ReadOnlySpan<byte> window, int field, ulong length, int at)
    {
        var end = Position + at + (long)Math.Min(length, 1UL << 60);
        if (end > _open.Peek().End)
        {
            Fail(end > fileBytes ? fileBytes : Position, end > fileBytes
                ? $"the file is truncated: one of its fields extends to offset {end}"
                : "it is not valid ONNX: a field extends beyond its enclosing message");
            return 0;
        }
        var kind = GetChildKind(_open.Peek().Kind, field);
        if (kind is OnnxFieldKind.Key or OnnxFieldKind.Value && length <= MaxTextBytes)
        {
            if (window.Length - at < (int)length) return 0;
            OnEntryText(kind, Encoding.UTF8.GetString(window.Slice(at, (int)length)));
            return at + (int)length;
        }
        if (kind is OnnxFieldKind.None or OnnxFieldKind.Key or OnnxFieldKind.Value || _open.Count == MaxDepth)
            SkipField((long)length, at);
        else _open.Push((kind, end));
        return at;
    }

    private void SkipField(long bytes, int at)
    {
        if (Position + at + bytes > fileBytes) Fail(fileBytes, "the file ends within an ONNX field");
        else Skip(bytes);
    }

    private void OnEntryText(OnnxFieldKind kind, string text)
    {
        if (kind == OnnxFieldKind.Key) _key = text;
        else if (_key == "location") _location = text;
        else if (long.TryParse(text, out var number) && number >= 0)
        {
            if (_key == "offset") _offset = number;
            else if (_key == "length") _length = number;
        }
    }

    private void CloseMessage()
    {
        if (_open.Pop().Kind != OnnxFieldKind.Tensor) return;
        if (_location.StartsWith("./", StringComparison.Ordinal)) _location = _location[2..];
        if (_location.Length > 0 && ModelPath.Validate(_location) is null
            && (_files.Count < MaxFiles || _files.ContainsKey(_location)))
            _files[_location] = Math.Max(
                _files.GetValueOrDefault(_location), (long)UInt128.Min((UInt128)_offset + (ulong)_length, 1UL << 60));
        (_location, _offset, _length) = ("", 0, 0);
    }

    private static OnnxFieldKind GetChildKind(OnnxFieldKind kind, int field) => (kind, field) switch
    {
        (OnnxFieldKind.Model, 7) or (OnnxFieldKind.Attribute, 6 or 11) => OnnxFieldKind.Graph,
        (OnnxFieldKind.Model, 25) => OnnxFieldKind.Function,
        (OnnxFieldKind.Graph, 1) or (OnnxFieldKind.Function, 7) => OnnxFieldKind.Node,
        (OnnxFieldKind.Node, 5) => OnnxFieldKind.Attribute,
        (OnnxFieldKind.Graph, 5) or (OnnxFieldKind.Attribute, 5 or 10) or (OnnxFieldKind.Sparse, 1 or 2) =>
            OnnxFieldKind.Tensor,
        (OnnxFieldKind.Graph, 15) or (OnnxFieldKind.Attribute, 22 or 23) => OnnxFieldKind.Sparse,
        (OnnxFieldKind.Tensor, 13) => OnnxFieldKind.Entry,
        (OnnxFieldKind.Entry, 1) => OnnxFieldKind.Key,
        (OnnxFieldKind.Entry, 2) => OnnxFieldKind.Value,
        _ => OnnxFieldKind.None,
    };

    /// <summary>Reads a protobuf varint. Returns false if it is incomplete or invalid.</summary>
    private bool TryReadVarint(ReadOnlySpan<byte> window, ref int at, out ulong number)
    {
        number = 0;
        for (var shift = 0; shift < 64; shift += 7)
        {
            if (at == window.Length) return false;
            var octet = window[at++];
            number |= (ulong)(octet & 0x7F) << shift;
            if (octet < 0x80) return true;
        }
        Fail(Position, "it is not valid ONNX: a protobuf varint is longer than ten bytes");
        return false;
    }
}
