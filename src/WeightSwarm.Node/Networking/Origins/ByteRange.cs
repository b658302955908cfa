namespace WeightSwarm.Node.Networking.Origins;

/// <summary>An inclusive, non-empty range of zero-based byte offsets in a file (RFC 9110 section 14).</summary>
public readonly record struct ByteRange(long First, long Last)
{
    private const string Unit = "bytes=";

    /// <summary>The number of bytes, including both ends.</summary>
    public long Length => Last - First + 1;

    /// <summary>
    /// Parses a Range header and clamps it to the file; no header means the whole file. Returns null for multiple
    /// ranges, another unit, or a range past the end.
    /// </summary>
    public static ByteRange? Parse(string? header, long fileBytes)
    {
        if (fileBytes <= 0) return null;
        if (string.IsNullOrEmpty(header)) return new ByteRange(0, fileBytes - 1);
        if (!header.StartsWith(Unit, StringComparison.OrdinalIgnoreCase)) return null;
        var ends = header[Unit.Length..].Trim().Split('-');
        if (ends.Length != 2) return null;
        if (ends[0].Length == 0) return ParseNumber(ends[1]) is > 0 and var tail
            ? new ByteRange(Math.Max(0, fileBytes - tail), fileBytes - 1) : null;
        if (ParseNumber(ends[0]) is not { } first || first >= fileBytes) return null;
        var last = ends[1].Length == 0 ? fileBytes - 1 : ParseNumber(ends[1]);
        return last is { } end && end >= first ? new ByteRange(first, Math.Min(end, fileBytes - 1)) : null;
    }

    /// <summary>Formats the value of a Content-Range header.</summary>
    public string ToContentRange(long fileBytes) =>
        string.Create(CultureInfo.InvariantCulture, $"bytes {First}-{Last}/{fileBytes}");

    private static long? ParseNumber(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
