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
    /// <summary>Every word of the query occurs in the model's name or, failing that, in its keywords.</summary>
    Words,
    /// <summary>The model is derived from the requested model, or requires it.</summary>
    Relative,
}

/// <summary>The entries that match a search.</summary>
/// <param name="Best">The closest matches.</param>
/// <param name="By">How the closest matches were found.</param>
/// <param name="Others">The remaining matches, such as models whose names contain the one that was asked for.</param>
public sealed record CatalogueSearchResult(
    ImmutableArray<CatalogueEntry> Best, CatalogueMatchKind By, ImmutableArray<CatalogueEntry> Others)
{
    /// <summary>Lists the names of the <see cref="Others"/> that no closer match has, sorted.</summary>
    public IEnumerable<string> ListOtherNames() =>
        Others.Select(entry => entry.Model).Except(Best.Select(entry => entry.Model)).Order(StringComparer.Ordinal);
}

/// <summary>
/// The search rule of <c>find</c> and the dashboard; site.js applies it to a published site. Unlike
/// <see cref="ModelReferenceResolver"/>, which resolves a command's argument to one entry, it returns every entry that
/// may help someone with partial knowledge: part of a name, a former name, a commit or a dead URL.
/// </summary>
public static class CatalogueFuzzySearch
{
    // git shows seven characters of a commit.
    private const int MinCommitLength = 7;

    private static readonly char[] _separators = ['/', '-', '_', '.', ' ', ':', '@'];

    /// <summary>
    /// Finds entries by name, commit, info-hash, magnet link, URL or words. The best matches are those of the first
    /// <see cref="CatalogueMatchKind"/> that has any.
    /// </summary>
    /// <param name="text">The search text; an empty one matches nothing.</param>
    /// <param name="entries">The entries to search.</param>
    /// <param name="named">The entries that the caller has resolved the text to with their file lists, which alone
    /// show who has a quantisation or a file.</param>
    public static CatalogueSearchResult Find(
        string text, IReadOnlyCollection<CatalogueEntry> entries, params ImmutableArray<CatalogueEntry> named)
    {
        text = MagnetLink.Parse(text.Trim())?.InfoHashes.Last() ?? text.Trim();
        var address = ModelReference.Parse(text);
        var words = Array.ConvertAll(
            text.Split(default(char[]), StringSplitOptions.RemoveEmptyEntries), word => new SearchWord(word));
        var described = words.Length == 0 ? [] : entries.Where(entry => words.All(word => word.Describes(entry)))
            .ToImmutableArray();
        // ORG/NAME asks for a model, which the dataset of that name is no substitute for.
        var substitutes = described.RemoveAll(
            entry => entry.IsDataset && address.Name.Contains('/', StringComparison.Ordinal));
        var (by, best) = ListStages().Select(stage => (stage.By, Found: stage.Found.ToImmutableArray()))
            .FirstOrDefault(stage => !stage.Found.IsEmpty, (CatalogueMatchKind.Name, []));
        return new(best, by, [.. described.ExceptBy(best.Select(entry => entry.ModelId), entry => entry.ModelId)]);

        IEnumerable<(CatalogueMatchKind By, IEnumerable<CatalogueEntry> Found)> ListStages()
        {
            yield return (CatalogueMatchKind.Name, named.IsEmpty ? ModelReferenceResolver.Find(text, entries) : named);
            yield return (CatalogueMatchKind.Revision,
                entries.Where(entry => IsCommit(text, entry) || IsCommit(address.Revision, entry)));
            if (address.Revision.Length > 0)
                yield return (CatalogueMatchKind.OtherRevision, ModelReferenceResolver.Find(address.Name, entries));
            yield return (CatalogueMatchKind.Source, entries.Where(entry => HasSource(entry, address.Name)));
            yield return (CatalogueMatchKind.Words,
                substitutes.Where(entry => words.All(word => word.IsInLabel(entry))));
            yield return (CatalogueMatchKind.Relative,
                entries.Where(entry => ListRelatives(entry).Contains(address.Name, StringComparer.OrdinalIgnoreCase)));
            yield return (CatalogueMatchKind.Words, substitutes);
        }
    }

    /// <summary>Lists what a search finds an entry by, besides its name and commits. Some may be empty.</summary>
    public static IEnumerable<string> ListKeywords(CatalogueEntry entry) =>
    [
        entry.Repository, entry.Selection, entry.Licence, .. entry.Tags, .. entry.Aliases.Names,
        .. entry.Aliases.Commits.Select(one => one.Model).Concat(entry.Attachments.Select(one => one.Model)).Distinct(),
        ModelReference.IsAddress(entry.Source) ? ModelReference.Parse(entry.Source).Name : "",
        entry.WeightMetadata?.Architecture ?? "", entry.WeightMetadata?.Dtypes is [var most, ..] ? most.Dtype : "",
        .. ListRelatives(entry),
    ];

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

    /// <summary>Lists the names of the models that a model is derived from or requires.</summary>
    private static IEnumerable<string> ListRelatives(CatalogueEntry entry) =>
        entry.WeightMetadata?.Related is { } related
            ? related.DerivedFrom.Concat(related.Required.Select(needed => needed.Model)) : [];

    private static string[] SplitName(string name) => name.Split(_separators, StringSplitOptions.RemoveEmptyEntries);

    /// <summary>One word of a search. A link stands for the name in it.</summary>
    private sealed class SearchWord
    {
        private readonly string _text, _name;
        private readonly string[] _parts;

        public SearchWord(string text)
        {
            (_text, _name) = (text, ModelReference.Parse(text).Name is { Length: > 0 } name ? name : text);
            _parts = SplitName(_name);
        }

        public bool IsInLabel(CatalogueEntry entry) => IsInName(entry.Model) || IsIn(entry.Selection);

        public bool Describes(CatalogueEntry entry) =>
            IsInName(entry.Model) || IsCommit(_text, entry) || ListKeywords(entry).Any(IsIn);

        /// <summary>Whether the name contains the word, or has all of its parts: "8b_llama" fits Llama-3-8B.</summary>
        private bool IsInName(string name) =>
            IsIn(name) || _parts.All(part => SplitName(name).Contains(part, StringComparer.OrdinalIgnoreCase));

        private bool IsIn(string text) => text.Contains(_text, StringComparison.OrdinalIgnoreCase)
            || text.Contains(_name, StringComparison.OrdinalIgnoreCase);
    }
}
