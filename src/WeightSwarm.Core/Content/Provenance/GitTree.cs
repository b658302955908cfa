using System.Globalization;
using System.Text;

namespace WeightSwarm.Core.Content.Provenance;

/// <summary>What a folder of a commit has under one name.</summary>
/// <param name="Mode">Octal, as git writes it: what kind of thing it is.</param>
/// <param name="Id">The object's id.</param>
internal sealed record GitItem(int Mode, string Id)
{
    private const int Kind = 0xF000;

    /// <summary>A folder, whose object is another tree.</summary>
    public bool IsFolder => (Mode & Kind) == 0x4000;

    /// <summary>A file, executable or not.</summary>
    public bool IsFile => (Mode & Kind) == 0x8000;

    /// <summary>A symbolic link, whose object is the path that it leads to.</summary>
    public bool IsLink => (Mode & Kind) == 0xA000;
}

/// <summary>One folder of a commit: git's tree object.</summary>
internal static class GitTree
{
    private const int IdBytes = 20;

    /// <summary>What is in it, by name; null for bytes that are no tree.</summary>
    public static SortedDictionary<string, GitItem>? Parse(ReadOnlySpan<byte> bytes)
    {
        var items = new SortedDictionary<string, GitItem>(StringComparer.Ordinal);
        while (!bytes.IsEmpty)
        {
            var (space, end) = (bytes.IndexOf((byte)' '), bytes.IndexOf((byte)0));
            if (space is < 1 or > 6 || end <= space + 1 || bytes.Length < end + 1 + IdBytes) return null;
            if (!int.TryParse(bytes[..space], NumberStyles.None, CultureInfo.InvariantCulture, out var digits) ||
                OfOctal(digits) is not { } mode) return null;
            var name = Encoding.UTF8.GetString(bytes[(space + 1)..end]);
            var item = new GitItem(mode, Convert.ToHexStringLower(bytes.Slice(end + 1, IdBytes)));
            // A name that is no UTF-8 is no file of a model; two of them may look alike.
            if (!name.Contains('\uFFFD', StringComparison.Ordinal) && !items.TryAdd(name, item)) return null;
            bytes = bytes[(end + 1 + IdBytes)..];
        }
        return items;
    }

    private static int? OfOctal(int digits)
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
