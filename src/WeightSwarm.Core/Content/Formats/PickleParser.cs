using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Globalization;
using System.Numerics;
using System.Text;

namespace WeightSwarm.Core.Content.Formats;

/// <summary>
/// Reads a pickle's opcodes without obeying them, and lists what it would import (Trail of Bits' fickling and
/// picklescan work the same way). Follows pickles that stand one after another, as torch.save's old format has them,
/// where the bytes of all tensors follow the last one.
/// </summary>
/// <param name="file">Relative path, for faults.</param>
/// <param name="fileBytes">The file's size; not given for a pickle in an archive.</param>
/// <param name="start">Where the pickle starts in the file.</param>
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

    /// <summary>"os.system": what it names and tensors do not need; the first 64 of them.</summary>
    public ImmutableArray<string> Suspicious => _machine.Suspicious;

    /// <summary>It names something to import.</summary>
    public bool HasName => _machine.HasName;

    /// <summary>
    /// There is something in it that every pickler writes and that raw numbers hardly ever have by chance: a whole
    /// pickle, a first frame of a sensible size, a memo that starts with 0, or a name.
    /// </summary>
    public bool IsMeant => _pickles > 0 || _isTorch || _hasFrame || _hasMemo || _machine.HasName;

    /// <summary>
    /// Where joblib put the first array within the pickle, nothing more was read: what follows it is not known.
    /// </summary>
    public bool EndsAtArray => _machine.IsAtArray;

    /// <summary>Why nobody should load it, or null while nothing speaks against it but that it is a pickle.</summary>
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

    /// <summary>Takes one opcode and answers its length, argument included but for what is to be skipped.</summary>
    private int Opcode(ReadOnlySpan<byte> bytes, out long skip)
    {
        skip = 0;
        // After its magic number torch loads four more, whatever they start with.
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
                Fail(_opcodeAt, $"a pickle has no opcode 0x{opcode:X2}");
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
            Fail(fileBytes, $"the file is truncated: it ends here, and its tensors reach to {end}");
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
        // A length that no file has: what would follow it never comes.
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
            _machine.Lose("its memo has an index that is no number");
        if (opcode == PickleOpcode.Put) _machine.Put(index);
        else _machine.Get(index);
    }

    /// <summary>A text of protocol 0; null for one with escapes, which names of modules do not have.</summary>
    private static string? Literal(byte opcode, ReadOnlySpan<byte> line)
    {
        if (line.Length > LongestText || line.Contains((byte)'\\')) return null;
        if (opcode == PickleOpcode.String) line = line.Length >= 2 ? line[1..^1] : [];
        return Encoding.UTF8.GetString(line);
    }
}
