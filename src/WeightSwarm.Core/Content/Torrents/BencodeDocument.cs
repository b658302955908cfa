namespace WeightSwarm.Core.Content.Torrents;

/// <summary>The type of a bencoded value.</summary>
public enum BencodeKind : byte
{
    /// <summary>A signed 64-bit integer.</summary>
    Number,
    /// <summary>A byte string.</summary>
    Text,
    /// <summary>An ordered list.</summary>
    List,
    /// <summary>A map from byte-string keys to values, with keys in ascending order.</summary>
    Dictionary,
}

/// <summary>Parser limits, enforced before the corresponding memory is allocated.</summary>
/// <param name="MaxDepth">Maximum nesting depth of lists and dictionaries, at least 1.</param>
/// <param name="MaxValues">Maximum total number of values and keys, at least 1. Each costs 16 bytes of memory.</param>
public readonly record struct BencodeLimits(int MaxDepth, int MaxValues)
{
    /// <summary>The default parser limits: 32 levels of nesting and a million values.</summary>
    public static BencodeLimits Default { get; } = new(32, 1_000_000);
}

/// <summary>
/// A strictly parsed bencoded value (BEP 3): keys are unique and ascending, numbers have no leading zeros, and nothing
/// follows the value, so each value has exactly one encoding. Strings refer to the input without copying it.
/// </summary>
public sealed class BencodeDocument
{
    private readonly List<BencodeToken> _tokens;

    private BencodeDocument(ReadOnlyMemory<byte> bytes, List<BencodeToken> tokens) =>
        (Bytes, _tokens) = (bytes, tokens);

    /// <summary>Parses the entire input, which must not be modified while the document is in use.</summary>
    /// <returns>The document, or null with a reason that includes the offset.</returns>
    public static BencodeDocument? Parse(ReadOnlyMemory<byte> bytes, BencodeLimits limits, out string reason)
    {
        var tokens = new List<BencodeToken>();
        var scanner = new BencodeScanner(bytes.Span, tokens, limits);
        reason = scanner.Scan() ?? "";
        return reason.Length == 0 ? new BencodeDocument(bytes, tokens) : null;
    }

    /// <summary>The outermost value.</summary>
    public BencodeNode Root => new(this, 0);

    internal ReadOnlyMemory<byte> Bytes { get; }

    internal BencodeToken GetToken(int index) => _tokens[index];
}

/// <summary>
/// The byte range of one value or key. <c>Start</c> is the offset of a string's content, or of any other value's first
/// byte; <c>End</c> is exclusive. <c>Next</c> is the index of the token after the value and its children.
/// </summary>
internal readonly record struct BencodeToken(int Start, int End, int Next, BencodeKind Kind);
