namespace WeightSwarm.Core.Content.Provenance;

/// <summary>One entry of a git tree: its file mode, which gives its type, and its object id.</summary>
internal sealed record GitTreeEntry(int Mode, string Id)
{
    private const int TypeMask = 0xF000;

    public bool IsFolder => (Mode & TypeMask) == 0x4000;

    public bool IsFile => (Mode & TypeMask) == 0x8000;

    /// <summary>Whether the entry is a symbolic link, whose object holds the target path.</summary>
    public bool IsLink => (Mode & TypeMask) == 0xA000;
}

internal static class GitTree
{
    private const int IdBytes = 20;

    /// <summary>Returns the entries by name, or null if the tree is malformed.</summary>
    public static SortedDictionary<string, GitTreeEntry>? Parse(ReadOnlySpan<byte> bytes)
    {
        var items = new SortedDictionary<string, GitTreeEntry>(StringComparer.Ordinal);
        while (!bytes.IsEmpty)
        {
            var (space, end) = (bytes.IndexOf((byte)' '), bytes.IndexOf((byte)0));
            if (space is < 1 or > 6 || end <= space + 1 || bytes.Length < end + 1 + IdBytes) return null;
            if (!int.TryParse(bytes[..space], NumberStyles.None, CultureInfo.InvariantCulture, out var digits) ||
                FromOctalDigits(digits) is not { } mode) return null;
            var name = Encoding.UTF8.GetString(bytes[(space + 1)..end]);
            var item = new GitTreeEntry(mode, Convert.ToHexStringLower(bytes.Slice(end + 1, IdBytes)));
            // Skip names that are not UTF-8: no model file has one, and two of them may decode to the same string.
            if (!name.Contains('\uFFFD', StringComparison.Ordinal) && !items.TryAdd(name, item)) return null;
            bytes = bytes[(end + 1 + IdBytes)..];
        }
        return items;
    }

    private static int? FromOctalDigits(int digits)
    {
        var mode = 0;
        for (var place = 1; digits > 0; digits /= 10, place *= 8)
        {
            if (digits % 10 > 7) return null;
            mode += digits % 10 * place;
        }
        return mode;
    }
}
