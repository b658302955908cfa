using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Content.Models;

/// <summary>Resolves a user's model reference to catalogue entries.</summary>
public static class ModelReferenceResolver
{
    /// <summary>Minimum length of an info-hash prefix.</summary>
    public const int MinPrefixLength = 8;

    private const int MaxSuggestions = 3, MinRevisionLength = 4;

    /// <summary>
    /// Returns the matching entries, or none. Tries in order: an exact name, name@revision or info-hash prefix; a
    /// case-insensitive name or hub address with a revision prefix; the model name without its organisation.
    /// </summary>
    public static ImmutableArray<Entry> Find(string text, IReadOnlyCollection<Entry> entries)
    {
        var exact = entries.Where(entry => MatchesExactly(entry, text)).ToImmutableArray();
        if (!exact.IsEmpty) return exact;
        var address = ModelReference.Parse(text);
        var named = entries.Where(entry => IsSame(entry.Model, address.Name)).ToList();
        if (named.Count == 0 && !address.Name.Contains('/', StringComparison.Ordinal))
            named = [.. entries.Where(entry => IsSame(GetLastSegment(entry.Model), address.Name))];
        return FilterByRevision(named, address.Revision);
    }

    /// <summary>Drops entries that have only some of a commit's files if another entry has all of them.</summary>
    public static ImmutableArray<Entry> PreferCompleteCommits(ImmutableArray<Entry> found) => found.RemoveAll(entry =>
        entry.Extent != CommitCoverage.Commit
        && found.Any(complete => complete.Extent == CommitCoverage.Commit && complete.Model == entry.Model
            && entry.Revision.StartsWith(complete.Revision, StringComparison.Ordinal)));

    /// <summary>
    /// Suggests up to three similar names, closest first. If only the revision is wrong, suggests the name with its
    /// available revisions.
    /// </summary>
    public static ImmutableArray<string> Suggest(string text, IReadOnlyCollection<Entry> entries)
    {
        var address = ModelReference.Parse(text);
        if (address.Revision.Length > 0 && Find(address.Name, entries) is { IsEmpty: false } others)
            return [.. others.Select(FormatShortName).Distinct().Take(MaxSuggestions)];
        // Some programs name one file of a repository as "ORG/MODEL:Q4_K_M".
        var wanted = address.Name.Split(':')[0];
        var hasSlash = wanted.Contains('/', StringComparison.Ordinal);
        return NameSuggestions.Find(
            wanted, entries.Select(entry => entry.Model), name => ComputeDistance(name, wanted, hasSlash));
    }

    /// <summary>Formats an entry as NAME@REVISION with a shortened commit, which is valid search text.</summary>
    public static string FormatShortName(Entry entry) =>
        $"{entry.Model}@{(ModelName.IsCommit(entry.Revision) ? entry.Revision[..12] : entry.Revision)}";

    /// <summary>
    /// Labels catalogue entries so they can be told apart: by NAME@REVISION, or by info-hash prefix where several share
    /// it, as different file selections from one repository do.
    /// </summary>
    public static IEnumerable<string> FormatDistinctNames(IReadOnlyCollection<Entry> entries)
    {
        var byName = entries.ToLookup(FormatShortName);
        return entries.Select(entry => byName[FormatShortName(entry)].Count() == 1 ? FormatShortName(entry)
            : $"{entry.ModelId.ToString()[..12]} ({FormatShortName(entry)}, " +
                $"{Plural.Format(entry.Files, "file", "files")}, {ByteSize.Format(entry.Bytes)})");
    }

    private static bool MatchesExactly(Entry entry, string text)
    {
        if (text.StartsWith(entry.Model, StringComparison.Ordinal) && text.AsSpan(entry.Model.Length) is var rest
            && (rest.IsEmpty || rest[0] == '@' && rest[1..].SequenceEqual(entry.Revision))) return true;
        if (text.Length < MinPrefixLength) return false;
        Span<byte> id = stackalloc byte[Hash256.Size];
        entry.ModelId.CopyTo(id);
        return StartsWithHex(id, text) || StartsWithHex(entry.InfoHashV1.AsSpan(), text);
    }

    private static bool StartsWithHex(ReadOnlySpan<byte> hash, string prefix)
    {
        Span<char> hex = stackalloc char[2 * Hash256.Size];
        return Convert.TryToHexString(hash, hex, out var length)
            && hex[..length].StartsWith(prefix, StringComparison.OrdinalIgnoreCase);
    }

    private static ImmutableArray<Entry> FilterByRevision(List<Entry> entries, string revision)
    {
        // "main" is a moving branch, which no entry records.
        if (revision.Length == 0 || revision is "main" or "HEAD" && entries.TrueForAll(e => e.Revision != revision))
            return [.. entries];
        var same = entries.Where(entry => IsSame(entry.Revision, revision)).ToImmutableArray();
        if (!same.IsEmpty || revision.Length < MinRevisionLength) return same;
        // Tables truncate long revisions.
        var start = revision.TrimEnd('…', '.');
        return [.. entries.Where(entry => entry.Revision.StartsWith(start, StringComparison.OrdinalIgnoreCase))];
    }

    // Also compares the model name alone, in case the organisation is missing or wrong.
    private static int ComputeDistance(string name, string wanted, bool hasSlash)
    {
        var last = GetLastSegment(name);
        var own = hasSlash ? GetLastSegment(wanted) : wanted;
        var distance = NameSuggestions.ComputeDistance(own, last);
        return hasSlash ? Math.Min(NameSuggestions.ComputeDistance(wanted, name), distance + 1) : distance;
    }

    internal static string GetLastSegment(string name) => name[(name.LastIndexOf('/') + 1)..];

    private static bool IsSame(string left, string right) => left.Equals(right, StringComparison.OrdinalIgnoreCase);
}
