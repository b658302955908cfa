using System.Text.RegularExpressions;

namespace WeightSwarm.Formats.Metadata;

/// <summary>The text of a permissive licence, compared without regard to case, layout and punctuation.</summary>
/// <remarks>
/// A file in the folder Licences has sections that "%%" separates: the titles, longest first; the terms; and passages
/// that may be left out. A name may replace the words in braces. The credits are in deploy/library-notices.txt.
/// </remarks>
internal sealed partial class StandardLicenceText
{
    private const string Folder = "Licences/";

    private readonly string[] _titles;

    // In each passage, fixed and replaceable parts alternate.
    private readonly string[][] _passages;

    private StandardLicenceText(string resource)
    {
        using var reader = new StreamReader(typeof(StandardLicenceText).Assembly.GetManifestResourceStream(resource)!);
        var sections = Respell(reader.ReadToEnd()).Split("\n%%\n");
        Id = resource[Folder.Length..];
        _titles = [.. sections[0].Split('\n').Select(ReduceTitle)];
        _passages = [.. sections[1..].Select(one => one.Split('{', '}').Select(part => Reduce(part).Text).ToArray())];
    }

    public static ImmutableArray<StandardLicenceText> All { get; } =
    [
        .. typeof(StandardLicenceText).Assembly.GetManifestResourceNames().Order(StringComparer.Ordinal)
            .Where(name => name.StartsWith(Folder, StringComparison.Ordinal))
            .Select(name => new StandardLicenceText(name)),
    ];

    /// <summary>The SPDX identifier.</summary>
    public string Id { get; }

    /// <summary>Whether a text has parts of this licence and copyright notices, and nothing else.</summary>
    public bool Matches(string text)
    {
        text = Respell(text);
        var hasPassage = false;
        foreach (var passage in _passages)
            if (Remove(passage, text) is { } rest)
                (text, hasPassage) = (rest, true);
        var heading = ReduceTitle(CopyrightNotice.RemoveAll(text));
        return heading.Length == 0 ? hasPassage
            : _titles.Aggregate(heading, (left, title) => left.Replace(title, "", StringComparison.Ordinal)) is [];
    }

    /// <summary>Returns a text without a passage; null if it does not have all of the passage.</summary>
    private static string? Remove(string[] passage, string text)
    {
        var (letters, offsets) = Reduce(text);
        var start = letters.IndexOf(passage[0], StringComparison.Ordinal);
        if (start < 0) return null;
        var end = start + passage[0].Length;
        for (var part = 2; part < passage.Length; part += 2)
        {
            var next = letters.IndexOf(passage[part], end, StringComparison.Ordinal);
            if (next < 0) return null;
            if (letters[end..next] != passage[part - 1] && !CopyrightNotice.IsName(text[offsets[end]..offsets[next]]))
                return null;
            end = next + passage[part].Length;
        }
        return $"{text[..offsets[start]]}\n{text[(offsets[end - 1] + 1)..]}";
    }

    /// <summary>Returns a text's letters and digits, apart from list markers, and the offset of each.</summary>
    private static (string Text, List<int> Offsets) Reduce(string text)
    {
        text = ListMarkerRegex().Replace(text, marker => new string(' ', marker.Length));
        List<int> offsets = [.. Enumerable.Range(0, text.Length).Where(at => CopyrightNotice.IsSignificant(text[at]))];
        return (new string([.. offsets.Select(at => char.ToUpperInvariant(text[at]))]), offsets);
    }

    private static string ReduceTitle(string text) =>
        string.Concat(TitleFillerRegex().Replace(text, "").Where(CopyrightNotice.IsSignificant)).ToUpperInvariant();

    private static string Respell(string text) => text
        .Replace("licence", "license", StringComparison.OrdinalIgnoreCase)
        .Replace("https:", "http:", StringComparison.Ordinal);

    [GeneratedRegex(@"(?<![\w.])([a-z1-9]|[ivx]{2,4})[.)](?!\w)")]
    private static partial Regex ListMarkerRegex();

    [GeneratedRegex(
        @"\b(the|this|model|is|released|licensed?|under|agreement|version|spdx|identifier)\b",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex TitleFillerRegex();
}
