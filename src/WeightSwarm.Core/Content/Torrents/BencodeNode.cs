using System.Buffers.Text;

namespace WeightSwarm.Core.Content.Torrents;

/// <summary>One value in a document. Accessors for the wrong type return false or empty; they never throw.</summary>
public readonly struct BencodeNode
{
    private readonly BencodeDocument _document;
    private readonly int _index;

    internal BencodeNode(BencodeDocument document, int index)
    {
        _document = document;
        _index = index;
    }

    /// <summary>The value's type.</summary>
    public BencodeKind Kind => Token.Kind;

    /// <summary>The content of a string, or the encoded form of any other value, including delimiters.</summary>
    public ReadOnlyMemory<byte> Memory => _document.Bytes[Token.Start..Token.End];

    /// <summary><see cref="Memory"/> as a span.</summary>
    public ReadOnlySpan<byte> Span => Memory.Span;

    /// <summary>Gets the value if it is an integer.</summary>
    public bool TryGetInteger(out long value)
    {
        value = 0;
        return Kind == BencodeKind.Number && Utf8Parser.TryParse(Span[1..^1], out value, out _);
    }

    /// <summary>Gets the content if the value is a string.</summary>
    public bool TryGetString(out ReadOnlyMemory<byte> value)
    {
        value = Kind == BencodeKind.Text ? Memory : default;
        return Kind == BencodeKind.Text;
    }

    /// <summary>Looks up a key if the value is a dictionary.</summary>
    public bool TryGet(ReadOnlySpan<byte> key, out BencodeNode value)
    {
        foreach (var pair in Pairs)
        {
            value = pair.Value;
            if (pair.Key.Span.SequenceEqual(key)) return true;
        }
        value = default;
        return false;
    }

    /// <summary>The items of a list, in order; empty for other types.</summary>
    public IEnumerable<BencodeNode> Items
    {
        get
        {
            if (Kind != BencodeKind.List) yield break;
            for (var at = _index + 1; at < Token.Next; at = _document.GetToken(at).Next)
                yield return new BencodeNode(_document, at);
        }
    }

    /// <summary>The entries of a dictionary, in ascending key order; empty for other types.</summary>
    public IEnumerable<KeyValuePair<ReadOnlyMemory<byte>, BencodeNode>> Pairs
    {
        get
        {
            if (Kind != BencodeKind.Dictionary) yield break;
            for (var at = _index + 1; at < Token.Next; at = _document.GetToken(at + 1).Next)
                yield return new(new BencodeNode(_document, at).Memory, new BencodeNode(_document, at + 1));
        }
    }

    private BencodeToken Token => _document.GetToken(_index);
}
