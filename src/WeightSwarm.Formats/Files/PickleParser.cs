using System.Buffers.Binary;
using System.Numerics;

namespace WeightSwarm.Formats.Files;

/// <summary>
/// Lists a pickle's imports by reading its opcodes without executing them, as picklescan and Trail of Bits' fickling
/// do. Handles the consecutive pickles of torch.save's legacy format, which are followed by the tensor data. The pickle
/// begins at file offset <paramref name="start"/>. Omit the file size for one inside an archive.
/// </summary>
public sealed class PickleParser(string file, long fileBytes = long.MaxValue, long start = 0)
    : StreamingFileParser(file, MaxItemBytes, start)
{
    private const int MaxItemBytes = 1 << 20;
    private const int MaxTextBytes = 128;
    private const int TorchPickleCount = 5;
    // Picklers start a new frame after 64 KiB; one long value may make it larger.
    private const ulong MaxFirstFrameBytes = 1UL << 32;

    private readonly long _start = start;
    private readonly PickleStackSimulator _stack = new();
    private int _pickles;
    private long _opcodeOffset;
    private bool _isTorch;
    private bool _betweenPickles;
    private bool _hasFrame;
    private bool _hasMemo;
    private bool _hasValidPickle;

    // torch.serialization.MAGIC_NUMBER
    private static readonly BigInteger _torchMagic =
        BigInteger.Parse("1950a86a20f9469cfc6c", NumberStyles.HexNumber, CultureInfo.InvariantCulture);

    /// <summary>The first 64 imports that are not on the allow-list for tensor pickles, such as "os.system".</summary>
    public ImmutableArray<string> SuspiciousImports => _stack.SuspiciousImports;

    /// <summary>Whether the pickle imports anything.</summary>
    public bool HasImport => _stack.HasImport;

    /// <summary>
    /// Whether the data has a feature that picklers write and raw numbers rarely match by chance: a valid pickle, a
    /// first frame of plausible size, a memo that starts at 0, or an import.
    /// </summary>
    public bool IsLikelyPickle => _hasValidPickle || _isTorch || _hasFrame || _hasMemo || _stack.HasImport;

    /// <summary>Whether parsing stopped at raw array data embedded by joblib, leaving the rest unchecked.</summary>
    public bool EndsAtArray => _stack.IsAtArray;

    /// <summary>
    /// Why the pickle is dangerous to load, as a clause to follow "is a pickle, and"; otherwise null.
    /// </summary>
    public string? Danger => SuspiciousImports.Length > 0
        ? $"it imports {string.Join(", ", SuspiciousImports.Take(5))}"
            + (SuspiciousImports.Length > 5 ? " and more" : "")
        : _stack.AnalysisFailure;

    /// <inheritdoc/>
    protected override int Consume(ReadOnlySpan<byte> window, bool isLast)
    {
        var consumed = 0;
        while (!IsDone && consumed < window.Length)
        {
            _opcodeOffset = Position + consumed;
            var length = ReadOpcode(window[consumed..], out var skip);
            if (length == 0) break;
            consumed += length;
            if (skip == 0) continue;
            Skip(skip);
            break;
        }
        return consumed;
    }

    /// <inheritdoc/>
    protected override void OnEndOfFile()
    {
        if (_betweenPickles && !_isTorch) Complete();
        else Fail(Offset, "the pickle ends before its STOP opcode");
    }

    /// <summary>
    /// Parses one opcode. Returns the bytes consumed, or 0 if more are needed. A long argument is not consumed;
    /// <paramref name="skip"/> gets its length.
    /// </summary>
    private int ReadOpcode(ReadOnlySpan<byte> bytes, out long skip)
    {
        skip = 0;
        // After its magic number, torch loads four more pickles regardless of how they start.
        if (_betweenPickles && !_isTorch && bytes[0] != PickleOpcode.Proto)
        {
            Complete();
            return 0;
        }
        _betweenPickles = false;
        var opcode = bytes[0];
        var size = PickleOpcode.GetArgumentSize(opcode);
        switch (PickleOpcode.GetArgumentKind(opcode))
        {
            case PickleArgumentKind.None: return ReadPlainOpcode(opcode);
            case PickleArgumentKind.Fixed: return ReadFixedArgument(opcode, bytes[1..], size);
            case PickleArgumentKind.LengthPrefixed:
                return ReadLengthPrefixedArgument(opcode, bytes[1..], size, out skip);
            case PickleArgumentKind.Lines: return ReadLineArgument(opcode, bytes[1..], size);
            default:
                Fail(_opcodeOffset, $"0x{opcode:X2} is not a pickle opcode");
                return 0;
        }
    }

    private int ReadPlainOpcode(byte opcode)
    {
        _stack.Step(opcode);
        if (_stack.IsAtArray) Complete();
        if (opcode != PickleOpcode.Stop) return 1;
        _stack.Reset();
        _pickles++;
        _hasValidPickle |= !_stack.HasUnderflowed;
        _betweenPickles = true;
        if (_isTorch && _pickles == TorchPickleCount) FinishTorchFile();
        return 1;
    }

    private void FinishTorchFile()
    {
        var end = _opcodeOffset + 1 + _stack.StorageBytes;
        if (end > fileBytes)
            Fail(fileBytes, $"the file is truncated: its tensors extend to offset {end}");
        else Complete();
    }

    private int ReadFixedArgument(byte opcode, ReadOnlySpan<byte> rest, int size)
    {
        if (rest.Length < size) return 0;
        var index = size switch
        {
            1 => rest[0],
            2 => BinaryPrimitives.ReadUInt16LittleEndian(rest),
            4 => BinaryPrimitives.ReadUInt32LittleEndian(rest),
            _ => 0u,
        };
        switch (opcode)
        {
            case PickleOpcode.BinPut or PickleOpcode.LongBinPut:
                _hasMemo |= index == 0;
                _stack.Put(index);
                break;
            case PickleOpcode.BinGet or PickleOpcode.LongBinGet: _stack.Get(index); break;
            case PickleOpcode.BinInt: _stack.PushNumber((int)index); break;
            case PickleOpcode.BinInt1 or PickleOpcode.BinInt2: _stack.PushNumber(index); break;
            case PickleOpcode.Frame:
                _hasFrame |= _opcodeOffset == _start + 2
                    && BinaryPrimitives.ReadUInt64LittleEndian(rest) < MaxFirstFrameBytes;
                break;
            default: _stack.Step(opcode); break;
        }
        return 1 + size;
    }

    private int ReadLengthPrefixedArgument(byte opcode, ReadOnlySpan<byte> rest, int size, out long skip)
    {
        skip = 0;
        if (rest.Length < size) return 0;
        var count = size switch
        {
            1 => rest[0],
            4 => BinaryPrimitives.ReadUInt32LittleEndian(rest),
            _ => BinaryPrimitives.ReadUInt64LittleEndian(rest),
        };
        // Clamp to a length that no file reaches, so nothing after it is ever parsed.
        count = Math.Min(count, 1UL << 60);
        if (count > MaxTextBytes)
        {
            var headBytes = PickleOpcode.IsText(opcode) ? MaxTextBytes : 0;
            if (rest.Length < size + headBytes) return 0;
            skip = (long)count;
            OnText(opcode, null, rest.Slice(size, headBytes));
            return 1 + size;
        }
        if (rest.Length < size + (int)count) return 0;
        var bytes = rest.Slice(size, (int)count);
        if (opcode is PickleOpcode.Long1 or PickleOpcode.Long4) OnNumber(new BigInteger(bytes));
        else OnText(opcode, Encoding.UTF8.GetString(bytes), bytes);
        return 1 + size + (int)count;
    }

    private int ReadLineArgument(byte opcode, ReadOnlySpan<byte> rest, int lines)
    {
        var first = rest.IndexOf((byte)'\n');
        var second = first < 0 || lines == 1 ? -1 : rest[(first + 1)..].IndexOf((byte)'\n');
        if (first < 0 || (lines == 2 && second < 0)) return 0;
        var line = rest[..first];
        if (lines == 2)
        {
            _stack.OnGlobal(
                opcode, JsonChunkParser.Abbreviate(line), JsonChunkParser.Abbreviate(rest.Slice(first + 1, second)));
            return 3 + first + second;
        }
        if (opcode is PickleOpcode.Get or PickleOpcode.Put) OnMemoOpcode(opcode, line);
        else if (opcode is PickleOpcode.Int or PickleOpcode.Long
            && BigInteger.TryParse(Encoding.Latin1.GetString(line[..Math.Min(line.Length, MaxTextBytes)]).TrimEnd('L'),
                NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)) OnNumber(number);
        else OnText(opcode, DecodeLiteral(opcode, line), line);
        return 2 + first;
    }

    private void OnNumber(BigInteger number)
    {
        _isTorch |= _pickles == 0 && number == _torchMagic;
        if (number >= long.MinValue && number <= long.MaxValue) _stack.PushNumber((long)number);
        else _stack.PushOther();
    }

    /// <summary>
    /// Pushes an argument. If its <paramref name="text"/> was not decoded, its <paramref name="bytes"/> tell whether it
    /// may hide the name of an import: no escape or further text makes an unprintable byte part of one.
    /// </summary>
    private void OnText(byte opcode, string? text, ReadOnlySpan<byte> bytes)
    {
        var isTracked = text is not null || !bytes.ContainsAnyExceptInRange((byte)'!', (byte)'~');
        if (PickleOpcode.IsText(opcode) && isTracked) _stack.PushText(text);
        else _stack.PushOther();
    }

    private void OnMemoOpcode(byte opcode, ReadOnlySpan<byte> line)
    {
        if (!uint.TryParse(line, NumberStyles.None, CultureInfo.InvariantCulture, out var index))
            _stack.FailAnalysis("it has a GET or PUT opcode with a non-numeric index");
        if (opcode == PickleOpcode.Put) _stack.Put(index);
        else _stack.Get(index);
    }

    /// <summary>Decodes a protocol 0 string. Returns null if it has escapes, which module names never do.</summary>
    private static string? DecodeLiteral(byte opcode, ReadOnlySpan<byte> line)
    {
        if (line.Length > MaxTextBytes || line.Contains((byte)'\\')) return null;
        if (opcode == PickleOpcode.String) line = line.Length >= 2 ? line[1..^1] : [];
        return Encoding.UTF8.GetString(line);
    }
}
