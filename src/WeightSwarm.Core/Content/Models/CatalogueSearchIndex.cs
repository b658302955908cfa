using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Core.Content.Models;

/// <summary>
/// An immutable index that speeds up <see cref="CatalogueFuzzySearch"/> by narrowing the model catalogue to a few
/// candidates. It indexes the words in model names, hash prefixes, and the names of sources and related models. Each
/// term is hashed and takes eight bytes; a hash collision only adds a candidate.
/// </summary>
public sealed class CatalogueSearchIndex
{
    // Sorted. The upper half is a term's hash, and the lower half the position of an entry that has the term.
    private readonly ulong[] _postings;

    /// <summary>Indexes catalogue entries.</summary>
    public CatalogueSearchIndex(ImmutableArray<CatalogueEntry> entries)
    {
        Entries = entries;
        _postings = [.. entries.SelectMany((entry, at) => ListTerms(entry).Select(term => Hash(term) | (uint)at))
            .Distinct()];
        Array.Sort(_postings);
    }

    /// <summary>The indexed entries.</summary>
    public ImmutableArray<CatalogueEntry> Entries { get; }

    /// <summary>Returns the same result as <see cref="CatalogueFuzzySearch"/> on all <see cref="Entries"/>.</summary>
    public ImmutableArray<CatalogueEntry> Find(string text, out CatalogueMatchKind by) =>
        CatalogueFuzzySearch.Find(text, ListCandidates(text), out by);

    /// <summary>Lists the catalogue entries that may match the search text, in their original order.</summary>
    internal List<CatalogueEntry> ListCandidates(string text)
    {
        text = CatalogueFuzzySearch.ExtractInfoHash(text.Trim());
        var address = ModelReference.Parse(text);
        string[] terms =
        [
            ModelPath.GetFileName(text.Split('@')[0]),
            ModelPath.GetFileName(DatasetName.ToCatalogueName(address.Name)),
            // The search parses a name again if its revision is unknown.
            ModelPath.GetFileName(ModelReference.Parse(address.Name).Name),
            address.Name, GetStart(text), GetStart(address.Name), GetStart(address.Revision),
            ModelPath.GetFileName(address.SplitTag().Reference.Name),
            // A match by words has all of them, so the rarest is enough.
            CatalogueFuzzySearch.SplitWords(address.Name).MinBy(word => FindPostings(word).Count) ?? "",
        ];
        return [.. terms.SelectMany(term => FindPostings(term)).Select(posting => (int)(uint)posting).Distinct().Order()
            .Select(at => Entries[at])];
    }

    private static IEnumerable<string> ListTerms(CatalogueEntry entry) => CatalogueFuzzySearch.SplitWords(entry.Model)
        .Concat(CatalogueFuzzySearch.ListRelatives(entry))
        .Concat(entry.Aliases.Names.Select(ModelPath.GetFileName))
        .Concat(entry.Aliases.Commits.Select(one => ModelPath.GetFileName(one.Model)))
        .Concat(entry.Aliases.Commits.Select(one => one.Commit).Concat(entry.Aliases.Torrents).Select(GetStart))
        .Concat(entry.Attachments.SelectMany(one => new[] { ModelPath.GetFileName(one.Model), GetStart(one.Revision) }))
        .Concat([
            ModelPath.GetFileName(entry.Model), GetStart(entry.Revision),
            GetStart(entry.ModelId.ToString()), GetStart(Convert.ToHexString(entry.InfoHashV1.AsSpan())),
            ModelReference.Parse(entry.Source).Name, ModelReference.Parse(entry.Origin).Name,
        ])
        .Where(term => term.Length > 0);

    private static string GetStart(string hash) => hash[..Math.Min(hash.Length, CatalogueFuzzySearch.MinCommitLength)];

    private ArraySegment<ulong> FindPostings(string term)
    {
        // No posting has the largest position, so the second search always ends just after the term's postings.
        var (start, end) = (Array.BinarySearch(_postings, Hash(term)),
            ~Array.BinarySearch(_postings, Hash(term) | uint.MaxValue));
        if (start < 0) start = ~start;
        return new ArraySegment<ulong>(_postings, start, end - start);
    }

    /// <summary>Computes FNV-1a, in the upper 32 bits. Terms that differ only in case have the same hash.</summary>
    private static ulong Hash(string term)
    {
        var hash = 2_166_136_261;
        foreach (var letter in term)
            hash = unchecked((hash ^ (char.IsAscii(letter) ? letter | 0x20u : 0x80u)) * 16_777_619);
        return (ulong)hash << 32;
    }
}
