namespace WeightSwarm.Core.Content.Models;

/// <summary>Recognises a licence from its text. Prefers no result to one that may be wrong.</summary>
public static class LicenceTextDetector
{
    /// <summary>Number of bytes to read from the start of a licence file to identify the licence.</summary>
    public const int MaxBytes = 64 << 10;

    private const string Mit = "MIT", MitGrant = "Permission is hereby granted, free of charge, to any person";

    // Many licences start like MIT and add a restriction, which needs a word that MIT does not have.
    private static readonly string[] _mitWords = SplitWords(
        """
        a above action all an and any are arising as associated authors be but charge claim conditions connection
        contract copies copy copyright damages deal dealings distribute do documentation event expat express files
        fitness following for free from furnished granted hereby holders implied in included including infringement is
        kind liability liable licence license limitation limited merchantability merge mit modify next no non
        noninfringement not notice obtaining of or other otherwise out paragraph particular permission permit person
        persons portions provided publish purpose reserved restriction rights sell shall so software subject sublicense
        substantial the this to tort use warranties warranty whether whom with without
        """);

    private static readonly string[] _copyrightPrefixes = ["Copyright", "(c)", "©"];

    // Restrictions that authors append to a permissive licence. Those contain none of these phrases.
    private static readonly string[] _riders =
    [
        "commons clause", "non-commercial", "noncommercial", "commercial use", "commercial purpose", "research only",
        "research purpose", "additional conditions", "acceptable use", "monthly active users", "use restrictions",
    ];

    /// <summary>Returns the SPDX identifier for the start of a licence text, or null if unrecognised.</summary>
    public static string? Identify(string text)
    {
        var lines = SplitLines(text);
        if (lines.IsEmpty) return null;
        // For example "Apache License", followed by a line "Version 2.0, January 2004".
        var version = lines.Length > 1 && lines[1].StartsWith("Version", StringComparison.OrdinalIgnoreCase)
            ? " " + lines[1].Split(',')[0] : "";
        return (LicenceNameParser.Parse(lines[0] + version).Licence
                ?? (text.Contains(MitGrant, StringComparison.Ordinal) ? Mit : null)) switch
        {
            Mit when !lines.All(IsMitLine) => null,
            "Apache-2.0" when HasRider(text) => null,
            var licence => licence,
        };
    }

    /// <summary>
    /// Returns the licence that all of a model's licence files state; null if there is none, one is unrecognised, or
    /// they differ, as when the code and the weights have separate terms.
    /// </summary>
    public static string? IdentifyAll(IEnumerable<string> texts) =>
        texts.Select(Identify).Distinct().ToList() is [var only] ? only : null;

    /// <summary>
    /// Whether a text that <see cref="Identify"/> does not recognise is evidently not a permissive licence, given as an
    /// SPDX identifier: it adds restrictions, changes MIT, or has the title of another licence. A notice is neither.
    /// </summary>
    public static bool DiffersFrom(string permissive, string text)
    {
        var lines = SplitLines(text);
        if (lines.IsEmpty) return false;
        var title = SplitWords(lines[0]);
        if (HasRider(text) || permissive == Mit && (HasWord(title, "modified") || AddsToMit(text))) return true;
        var family = permissive.StartsWith("CC", StringComparison.Ordinal) ? "Commons" : SplitWords(permissive)[0];
        var isTitle = title.Length > 1 && (HasWord(title, "license") || HasWord(title, "licence"));
        return isTitle && !HasWord(SplitWords(text), family);
    }

    // A heading, or a word or two such as the author's name, is not a condition.
    private static bool AddsToMit(string text) => text.IndexOf(MitGrant, StringComparison.Ordinal) is var start and >= 0
        && SplitWords(text[start..]).Where(word => !HasWord(_mitWords, word)).Distinct().Count() > 2;

    private static bool HasWord(string[] words, string word) => words.Contains(word, StringComparer.OrdinalIgnoreCase);

    private static bool HasRider(string text) =>
        _riders.Any(rider => text.Contains(rider, StringComparison.OrdinalIgnoreCase));

    private static ImmutableArray<string> SplitLines(string text) =>
    [
        .. text.Split('\n').Select(line => line.Trim().Trim('#', '*', '=', '-', ' ', '\uFEFF'))
            .Where(line => line.Length > 0),
    ];

    private static bool IsMitLine(string line) =>
        _copyrightPrefixes.Any(prefix => line.StartsWith(prefix, StringComparison.OrdinalIgnoreCase))
        || SplitWords(line).All(word => HasWord(_mitWords, word));

    private static string[] SplitWords(string text) =>
        string.Concat(text.Select(c => char.IsLetter(c) ? c : ' ')).Split(' ', StringSplitOptions.RemoveEmptyEntries);
}
