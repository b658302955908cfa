namespace WeightSwarm.Formats.Files;

/// <summary>
/// Makes JSON written by Python parsable, by replacing its non-standard numbers NaN, Infinity and -Infinity.
/// </summary>
public static class NonFiniteNumberFilter
{
    /// <summary>
    /// Returns the JSON with each NaN or Infinity replaced by zero, padded with spaces so that offsets stay the same.
    /// </summary>
    public static ReadOnlyMemory<byte> Apply(ReadOnlyMemory<byte> json)
    {
        var text = json.Span;
        byte[]? copy = null;
        var isInString = false;
        for (var at = 0; at < text.Length; at++)
        {
            if (text[at] == '"') isInString = !isInString;
            else if (isInString) at += text[at] == '\\' ? 1 : 0;
            else if (GetNumberLength(text[at..]) is var length and > 0)
            {
                copy ??= text.ToArray();
                copy.AsSpan(at, length).Fill((byte)' ');
                copy[at] = (byte)'0';
            }
        }

        return copy is null ? json : copy;
    }

    private static int GetNumberLength(ReadOnlySpan<byte> text) =>
        text.StartsWith("NaN"u8) ? "NaN".Length : text.StartsWith("Infinity"u8) ? "Infinity".Length : 0;
}
