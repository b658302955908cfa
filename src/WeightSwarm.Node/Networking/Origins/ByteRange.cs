using System.Net.Http.Headers;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>An inclusive, non-empty range of zero-based byte offsets in a file (RFC 9110 section 14).</summary>
public readonly record struct ByteRange(long First, long Last)
{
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
        if (!RangeHeaderValue.TryParse(header, out var parsed) || parsed.Ranges.ToList() is not [var range]
            || !parsed.Unit.Equals("bytes", StringComparison.OrdinalIgnoreCase)) return null;
        var (first, last) = range.From is { } from ? (from, Math.Min(range.To ?? long.MaxValue, fileBytes - 1))
            : (Math.Max(0, fileBytes - range.To!.Value), fileBytes - 1);
        return first <= last ? new ByteRange(first, last) : null;
    }

    /// <summary>Formats the value of a Content-Range header.</summary>
    public string ToContentRange(long fileBytes) =>
        string.Create(CultureInfo.InvariantCulture, $"bytes {First}-{Last}/{fileBytes}");
}
