using System.Globalization;
using System.Text;

namespace WeightSwarm.Tests.Torrent;

/// <summary>A minimal bencode (BEP 3) reader for tests: trusted input, no limits.</summary>
internal sealed class TestBencode
{
    private readonly byte[] _bytes;
    private int _at;

    private TestBencode(byte[] bytes) => _bytes = bytes;

    /// <summary>Parses the root dictionary, and also returns the raw bytes of each of its values.</summary>
    public static (Dictionary<string, object> Root, Dictionary<string, ReadOnlyMemory<byte>> Raw) Read(byte[] bytes)
    {
        if (bytes.Length == 0 || bytes[0] != 'd')
            throw new FormatException("A dictionary is expected.");
        var reader = new TestBencode(bytes) { _at = 1 };
        var root = new Dictionary<string, object>();
        var raw = new Dictionary<string, ReadOnlyMemory<byte>>();
        while (bytes[reader._at] != 'e')
        {
            var name = Encoding.UTF8.GetString((byte[])reader.ReadValue());
            var start = reader._at;
            root[name] = reader.ReadValue();
            raw[name] = bytes.AsMemory(start, reader._at - start);
        }
        return (root, raw);
    }

    private object ReadValue() => (char)_bytes[_at] switch
    {
        'i' => ReadNumber('e', 1),
        'l' => ReadList(),
        'd' => ReadDictionary(),
        _ => ReadString(),
    };

    private long ReadNumber(char end, int skip)
    {
        _at += skip;
        var start = _at;
        while (_bytes[_at] != end)
            _at++;
        return long.Parse(_bytes.AsSpan(start, _at++ - start), CultureInfo.InvariantCulture);
    }

    private byte[] ReadString()
    {
        var length = (int)ReadNumber(':', 0);
        _at += length;
        return _bytes[(_at - length).._at];
    }

    private List<object> ReadList()
    {
        var list = new List<object>();
        for (_at++; _bytes[_at] != 'e';)
            list.Add(ReadValue());
        _at++;
        return list;
    }

    private Dictionary<string, object> ReadDictionary()
    {
        var dictionary = new Dictionary<string, object>();
        for (_at++; _bytes[_at] != 'e';)
        {
            var name = Encoding.UTF8.GetString(ReadString());
            dictionary[name] = ReadValue();
        }
        _at++;
        return dictionary;
    }
}
