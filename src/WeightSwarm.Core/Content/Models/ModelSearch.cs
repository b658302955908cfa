using System.Collections.Immutable;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Content.Models;

/// <summary>Finds the entry that somebody means.</summary>
public static class ModelSearch
{
    /// <summary>Shortest part of an info-hash that counts as one.</summary>
    public const int MinPrefix = 8;

    private const int MaxNear = 3, MinRevision = 4;

    /// <summary>
    /// The entries that a text may mean: by name, name@revision or the first characters of an info-hash; else by the
    /// name in any letter case, with any beginning of the revision, as an address on a hub; else by the last part of
    /// the name alone. Empty when there is none.
    /// </summary>
    public static ImmutableArray<Entry> Find(string text, IReadOnlyCollection<Entry> entries)
    {
        var exact = entries.Where(entry => IsExactly(entry, text)).ToImmutableArray();
        if (!exact.IsEmpty) return exact;
        var address = ModelAddress.Of(text);
        var named = entries.Where(entry => IsSame(entry.Model, address.Name)).ToList();
        if (named.Count == 0 && !address.Name.Contains('/', StringComparison.Ordinal))
            named = [.. entries.Where(entry => IsSame(LastPart(entry.Model), address.Name))];
        return OfRevision(named, address.Revision);
    }

    /// <summary>Drops the selections from a commit of which the whole is among the entries, too.</summary>
    public static ImmutableArray<Entry> PreferWholeCommits(ImmutableArray<Entry> found) => found.RemoveAll(entry =>
        entry.Extent != Extent.Commit && found.Any(whole => whole.Extent == Extent.Commit && whole.Model == entry.Model
            && entry.Revision.StartsWith(whole.Revision, StringComparison.Ordinal)));

    /// <summary>
    /// Up to three names that are spelled much like the text, the nearest first; where only the revision is another
    /// one, the name with those that there are.
    /// </summary>
    public static ImmutableArray<string> Near(string text, IReadOnlyCollection<Entry> entries)
    {
        var address = ModelAddress.Of(text);
        if (address.Revision.Length > 0 && Find(address.Name, entries) is { IsEmpty: false } others)
            return [.. others.Select(Brief).Distinct().Take(MaxNear)];
        // "ORG/MODEL:Q4_K_M" is how some programs name one file of a repository.
        var wanted = address.Name.Split(':')[0];
        var hasSlash = wanted.Contains('/', StringComparison.Ordinal);
        return Nearness.Of(wanted, entries.Select(entry => entry.Model), name => DistanceOf(name, wanted, hasSlash));
    }

    /// <summary>NAME@REVISION, of which a commit is cut short; finds the entry again.</summary>
    public static string Brief(Entry entry) =>
        $"{entry.Model}@{(ModelName.IsCommit(entry.Revision) ? entry.Revision[..12] : entry.Revision)}";

    /// <summary>
    /// Several entries by what tells them apart: NAME@REVISION, or the beginning of the info-hash where several have
    /// the same, as parts of one repository do.
    /// </summary>
    public static IEnumerable<string> Apart(IReadOnlyCollection<Entry> entries) => entries.Select(entry =>
        entries.Count(other => Brief(other) == Brief(entry)) == 1 ? Brief(entry)
            : $"{entry.ModelId.ToString()[..12]} ({Brief(entry)}, {Plural.Format(entry.Files, "file", "files")}, "
                + $"{ByteSize.Format(entry.Bytes)})");

    private static bool IsExactly(Entry entry, string text) =>
        text == entry.Model || text == $"{entry.Model}@{entry.Revision}" ||
        text.Length >= MinPrefix && (
            entry.ModelId.ToString().StartsWith(text, StringComparison.OrdinalIgnoreCase) ||
            Convert.ToHexString(entry.InfoHashV1.AsSpan()).StartsWith(text, StringComparison.OrdinalIgnoreCase));

    private static ImmutableArray<Entry> OfRevision(List<Entry> entries, string revision)
    {
        // "main" is where a hub's page stands today, which no entry records.
        if (revision.Length == 0 || revision is "main" or "HEAD" && entries.TrueForAll(e => e.Revision != revision))
            return [.. entries];
        var same = entries.Where(entry => IsSame(entry.Revision, revision)).ToImmutableArray();
        if (!same.IsEmpty || revision.Length < MinRevision) return same;
        // Tables show a long revision cut short.
        var start = revision.TrimEnd('…', '.');
        return [.. entries.Where(entry => entry.Revision.StartsWith(start, StringComparison.OrdinalIgnoreCase))];
    }

    // Somebody who gives no organisation, or a wrong one, still knows the model's own name.
    private static int DistanceOf(string name, string wanted, bool hasSlash)
    {
        var last = LastPart(name);
        var own = hasSlash ? LastPart(wanted) : wanted;
        var distance = Nearness.Distance(own, last);
        return hasSlash ? Math.Min(Nearness.Distance(wanted, name), distance + 1) : distance;
    }

    private static string LastPart(string name) => name[(name.LastIndexOf('/') + 1)..];

    private static bool IsSame(string left, string right) => left.Equals(right, StringComparison.OrdinalIgnoreCase);
}
