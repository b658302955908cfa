using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Core.Content.Torrents;

/// <summary>
/// An immutable, parsed magnet link (BEP 9 and BEP 52). <c>Hashes</c> has urn:btih:…, urn:btmh:… or both. <c>Peers</c>
/// has the "x.pe" values as written, which should be HOST:PORT but are not validated.
/// </summary>
public sealed record MagnetLink(
    ImmutableArray<string> Hashes, ImmutableArray<string> Trackers, ImmutableArray<string> Peers)
{
    private const string Scheme = "magnet:?";

    /// <summary>The values of <see cref="Hashes"/> in lower-case hex: 40 digits for v1, and 64 for v2.</summary>
    public IEnumerable<string> InfoHashes => Hashes.Select(urn => urn.Split(':')[^1]).Select(hash =>
        hash.Length == 32 && Base32.TryDecode(hash, out var bytes) ? Convert.ToHexStringLower(bytes)
            : hash[Math.Max(0, hash.Length - 64)..].ToLowerInvariant());

    /// <summary>The "ws" values, which should be URLs of web seeds (BEP 19) but are not validated.</summary>
    public ImmutableArray<string> WebSeeds { get; private init; } = [];

    /// <summary>Whether the text starts with the magnet scheme.</summary>
    public static bool IsMagnetLink(string text) => text.StartsWith("magnet:", StringComparison.OrdinalIgnoreCase);

    /// <summary>Parses a magnet link. Returns null if the text does not identify a torrent.</summary>
    public static MagnetLink? Parse(string text)
    {
        if (!text.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase)) return null;
        var pairs = text[Scheme.Length..].Split('&').Select(pair => pair.Split('=', 2)).Where(pair => pair.Length == 2)
            .Select(pair => (Key: pair[0].ToLowerInvariant(), Value: Uri.UnescapeDataString(pair[1]))).ToList();
        var hashes = GetValues("xt").Where(IsHash).Distinct(StringComparer.OrdinalIgnoreCase).ToImmutableArray();
        return hashes.IsEmpty ? null : new MagnetLink(hashes, [.. GetValues("tr")], [.. GetValues("x.pe")])
        {
            WebSeeds = [.. GetValues("ws")],
        };

        // Repeated keys may be numbered: tr.1, tr.2.
        IEnumerable<string> GetValues(string key) => pairs
            .Where(pair => pair.Key == key || pair.Key.StartsWith(key + ".", StringComparison.Ordinal))
            .Select(pair => pair.Value);
    }

    /// <summary>Returns the link with only its hashes and trackers.</summary>
    public override string ToString() => Scheme + string.Join(
        '&', Hashes.Select(hash => "xt=" + hash).Concat(Trackers.Select(url => "tr=" + Uri.EscapeDataString(url))));

    // btih is 20 bytes in hexadecimal or base32. btmh is a multihash: SHA-256 (0x12), 32 bytes (0x20).
    private static bool IsHash(string urn) => urn.Split(':') is ["urn", var kind, var hash] && (kind switch
    {
        "btih" => (hash.Length == 40 && hash.All(char.IsAsciiHexDigit))
            || (hash.Length == 32 && hash.All(char.IsAsciiLetterOrDigit)),
        "btmh" => hash.Length == 68 && hash.StartsWith("1220", StringComparison.Ordinal)
            && hash.All(char.IsAsciiHexDigit),
        _ => false,
    });
}
