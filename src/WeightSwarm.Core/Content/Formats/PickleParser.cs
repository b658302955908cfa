using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Globalization;
using System.Numerics;
using System.Text;

namespace WeightSwarm.Core.Content.Formats;

/// <summary>
/// Lists a pickle's imports by reading its opcodes without executing them, as picklescan and Trail of Bits' fickling
/// do. Handles the consecutive pickles of torch.save's legacy format, which are followed by the tensor data.
/// </summary>
/// <param name="file">Relative path, for error messages.</param>
/// <param name="fileBytes">The file's size; omit for a pickle inside an archive.</param>
/// <param name="start">File offset at which the pickle starts.</param>
public sealed class PickleParser(string file, long fileBytes = long.MaxValue, long start = 0)
    : ChunkParser(file, LongestItem, start)
{
    private const int LongestItem = 1 << 20;
    private const int LongestText = 128;
    private const int PicklesOfTorch = 5;
    // Picklers start a new frame after 64 KiB; one long value may make it larger.
    private const ulong LargestFirstFrame = 1UL << 32;

    private readonly long _start = start;
    private readonly PickleMachine _machine = new();
    private int _pickles;
    private long _opcodeAt;
    private bool _isTorch;
    private bool _betweenPickles;
    private bool _hasFrame;
    private bool _hasMemo;

    // torch.serialization.MAGIC_NUMBER
    private static readonly BigInteger _torchMagic =
        BigInteger.Parse("1950a86a20f9469cfc6c", NumberStyles.HexNumber, CultureInfo.InvariantCulture);

    /// <summary>The first 64 imports that tensors do not need, such as "os.system".</summary>
    public ImmutableArray<string> Suspicious => _machine.Suspicious;

    /// <summary>Whether the pickle imports anything.</summary>
    public bool HasName => _machine.HasName;

    /// <summary>
    /// Whether the data has a feature that picklers write and raw numbers rarely match by chance: a complete pickle, a
    /// first frame of plausible size, a memo that starts at 0, or an import.
    /// </summary>
    public bool IsMeant => _pickles > 0 || _isTorch || _hasFrame || _hasMemo || _machine.HasName;

    /// <summary>Whether parsing stopped at joblib's first inline array, leaving the rest unchecked.</summary>
    public bool EndsAtArray => _machine.IsAtArray;

    /// <summary>The reason the pickle is dangerous to load, or null if none was found.</summary>
    public string? Danger => Suspicious.Length > 0
        ? $"it imports {string.Join(", ", Suspicious.Take(5))}{(Suspicious.Length > 5 ? " and more" : "")}"
        : _machine.Lost;

    /// <inheritdoc/>
    protected override int Consume(ReadOnlySpan<byte> window, bool isLast)
    {
        var taken = 0;
        while (!IsDone && taken < window.Length)
        {
            _opcodeAt = Position + taken;
            var length = Opcode(window[taken..], out var skip);
            if (length == 0) break;
            taken += length;
            if (skip == 0) continue;
            Skip(skip);
            break;
        }
        return taken;
    }

    /// <inheritdoc/>
    protected override void Ended()
    {
        if (_betweenPickles && !_isTorch) Done();
        else Fail(Offset, "the pickle ends before its STOP");
    }

    /// <summary>Parses one opcode and returns its length, including the argument except for bytes to skip.</summary>
    private int Opcode(ReadOnlySpan<byte> bytes, out long skip)
    {
        skip = 0;
        // After its magic number, torch loads four more pickles regardless of how they start.
        if (_betweenPickles && !_isTorch && bytes[0] != PickleOpcode.Proto)
        {
            Done();
            return 0;
        }
        _betweenPickles = false;
        var opcode = bytes[0];
        var size = PickleOpcode.Size(opcode);
        switch (PickleOpcode.Argument(opcode))
        {
            case PickleArgument.None: return Plain(opcode);
            case PickleArgument.Fixed: return Fixed(opcode, bytes[1..], size);
            case PickleArgument.Counted: return Counted(opcode, bytes[1..], size, out skip);
            case PickleArgument.Lines: return Lines(opcode, bytes[1..], size);
            default:
                Fail(_opcodeAt, $"0x{opcode:X2} is not a pickle opcode");
                return 0;
        }
    }

    private int Plain(byte opcode)
    {
        _machine.Step(opcode);
        if (_machine.IsAtArray) Done();
        if (opcode != PickleOpcode.Stop) return 1;
        _machine.Reset();
        _pickles++;
        _betweenPickles = true;
        if (_isTorch && _pickles == PicklesOfTorch) EndTorch();
        return 1;
    }

    private void EndTorch()
    {
        var end = _opcodeAt + 1 + _machine.StorageBytes;
        if (end > fileBytes)
            Fail(fileBytes, $"the file is truncated: it ends here, but its tensors extend to {end}");
        else Done();
    }

    private int Fixed(byte opcode, ReadOnlySpan<byte> rest, int size)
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
                _machine.Put(index);
                break;
            case PickleOpcode.BinGet or PickleOpcode.LongBinGet: _machine.Get(index); break;
            case PickleOpcode.BinInt: _machine.PushNumber((int)index); break;
            case PickleOpcode.BinInt1 or PickleOpcode.BinInt2: _machine.PushNumber(index); break;
            case PickleOpcode.Frame:
                _hasFrame |= _opcodeAt == _start + 2
                    && BinaryPrimitives.ReadUInt64LittleEndian(rest) < LargestFirstFrame;
                break;
            default: _machine.Step(opcode); break;
        }
        return 1 + size;
    }

    private int Counted(byte opcode, ReadOnlySpan<byte> rest, int size, out long skip)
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
        if (count > LongestText)
        {
            skip = (long)count;
            Text(opcode, null);
            return 1 + size;
        }
        if (rest.Length < size + (int)count) return 0;
        var bytes = rest.Slice(size, (int)count);
        if (opcode is PickleOpcode.Long1 or PickleOpcode.Long4) Number(new BigInteger(bytes));
        else Text(opcode, Encoding.UTF8.GetString(bytes));
        return 1 + size + (int)count;
    }

    private int Lines(byte opcode, ReadOnlySpan<byte> rest, int lines)
    {
        var first = rest.IndexOf((byte)'\n');
        var second = first < 0 || lines == 1 ? -1 : rest[(first + 1)..].IndexOf((byte)'\n');
        if (first < 0 || lines == 2 && second < 0) return 0;
        var line = rest[..first];
        if (lines == 2)
        {
            _machine.Named(opcode, JsonChunkParser.Brief(line), JsonChunkParser.Brief(rest.Slice(first + 1, second)));
            return 3 + first + second;
        }
        if (opcode is PickleOpcode.Get or PickleOpcode.Put) Memo(opcode, line);
        else if (opcode is PickleOpcode.Int or PickleOpcode.Long
            && BigInteger.TryParse(Encoding.Latin1.GetString(line[..Math.Min(line.Length, LongestText)]).TrimEnd('L'),
                NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)) Number(number);
        else Text(opcode, Literal(opcode, line));
        return 2 + first;
    }

    private void Number(BigInteger number)
    {
        _isTorch |= _pickles == 0 && number == _torchMagic;
        if (number >= long.MinValue && number <= long.MaxValue) _machine.PushNumber((long)number);
        else _machine.PushOther();
    }

    private void Text(byte opcode, string? text)
    {
        if (PickleOpcode.IsText(opcode)) _machine.PushText(text);
        else _machine.PushOther();
    }

    private void Memo(byte opcode, ReadOnlySpan<byte> line)
    {
        if (!uint.TryParse(line, NumberStyles.None, CultureInfo.InvariantCulture, out var index))
            _machine.Lose("its memo has a non-numeric index");
        if (opcode == PickleOpcode.Put) _machine.Put(index);
        else _machine.Get(index);
    }

    /// <summary>Decodes a protocol 0 string. Returns null if it has escapes, which module names never do.</summary>
    private static string? Literal(byte opcode, ReadOnlySpan<byte> line)
    {
        if (line.Length > LongestText || line.Contains((byte)'\\')) return null;
        if (opcode == PickleOpcode.String) line = line.Length >= 2 ? line[1..^1] : [];
        return Encoding.UTF8.GetString(line);
    }
}
