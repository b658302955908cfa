using System.Collections.Immutable;
using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Core.Content.Torrents;

namespace WeightSwarm.Core.Content.Models;

/// <summary>What of an entry is what somebody looks for.</summary>
public enum FoundBy
{
    /// <summary>Its name or its info-hash.</summary>
    Name,
    /// <summary>The commit or other name of its revision.</summary>
    Revision,
    /// <summary>Its name, where another revision was asked for.</summary>
    OtherRevision,
    /// <summary>Where it came from.</summary>
    Source,
    /// <summary>All words of the text stand in its name.</summary>
    Words,
    /// <summary>It was made from the model that is looked for, or needs it to run.</summary>
    Relative,
}

/// <summary>
/// Finds what is left of a model of which people know only something: a name that it had, a commit, or the address of a
/// page that is gone. Where <see cref="ModelSearch"/> tells which single entry a command means, this gives all that may
/// help, withdrawn entries too.
/// </summary>
public static class CatalogueFind
{
    // git shows seven characters of a commit.
    private const int MinCommit = 7;

    private static readonly char[] _separators = ['/', '-', '_', '.', ' ', ':', '@'];

    /// <summary>The entries that answer best, all for the same reason; empty when none does.</summary>
    /// <param name="text">A name, a commit, an info-hash, a magnet link or an address.</param>
    /// <param name="entries">The catalogue.</param>
    /// <param name="by">Why they were found.</param>
    public static ImmutableArray<Entry> Find(string text, IReadOnlyCollection<Entry> entries, out FoundBy by)
    {
        text = HashOf(text.Trim());
        foreach (var reason in Enum.GetValues<FoundBy>())
        {
            by = reason;
            if (Find(text, entries, reason) is { IsEmpty: false } found) return found;
        }
        by = default;
        return [];
    }

    /// <summary>Of a magnet link its info-hash; any other text as it is.</summary>
    private static string HashOf(string text)
    {
        const string Multihash = "1220";
        if (MagnetLink.Parse(text) is not { } link) return text;
        var hash = link.Hashes[^1].Split(':')[^1];
        return hash.Length > 64 ? hash[Multihash.Length..] : hash;
    }

    private static ImmutableArray<Entry> Find(string text, IReadOnlyCollection<Entry> entries, FoundBy by)
    {
        var address = ModelAddress.Of(text);
        return by switch
        {
            FoundBy.Name => ModelSearch.Find(text, entries),
            FoundBy.Revision => [.. entries.Where(entry => IsCommit(text, entry) || IsCommit(address.Revision, entry))],
            FoundBy.OtherRevision => address.Revision.Length > 0 ? ModelSearch.Find(address.Name, entries) : [],
            FoundBy.Source => [.. entries.Where(entry => CameFrom(entry, address.Name))],
            FoundBy.Words => OfWords(WordsOf(address.Name), entries),
            _ => [.. entries.Where(entry => IsRelative(entry.Facts?.Related, address.Name))],
        };
    }

    private static bool IsCommit(string text, Entry entry) =>
        text.Length >= MinCommit && entry.Revision.StartsWith(text, StringComparison.OrdinalIgnoreCase);

    private static bool CameFrom(Entry entry, string name) =>
        name.Contains('/', StringComparison.Ordinal) && (Names(entry.Source, name) || Names(entry.Origin, name));

    /// <summary>Whether an address leads to a model of this name, and not to one whose name only begins like it.
    /// </summary>
    private static bool Names(string address, string name) =>
        ModelAddress.Of(address).Name.Equals(name, StringComparison.OrdinalIgnoreCase);

    private static ImmutableArray<Entry> OfWords(string[] words, IReadOnlyCollection<Entry> entries) =>
        words.Length == 0 ? [] : [.. entries.Where(entry =>
        {
            var own = WordsOf(entry.Model);
            return words.All(word => own.Contains(word, StringComparer.OrdinalIgnoreCase));
        })];

    private static string[] WordsOf(string name) => name.Split(_separators, StringSplitOptions.RemoveEmptyEntries);

    private static bool IsRelative(RelatedModels? related, string name) => related is not null &&
        related.MadeFrom.Concat(related.Needed.Select(needed => needed.Model))
            .Contains(name, StringComparer.OrdinalIgnoreCase);
}
