using System.Text.Unicode;

namespace WeightSwarm.Formats.Files;

/// <summary>Distinguishes text from binary data by a file's leading bytes.</summary>
internal static class PlainTextDetector
{
    /// <summary>
    /// Whether the bytes are UTF-8 with no control characters except whitespace. A truncated final character is
    /// allowed.
    /// </summary>
    public static bool IsUtf8Text(ReadOnlySpan<byte> text)
    {
        foreach (var octet in text)
            if (octet is (< 0x20 and not ((byte)'\t' or (byte)'\n' or (byte)'\r' or (byte)'\f')) or 0x7F)
                return false;
        if (Utf8.IsValid(text)) return true;
        for (var cut = 1; cut <= 3 && cut < text.Length; cut++)
            if (text[^cut] >= 0xC0)
                return Utf8.IsValid(text[..^cut]);
        return false;
    }

    /// <summary>Whether the bytes could be text in any encoding, because they have no control characters.</summary>
    public static bool IsTextInAnyEncoding(ReadOnlySpan<byte> text) =>
        text.IndexOfAnyInRange((byte)0, (byte)8) < 0 && text.IndexOfAnyInRange((byte)0x0E, (byte)0x1A) < 0
        && text.IndexOfAnyInRange((byte)0x1C, (byte)0x1F) < 0;

    /// <summary>Removes a byte order mark and surrounding whitespace.</summary>
    public static ReadOnlySpan<byte> Trim(ReadOnlySpan<byte> text)
    {
        if (text.StartsWith("\uFEFF"u8)) text = text[3..];
        return text.Trim(" \t\r\n"u8);
    }

    /// <summary>Matches ASCII text against arbitrary bytes, ignoring case.</summary>
    public static bool StartsWith(ReadOnlySpan<byte> text, string start) =>
        text.Length >= start.Length && Ascii.EqualsIgnoreCase(text[..start.Length], start);

    /// <inheritdoc cref="StartsWith"/>
    public static bool Contains(ReadOnlySpan<byte> text, string part)
    {
        for (var at = 0; at + part.Length <= text.Length; at++)
            if (StartsWith(text[at..], part))
                return true;
        return false;
    }
}
