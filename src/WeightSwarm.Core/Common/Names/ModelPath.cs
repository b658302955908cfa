using System.Text.Unicode;

namespace WeightSwarm.Core.Common.Names;

/// <summary>
/// Validates file paths within a model. Paths are relative, use '/' and must be spelled identically by every BitTorrent
/// engine and file system. libtorrent drops bidirectional marks, replaces control characters and truncates segments
/// over 240 bytes; paths it would change cannot be seeded in place, so they are rejected too.
/// </summary>
public static class ModelPath
{
    /// <summary>Maximum length of a segment, in UTF-8 bytes.</summary>
    public const int MaxSegmentBytes = 240;
    /// <summary>Maximum length of a path, in UTF-8 bytes.</summary>
    public const int MaxPathBytes = 1024;
    /// <summary>Maximum number of segments in a path.</summary>
    public const int MaxSegments = 64;

    /// <summary>Returns null if the path is valid, or else a phrase to follow it, such as "is absolute".</summary>
    public static string? Validate(string path)
    {
        if (path.Length == 0) return "is empty";
        if (path[0] == '/') return "is absolute";
        var segments = path.Split('/');
        if (segments.Length > MaxSegments) return $"has {segments.Length} segments; {MaxSegments} is the limit";
        if (Encoding.UTF8.GetByteCount(path) > MaxPathBytes) return $"is longer than {MaxPathBytes} bytes";
        if (segments[0].Equals(".pad", StringComparison.OrdinalIgnoreCase))
            return "is in the folder '.pad', which is reserved for padding files";
        foreach (var segment in segments)
            if (ValidateSegment(segment) is { } error)
                return error;
        return null;
    }

    /// <summary>Like <see cref="Validate"/>, for one segment (a file, folder or torrent name).</summary>
    public static string? ValidateSegment(string segment)
    {
        if (segment.Length == 0) return "has an empty segment";
        if (segment is "." or "..") return $"has the segment '{segment}', which is not allowed";
        var bytes = 0;
        foreach (var rune in segment.EnumerateRunes())
        {
            if (rune == Rune.ReplacementChar) return "is not plain UTF-8";
            if (IsForbidden(rune.Value)) return $"has the character U+{rune.Value:X4}, which is not allowed";
            bytes += rune.Utf8SequenceLength;
        }
        return bytes > MaxSegmentBytes ? $"has a segment of {bytes} bytes; {MaxSegmentBytes} is the limit" : null;
    }

    /// <summary>Decodes and validates an untrusted segment. Returns null and a reason if it is invalid.</summary>
    public static string? ReadSegment(ReadOnlySpan<byte> utf8, out string reason)
    {
        reason = utf8.Length > MaxSegmentBytes ? $"has a segment of {utf8.Length} bytes; {MaxSegmentBytes} is the limit"
            : !Utf8.IsValid(utf8) ? "is not valid UTF-8" : "";
        if (reason.Length > 0) return null;
        var segment = Encoding.UTF8.GetString(utf8);
        reason = ValidateSegment(segment) ?? "";
        return reason.Length == 0 ? segment : null;
    }

    /// <summary>Returns the text after the last '/', or the whole path if it has none.</summary>
    public static string GetFileName(string path) => path[(path.LastIndexOf('/') + 1)..];

    /// <summary>Returns the containing folder with a trailing '/', or an empty string for the top folder.</summary>
    public static string GetFolder(string path) => path[..(path.LastIndexOf('/') + 1)];

    /// <summary>Compares paths in the order of BEP 52's file tree: segment by segment, by UTF-8 bytes.</summary>
    public static int Compare(string left, string right)
    {
        var common = left.AsSpan().CommonPrefixLength(right);
        if (common == left.Length || common == right.Length) return left.Length - right.Length;
        return GetSortKey(left[common]) - GetSortKey(right[common]);
    }

    // '/' ends a segment, so it sorts first. Surrogates encode the highest code points, so they sort last.
    private static int GetSortKey(char c) => c == '/' ? 0 : char.IsSurrogate(c) ? c + 0x10000 : c;

    private static bool IsForbidden(int rune) => rune switch
    {
        < 0x20 or 0x7F or '\\' or '/' => true,
        0x200E or 0x200F or (>= 0x202A and <= 0x202E) => true,
        _ => false,
    };
}
