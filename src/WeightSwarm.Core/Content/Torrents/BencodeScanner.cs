using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Content.Torrents;

/// <summary>Tokenises bencoded data in one pass, with an explicit stack so deep nesting cannot overflow.</summary>
internal ref struct BencodeScanner(ReadOnlySpan<byte> bytes, List<BencodeToken> tokens, BencodeLimits limits)
{
    private readonly ReadOnlySpan<byte> _bytes = bytes;
    private readonly OpenListOrDictionary[] _open = new OpenListOrDictionary[limits.MaxDepth];
    private int _depth = 0;
    private int _position = 0;
    private string? _error;

    /// <summary>Returns null if the input is exactly one canonical value, otherwise an error.</summary>
    public string? Scan()
    {
        do
        {
            if (_position >= _bytes.Length) return $"the data ends at offset {_position}, in the middle of a value";
            if (_depth > 0 && _bytes[_position] == 'e') CloseContainer();
            else if (_depth > 0 && _open[_depth - 1].ExpectsKey) ReadKey();
            else ReadValue();
        }
        while (_error is null && _depth > 0);
        if (_error is null && _position != _bytes.Length)
            Fail($"{Plural.Format(_bytes.Length - _position, "extra byte")} after the value");
        return _error;
    }

    private void ReadValue()
    {
        if (_depth > 0) _open[_depth - 1].ExpectsKey = _open[_depth - 1].IsDictionary;
        switch (_bytes[_position])
        {
            case (byte)'i': ReadInteger(); break;
            case (byte)'l': OpenContainer(BencodeKind.List); break;
            case (byte)'d': OpenContainer(BencodeKind.Dictionary); break;
            default: TryReadString(); break;
        }
    }

    private void ReadKey()
    {
        var previous = _open[_depth - 1];
        if (!TryReadString()) return;
        var key = tokens[^1];
        var frame = previous with { KeyStart = key.Start, KeyEnd = key.End, HasKey = true, ExpectsKey = false };
        _open[_depth - 1] = frame;
        if (!previous.HasKey) return;
        var order = _bytes[previous.KeyStart..previous.KeyEnd].SequenceCompareTo(_bytes[key.Start..key.End]);
        if (order == 0) Fail("a key appears twice in one dictionary");
        if (order > 0) Fail("the keys of a dictionary are not in ascending order");
    }

    private void OpenContainer(BencodeKind kind)
    {
        if (_depth == _open.Length) { Fail($"values are nested more than {_open.Length} levels deep"); return; }
        if (!Add(new BencodeToken(_position, 0, 0, kind))) return;
        var isDictionary = kind == BencodeKind.Dictionary;
        _open[_depth++] =
            new() { Index = tokens.Count - 1, IsDictionary = isDictionary, ExpectsKey = isDictionary };
        _position++;
    }

    private void CloseContainer()
    {
        var frame = _open[_depth - 1];
        if (frame.IsDictionary && !frame.ExpectsKey) { Fail("a key has no value"); return; }
        _depth--;
        _position++;
        tokens[frame.Index] = tokens[frame.Index] with { End = _position, Next = tokens.Count };
    }

    private void ReadInteger()
    {
        var start = _position++;
        var negative = _position < _bytes.Length && _bytes[_position] == '-';
        if (negative) _position++;
        if (!TryReadDigits((byte)'e', negative ? 1UL << 63 : long.MaxValue, out var size)) return;
        if (negative && size == 0) { Fail("an integer is written as -0"); return; }
        Add(new BencodeToken(start, _position, tokens.Count + 1, BencodeKind.Number));
    }

    private bool TryReadString()
    {
        if (!TryReadDigits((byte)':', int.MaxValue, out var length)) return false;
        if (length > (ulong)(_bytes.Length - _position))
            return Fail($"a string claims {length} bytes where {_bytes.Length - _position} remain");
        var start = _position;
        _position += (int)length;
        return Add(new BencodeToken(start, _position, tokens.Count + 1, BencodeKind.Text));
    }

    /// <summary>Reads a decimal number without leading zeros, and its terminator.</summary>
    private bool TryReadDigits(byte terminator, ulong max, out ulong value)
    {
        value = 0;
        var start = _position;
        for (; _position < _bytes.Length && _bytes[_position] is >= (byte)'0' and <= (byte)'9'; _position++)
        {
            var digit = (ulong)(_bytes[_position] - '0');
            if (value > (max - digit) / 10) return Fail("a number is too large");
            value = value * 10 + digit;
        }
        if (_position == start) return Fail("a digit or the start of a value is expected");
        if (_bytes[start] == '0' && _position > start + 1) return Fail("a number has a leading zero");
        if (_position == _bytes.Length || _bytes[_position] != terminator)
            return Fail($"'{(char)terminator}' is expected");
        _position++;
        return true;
    }

    private bool Add(BencodeToken token)
    {
        if (tokens.Count == limits.MaxValues) return Fail($"the data has more than {limits.MaxValues} values");
        tokens.Add(token);
        return true;
    }

    private bool Fail(string message)
    {
        _error ??= $"{message}, at offset {_position}";
        return false;
    }

    private struct OpenListOrDictionary
    {
        public int Index;
        public int KeyStart;
        public int KeyEnd;
        public bool IsDictionary;
        public bool ExpectsKey;
        public bool HasKey;
    }
}
