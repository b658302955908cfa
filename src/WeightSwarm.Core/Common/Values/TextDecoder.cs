namespace WeightSwarm.Core.Common.Values;

/// <summary>
/// Reads text that a person may have saved: UTF-8, or the encoding that a byte order mark names. Invalid bytes become
/// U+FFFD.
/// </summary>
public static class TextDecoder
{
    /// <summary>Returns the text without a byte order mark.</summary>
    public static string Decode(byte[] bytes)
    {
        using var reader = new StreamReader(new MemoryStream(bytes));
        return reader.ReadToEnd();
    }

    /// <summary>Returns the lines lazily, whether they end with LF, CRLF or CR.</summary>
    public static IEnumerable<string> ReadLines(byte[] bytes)
    {
        using var reader = new StreamReader(new MemoryStream(bytes));
        while (reader.ReadLine() is { } line) yield return line;
    }
}
