using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Torrents;

namespace WeightSwarm.Core.Content.Models;

/// <summary>Resolves a user's model reference to catalogue entries.</summary>
public static class ModelReferenceResolver
{
    /// <summary>Minimum length of an info-hash prefix.</summary>
    public const int MinPrefixLength = 8;

    private const int MaxSuggestions = 3, MinRevisionLength = 4;

    /// <summary>
    /// Returns the catalogue entries that match a user's text, if any. Tries in order: an exact name, name@revision or
    /// info-hash prefix; a case-insensitive name or Hugging Face URL; a former name; the name without its organisation.
    /// A name may be followed by a revision prefix, a recorded Git branch or tag, or an Ollama tag. A magnet link
    /// matches an entry's own torrent, or else the one that it came from.
    /// </summary>
    public static ImmutableArray<CatalogueEntry> Find(string text, IReadOnlyCollection<CatalogueEntry> entries) =>
        FindCommits(text, entries.ListCommits()).ListEntries();

    /// <summary>Like <see cref="Find"/>, but selects among commits.</summary>
    public static ImmutableArray<ModelCommit> FindCommits(string text, IReadOnlyCollection<ModelCommit> entries)
    {
        var hash = MagnetLink.Parse(text)?.InfoHashes.Last();
        var exact = entries.Where(entry => MatchesExactly(entry, hash ?? text)).ToImmutableArray();
        if (!exact.IsEmpty) return exact;
        if (hash is not null) return [.. entries.Where(entry => entry.Aliases.Torrents.Contains(hash))];
        // A dataset and a model that are the same commit have one entry, which an alias finds.
        var (address, ofAnyKind) = (ModelReference.Parse(text), entries);
        if (DatasetName.IsDataset(address.Name) || ModelReference.IsAddress(text))
            entries = [.. entries.Where(entry => entry.IsDataset == DatasetName.IsDataset(address.Name))];
        address = address with { Name = DatasetName.ToCatalogueName(address.Name) };
        var named = FindByName(address.Name, entries);
        var found = FilterByRevision(named, address.Revision);
        var namesOtherRevision = address.Revision.Length > 0 && GitRef.Shorten(address.Revision) != GitRef.Main;
        var lacksWholeRevision = namesOtherRevision
            && found.All(entry => entry.Completeness == ModelFileSetCompleteness.Selection);
        if (named.Count == 0 || lacksWholeRevision)
        {
            var wanted = named.Count == 0 ? address : address with { Name = named[0].Model };
            found = [.. found.Union(ofAnyKind.Where(entry => FindCommitAlias(entry, wanted) is not null))];
        }

        if (!found.IsEmpty || address.SplitTag() is not (var untagged, { Length: > 0 } tag)) return found;
        return FilterByRevision(FindByName(untagged.Name, entries), untagged.Revision)
            .RemoveAll(entry => !entry.Entry.Source.EndsWith($":{tag}", StringComparison.OrdinalIgnoreCase)
                && !(entry.Entry.Source.Length > 0 && entry.Aliases.Refs.Any(one => IsSame(one.Name, tag))));
    }

    /// <summary>
    /// Returns all entries of the models that a name refers to, ignoring case. A former name counts only if no model
    /// has that name now.
    /// </summary>
    public static List<ModelCommit> FindByName(string name, IReadOnlyCollection<ModelCommit> entries)
    {
        var named = entries.Where(entry => IsSame(entry.Model, name)).ToList();
        if (named.Count > 0) return named;
        var renamed = entries.Where(entry => !entry.Aliases.Names.IsEmpty && entry.Aliases.HasName(name))
            .Select(entry => entry.Model).Distinct().ToList();
        if (renamed.Count > 0) return [.. entries.Where(entry => renamed.Contains(entry.Model))];
        return name.Contains('/', StringComparison.Ordinal)
            ? [] : [.. entries.Where(entry => IsSame(ModelPath.GetFileName(entry.Model), name))];
    }

    /// <summary>
    /// Given one model's catalogue entries, returns those for the commit that a Git branch or tag most recently pointed
    /// at. Returns none if no entry records that branch or tag.
    /// </summary>
    public static ImmutableArray<ModelCommit> FindByRef(IReadOnlyCollection<ModelCommit> entries, string name)
    {
        name = GitRef.Shorten(name);
        return entries.Where(entry => entry.Aliases.FindRef(name) is not null)
            .MaxBy(entry => (entry.Aliases.FindRef(name)!.SeenMs, entry.ModelId)) is { } latest
            ? SelectSameRevision(entries, latest) : [];
    }

    /// <summary>
    /// Returns those of a name's matches that are on the recorded main branch; none if they are of several models. The
    /// branch may be recorded only on one of the <paramref name="others"/>, with a subset of the same commit's files.
    /// </summary>
    public static ImmutableArray<ModelCommit> SelectOnMain(
        ImmutableArray<ModelCommit> found, IEnumerable<ModelCommit> others)
    {
        if (found.IsEmpty || found.Any(entry => entry.Model != found[0].Model)) return [];
        List<ModelCommit> revisions = [.. others.Concat(found).Where(entry => entry.Model == found[0].Model)];
        return [.. found.Intersect(FindByRef(revisions, GitRef.Main))];
    }

    /// <summary>Returns the given entry and all other entries for the same model name and Git commit.</summary>
    public static ImmutableArray<ModelCommit> SelectSameRevision(IEnumerable<ModelCommit> entries, ModelCommit one) =>
        [.. entries.Where(entry => CommitEntryRanking.GetKey(entry) == CommitEntryRanking.GetKey(one))];

