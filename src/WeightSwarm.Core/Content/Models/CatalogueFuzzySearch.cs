using WeightSwarm.Core.Content.Torrents;

namespace WeightSwarm.Core.Content.Models;

/// <summary>The way in which a catalogue entry matched a search.</summary>
public enum CatalogueMatchKind
{
    /// <summary>Matched by model name or info-hash.</summary>
    Name,
    /// <summary>Matched by commit or other revision name.</summary>
    Revision,
    /// <summary>Matched by model name, although a different revision was requested.</summary>
    OtherRevision,
    /// <summary>Matched by the model's source or download URL.</summary>
    Source,
    /// <summary>The model name contains every word of the query.</summary>
    Words,
    /// <summary>The model is derived from the requested model, or requires it.</summary>
    Relative,
}

/// <summary>
/// Searches the catalogue from partial knowledge: a former name, a commit or a dead URL. Unlike
/// <see cref="ModelReferenceResolver"/>, which resolves a command's argument to one entry, it returns every entry that
/// may help, including withdrawn ones.
/// </summary>
internal static class CatalogueFuzzySearch
{
    // git shows seven characters of a commit.
    internal const int MinCommitLength = 7;

    private static readonly char[] _separators = ['/', '-', '_', '.', ' ', ':', '@'];

    /// <summary>
    /// Finds entries by name, commit, info-hash, magnet link or URL. Tries each <see cref="CatalogueMatchKind"/> in
    /// order, and returns the matches of the first kind that has any.
    /// </summary>
    public static ImmutableArray<CatalogueEntry> Find(
        string text, IReadOnlyCollection<CatalogueEntry> entries, out CatalogueMatchKind by)
    {
        text = ExtractInfoHash(text.Trim());
        foreach (var reason in Enum.GetValues<CatalogueMatchKind>())
        {
            by = reason;
            if (Find(text, entries, reason) is { IsEmpty: false } found) return found;
        }
        by = default;
        return [];
    }

    /// <summary>Returns a magnet link's info-hash, or any other text unchanged.</summary>
    internal static string ExtractInfoHash(string text) => MagnetLink.Parse(text)?.InfoHashes.Last() ?? text;

    private static ImmutableArray<CatalogueEntry> Find(
        string text, IReadOnlyCollection<CatalogueEntry> entries, CatalogueMatchKind by)
    {
        var address = ModelReference.Parse(text);
        return by switch
        {
            CatalogueMatchKind.Name => ModelReferenceResolver.Find(text, entries),
            CatalogueMatchKind.Revision =>
                [.. entries.Where(entry => IsCommit(text, entry) || IsCommit(address.Revision, entry))],
            CatalogueMatchKind.OtherRevision =>
                address.Revision.Length > 0 ? ModelReferenceResolver.Find(address.Name, entries) : [],
            CatalogueMatchKind.Source => [.. entries.Where(entry => HasSource(entry, address.Name))],
            // ORG/NAME asks for a model, which the dataset of that name is no substitute for.
            CatalogueMatchKind.Words => FindByWords(SplitWords(address.Name), entries)
                .RemoveAll(entry => entry.IsDataset && address.Name.Contains('/', StringComparison.Ordinal)),
            _ => [.. entries.Where(
                entry => ListRelatives(entry).Contains(address.Name, StringComparer.OrdinalIgnoreCase))],
        };
    }

    private static bool IsCommit(string text, CatalogueEntry entry) =>
        text.Length >= MinCommitLength && entry.Aliases.Commits.Select(one => one.Commit).Append(entry.Revision)
            .Concat(entry.Attachments.Select(one => one.Revision))
            .Any(revision => revision.StartsWith(text, StringComparison.OrdinalIgnoreCase));

    private static bool HasSource(CatalogueEntry entry, string name)
    {
        if (entry.Aliases.Torrents.Contains(name, StringComparer.OrdinalIgnoreCase)) return true;
        if (!name.Contains('/', StringComparison.Ordinal)) return false;
        return RefersTo(entry.Source, name) || RefersTo(entry.Origin, name);
    }

    /// <summary>Whether a URL refers to exactly this model name, not just one that starts with it.</summary>
    private static bool RefersTo(string address, string name) =>
        ModelReference.Parse(address).Name.Equals(name, StringComparison.OrdinalIgnoreCase);

    private static ImmutableArray<CatalogueEntry> FindByWords(
        string[] words, IReadOnlyCollection<CatalogueEntry> entries) =>
        words.Length == 0 ? [] : [.. entries.Where(entry =>
        {
            var own = SplitWords(entry.Model);
            return words.All(word => own.Contains(word, StringComparer.OrdinalIgnoreCase));
        })];

    internal static string[] SplitWords(string name) => name.Split(_separators, StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Lists the names of the models that a model is derived from or requires.</summary>
    internal static IEnumerable<string> ListRelatives(CatalogueEntry entry) =>
        entry.WeightMetadata?.Related is { } related
            ? related.DerivedFrom.Concat(related.Required.Select(needed => needed.Model)) : [];
}
