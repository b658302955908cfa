using System.Text;
using System.Text.Unicode;

namespace WeightSwarm.Core.Content.Formats;

/// <summary>Tells text from numbers by the first bytes of a file.</summary>
internal static class PlainText
{
    /// <summary>
    /// Whether it is UTF-8 without control characters but those that lay out text. What was cut within a character
    /// passes.
    /// </summary>
    public static bool Is(ReadOnlySpan<byte> text)
    {
        foreach (var octet in text)
            if (octet is < 0x20 and not ((byte)'\t' or (byte)'\n' or (byte)'\r' or (byte)'\f') or 0x7F)
                return false;
        if (Utf8.IsValid(text)) return true;
        for (var cut = 1; cut <= 3 && cut < text.Length; cut++)
            if (text[^cut] >= 0xC0)
                return Utf8.IsValid(text[..^cut]);
        return false;
    }

    /// <summary>Whether it may be text, of an older encoding, too: it has no control characters.</summary>
    public static bool IsOfAnyEncoding(ReadOnlySpan<byte> text) =>
        text.IndexOfAnyInRange((byte)0, (byte)8) < 0 && text.IndexOfAnyInRange((byte)0x0E, (byte)0x1A) < 0
        && text.IndexOfAnyInRange((byte)0x1C, (byte)0x1F) < 0;

    /// <summary>Without a byte order mark, and without white space at both ends.</summary>
    public static ReadOnlySpan<byte> Trim(ReadOnlySpan<byte> text)
    {
        if (text.StartsWith("\uFEFF"u8)) text = text[3..];
        return text.Trim(" \t\r\n"u8);
    }

    /// <summary>Letters of either case match.</summary>
    /// <param name="text">Any bytes.</param>
    /// <param name="start">ASCII.</param>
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