    /// <summary>
    /// Given one model's catalogue entries, returns those that main may refer to: the commit recorded for it, or else
    /// every revision that is not known to be another one.
    /// </summary>
    public static ImmutableArray<ModelCommit> FindMain(IReadOnlyCollection<ModelCommit> entries) =>
        FindByRef(entries, GitRef.Main) is { IsEmpty: false } recorded ? recorded
            : [.. entries.GroupBy(CommitEntryRanking.GetKey).Where(same => !CommitEntryRanking.IsOffMain([.. same]))
                .SelectMany(same => same)];

    /// <summary>Returns the commit with an entry's files that a reference names; null if there is none.</summary>
    public static CommitAlias? FindCommitAlias(ModelCommit entry, ModelReference reference) =>
        entry.Aliases.Commits.FirstOrDefault(one => IsSame(one.Model, DatasetName.ToCatalogueName(reference.Name))
            && GitRef.Shorten(reference.Revision) switch
            {
                "" => one.Model != entry.Model,
                GitRef.Main => one.Model != entry.Model && !one.IsOffMain,
                var start => start.Length >= MinRevisionLength
                    && one.Commit.StartsWith(start, StringComparison.OrdinalIgnoreCase),
            });

    /// <summary>
    /// Suggests up to three similar names, closest first. If only the revision is wrong, suggests the name with its
    /// available revisions.
    /// </summary>
    public static ImmutableArray<string> Suggest(string text, IReadOnlyCollection<CatalogueEntry> entries)
    {
        var address = ModelReference.Parse(text);
        if (address.Revision.Length > 0 && Find(address.Name, entries) is { IsEmpty: false } others)
            return [.. others.Select(one => one.ShortName).Distinct().Take(MaxSuggestions)];
        // Some programs name one file of a repository as "ORG/MODEL:Q4_K_M".
        var wanted = DatasetName.ToCatalogueName(address.Name.Split(':')[0]);
        var hasSlash = wanted.Contains('/', StringComparison.Ordinal);
        return NameSuggestions.Find(
            wanted, entries.Select(entry => entry.Model), name => ComputeDistance(name, wanted, hasSlash));
    }

    /// <summary>
    /// Returns a distinct label for each entry: NAME@REVISION, or an info-hash prefix with details if several entries
    /// have the same name and revision.
    /// </summary>
    public static IEnumerable<string> FormatDistinctNames(IReadOnlyCollection<ModelCommit> entries)
    {
        var byName = entries.ToLookup(one => one.ShortName);
        return entries.Select(entry => byName[entry.ShortName].Count() == 1 ? entry.ShortName
            : entry.IsAttached ? entry.ExactName
            : $"{entry.ModelId.ToString()[..12]} ({entry.ShortName}, " +
                $"{Plural.Format(entry.Files, "file", "files")}, {ByteSize.Format(entry.Bytes)})");
    }

    private static bool MatchesExactly(ModelCommit entry, string text)
    {
        if (text.StartsWith(entry.Model, StringComparison.Ordinal))
        {
            var rest = text.AsSpan(entry.Model.Length);
            var namesRevision = rest is ['@', ..] && rest[1..].SequenceEqual(entry.Revision);
            if (rest.IsEmpty || namesRevision) return true;
        }
        // An info-hash alone means exactly the files of its torrent.
        if (entry.IsAttached) return text.EndsWith(entry.Revision, StringComparison.Ordinal) && text == entry.ExactName;
        if (text.Length < MinPrefixLength) return false;
        Span<byte> id = stackalloc byte[Hash256.Size];
        entry.ModelId.CopyTo(id);
        return StartsWithHex(id, text) || StartsWithHex(entry.Entry.InfoHashV1.AsSpan(), text);
    }

    private static bool StartsWithHex(ReadOnlySpan<byte> hash, string prefix)
    {
        Span<char> hex = stackalloc char[2 * Hash256.Size];
        return Convert.TryToHexString(hash, hex, out var length)
            && hex[..length].StartsWith(prefix, StringComparison.OrdinalIgnoreCase);
    }

    private static ImmutableArray<ModelCommit> FilterByRevision(List<ModelCommit> entries, string revision)
    {
        if (revision.Length == 0) return [.. entries];
        var same = entries.Where(entry => IsSame(entry.Revision, revision)).ToImmutableArray();
        if (!same.IsEmpty) return same;
        var isMain = GitRef.Shorten(revision) == GitRef.Main;
        same = [.. entries.GroupBy(entry => entry.Model).SelectMany(model =>
            isMain ? FindMain([.. model]) : FindByRef([.. model], revision))];
        if (!same.IsEmpty || revision.Length < MinRevisionLength) return same;
        // Tables truncate long revisions.
        var start = revision.TrimEnd('…', '.');
        return [.. entries.Where(entry => entry.Revision.StartsWith(start, StringComparison.OrdinalIgnoreCase))];
    }

    // Also compares the model name alone, in case the organisation is missing or wrong.
    private static int ComputeDistance(string name, string wanted, bool hasSlash)
    {
        var last = ModelPath.GetFileName(name);
        var own = hasSlash ? ModelPath.GetFileName(wanted) : wanted;
        var distance = NameSuggestions.ComputeDistance(own, last);
        return hasSlash ? Math.Min(NameSuggestions.ComputeDistance(wanted, name), distance + 1) : distance;
    }

    private static bool IsSame(string left, string right) => left.Equals(right, StringComparison.OrdinalIgnoreCase);
}
