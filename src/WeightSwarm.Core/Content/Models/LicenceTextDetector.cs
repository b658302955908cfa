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

    // Restrictions that authors append to the Apache licence, which contains none of these phrases.
    private static readonly string[] _apacheRiders =
    [
        "commons clause", "non-commercial", "noncommercial", "commercial use", "commercial purpose", "research only",
        "research purpose", "additional conditions", "acceptable use",
    ];

    /// <summary>Returns the SPDX identifier for the start of a licence text, or null if unrecognised.</summary>
    public static string? Identify(string text)
    {
        var lines = text.Split('\n').Select(line => line.Trim().Trim('#', '*', '=', '-', ' ', '\uFEFF'))
            .Where(line => line.Length > 0).ToImmutableArray();
        if (lines.IsEmpty) return null;
        // For example "Apache License", followed by a line "Version 2.0, January 2004".
        var version = lines.Length > 1 && lines[1].StartsWith("Version", StringComparison.OrdinalIgnoreCase)
            ? " " + lines[1].Split(',')[0] : "";
        return (LicenceNameParser.Parse(lines[0] + version).Licence
                ?? (text.Contains(MitGrant, StringComparison.Ordinal) ? Mit : null)) switch
        {
            Mit when !lines.All(IsMitLine) => null,
            "Apache-2.0" when _apacheRiders.Any(rider => text.Contains(rider, StringComparison.OrdinalIgnoreCase)) =>
                null,
            var licence => licence,
        };
    }

    /// <summary>
    /// Returns the licence that all of a model's licence files state; null if there is none, one is unrecognised, or
    /// they differ, as when the code and the weights have separate terms.
    /// </summary>
    public static string? IdentifyAll(IEnumerable<string> texts) =>
        texts.Select(Identify).Distinct().ToList() is [var only] ? only : null;

    private static bool IsMitLine(string line) =>
        _copyrightPrefixes.Any(prefix => line.StartsWith(prefix, StringComparison.OrdinalIgnoreCase))
        || SplitWords(line).All(word => _mitWords.Contains(word, StringComparer.OrdinalIgnoreCase));

    private static string[] SplitWords(string text) =>
        string.Concat(text.Select(c => char.IsLetter(c) ? c : ' ')).Split(' ', StringSplitOptions.RemoveEmptyEntries);
}
