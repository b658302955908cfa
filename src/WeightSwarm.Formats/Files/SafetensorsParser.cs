using System.Buffers.Binary;
using System.Text.Json;
using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Formats.Files;

/// <summary>
/// Parses a safetensors header: u64 length, JSON, then data (https://huggingface.co/docs/safetensors). Validates it as
/// the reference implementation does: names are unique, dtype × shape = bytes, the tensors cover the data without gaps
/// or overlaps, and the file ends with the last one. Unknown dtypes skip the size check. Pass
/// <paramref name="quantisation"/> only if the file packs several model parameters into each tensor element.
/// </summary>
public sealed class SafetensorsParser(string file, long fileBytes, QuantisationConfig? quantisation = null)
    : JsonChunkParser(file)
{
    /// <summary>Maximum header size in bytes, as in the reference implementation.</summary>
    public const long MaxHeaderBytes = 100_000_000;

    private readonly QuantisationConfig _quantisation = quantisation ?? new QuantisationConfig();
    private readonly TensorTotalsBuilder _totals = new();
    private readonly TensorRangeValidator _layout = new();
    private SafetensorsTensorEntry _tensor = new();
    private TensorField _field;
    private long _jsonEnd;
    private bool _inMetadata;
    private bool _metadataSeen;
    private bool _complete;

    private enum TensorField { None, Dtype, Shape, Offsets, Other }

    /// <summary>The tensor, parameter and byte counts. Also set if the file is truncated after its header.</summary>
    public TensorTotals Totals { get; private set; } = TensorTotals.None;

    /// <inheritdoc/>
    protected override int Consume(ReadOnlySpan<byte> window, bool isLast)
    {
        if (_jsonEnd == 0) return ReadHeaderLength(window);
        var left = _jsonEnd - Position;
        var hasFullHeader = window.Length >= left;
        var consumed = ConsumeJson(hasFullHeader ? window[..(int)left] : window, hasFullHeader);
        if (hasFullHeader && _complete) Finish();
        else if (hasFullHeader && !IsDone) Fail(_jsonEnd, "the header is not a complete JSON object");
        return consumed;
    }

    /// <inheritdoc/>
    protected override void OnEndOfFile() => Fail(Offset, _jsonEnd == 0
        ? $"the file ends after {Offset} bytes; a safetensors file starts with an 8-byte header length"
        : $"the file ends within its header, which should extend to offset {_jsonEnd}");

    private int ReadHeaderLength(ReadOnlySpan<byte> window)
    {
        if (window.Length < 9) return 0;
        var length = BinaryPrimitives.ReadUInt64LittleEndian(window);
        if (length is < 2 or > MaxHeaderBytes)
            Fail(0, $"the header claims {length} bytes; it must be 2 to {MaxHeaderBytes} bytes long");
        else if (length > (ulong)(fileBytes - 8))
            Fail(0, $"the header claims {length} bytes, but only {fileBytes - 8} remain in the file");
        else if (window[8] != '{')
            Fail(8, "the header does not start with '{'");
        _jsonEnd = 8 + (long)length;
        return 8;
    }

    private protected override void OnToken(ref Utf8JsonReader reader, long at)
    {
        switch (reader.CurrentDepth)
        {
            case 0: _complete = reader.TokenType == JsonTokenType.EndObject; break;
            case 1: OnEntry(ref reader, at); break;
            case 2 when _inMetadata: OnMetadata(ref reader, at); break;
            case 2: OnField(ref reader, at); break;
            default: OnArrayElement(ref reader, at); break;
        }
    }

    private void OnEntry(ref Utf8JsonReader reader, long at)
    {
        if (reader.TokenType == JsonTokenType.PropertyName) OnEntryName(ref reader, at);
        else if (reader.TokenType == JsonTokenType.StartObject) _field = TensorField.None;
        else if (reader.TokenType == JsonTokenType.EndObject) EndTensor();
        else if (!_inMetadata || reader.TokenType != JsonTokenType.Null)
            Fail(at, $"the value of '{_tensor.Name}' is not an object");
    }

    private void OnEntryName(ref Utf8JsonReader reader, long at)
    {
        var name = ReadText(ref reader, at);
        _inMetadata = name.SequenceEqual("__metadata__"u8);
        _tensor = new SafetensorsTensorEntry
        {
            NameOffset = at,
            Name = Abbreviate(name),
            FullName = Encoding.UTF8.GetString(name),
            Hash = HeaderFieldNameHasher.Compute(name),
        };
        if (_inMetadata && _metadataSeen) Fail(at, "'__metadata__' appears twice");
        _metadataSeen |= _inMetadata;
    }

    private void OnMetadata(ref Utf8JsonReader reader, long at)
    {
        if (reader.TokenType is JsonTokenType.PropertyName or JsonTokenType.String) return;
        Fail(at, "a value of '__metadata__' is not a string");
    }

    private void OnField(ref Utf8JsonReader reader, long at)
    {
        var token = reader.TokenType;
        if (token == JsonTokenType.PropertyName) OnFieldName(ref reader, at);
        else if (_field == TensorField.Dtype) OnDtype(ref reader, at);
        else if (_field is TensorField.Shape or TensorField.Offsets
            && token is not (JsonTokenType.StartArray or JsonTokenType.EndArray))
            Fail(at,
                $"'{(_field == TensorField.Shape ? "shape" : "data_offsets")}' of '{_tensor.Name}' is not an array");
    }

    private void OnFieldName(ref Utf8JsonReader reader, long at)
    {
        _field = reader.ValueTextEquals("dtype"u8) ? TensorField.Dtype
            : reader.ValueTextEquals("shape"u8) ? TensorField.Shape
            : reader.ValueTextEquals("data_offsets"u8) ? TensorField.Offsets : TensorField.Other;
        if (_field == TensorField.Other) return;
        if ((_tensor.SeenFields & (1 << (int)_field)) != 0) Fail(at, $"'{_tensor.Name}' has a duplicate field");
        _tensor.SeenFields |= 1 << (int)_field;
    }

    private void OnDtype(ref Utf8JsonReader reader, long at)
    {
        if (reader.TokenType == JsonTokenType.String && SafetensorsDtype.IsValidName(reader.ValueSpan))
            _tensor.Dtype = Encoding.ASCII.GetString(reader.ValueSpan);
        else
            Fail(at, $"the dtype of '{_tensor.Name}' is not a valid dtype name");
    }

    private void OnArrayElement(ref Utf8JsonReader reader, long at)
    {
        if (_field is not (TensorField.Shape or TensorField.Offsets)) return;
        if (reader.TokenType != JsonTokenType.Number || !reader.TryGetUInt64(out var number) || number > long.MaxValue)
            Fail(at, $"a value in '{_tensor.Name}' is not an integer from 0 to 2^63-1");
        else if (_field == TensorField.Offsets && !_tensor.TryAddOffset((long)number))
            Fail(at, $"'{_tensor.Name}' has more than two offsets");
        else if (_field == TensorField.Shape && !_tensor.TryAddDimension((long)number))
            Fail(at, $"the shape of '{_tensor.Name}' has more than 2^63-1 elements");
    }

    private void EndTensor()
    {
        if (_inMetadata) return;
        if (_tensor.Validate() is { } error)
        {
            Fail(_tensor.NameOffset, error);
            return;
        }
        _layout.Add(_tensor);
        _totals.Add(
            _tensor.Dtype, _quantisation.CountParameters(_tensor.FullName, _tensor.Dtype, _tensor.Elements),
            _tensor.End - _tensor.Start);
    }

    private void Finish()
    {
        if (_layout.Validate(out var at) is { } error)
        {
            Fail(at, error);
            return;
        }
        var end = (UInt128)_jsonEnd + (ulong)_layout.End;
        if (end > (ulong)fileBytes)
            Fail(fileBytes, $"the file is truncated: its tensors extend to offset {end}");
        else if (end < (ulong)fileBytes)
            Fail((long)end, $"{(ulong)fileBytes - end} bytes follow the last tensor");
        Totals = _totals.ToTotals();
        Complete();
    }
}
