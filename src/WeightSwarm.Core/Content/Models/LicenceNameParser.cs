using System.Text.RegularExpressions;
using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Core.Content.Models;

/// <summary>
/// Parses informal licence names such as "apache-2.0", "Apache License, Version 2.0", "CC BY-NC 4.0", "GPLv3" and
/// "openrail++". Accepts unambiguous names and suggests the closest identifiers for others.
/// </summary>
public static partial class LicenceNameParser
{
    /// <summary>
    /// NAME=IDENTIFIER pairs for the Hugging Face licence names that <see cref="SpdxLicenceList"/> lacks. A licence
    /// family such as "bsd" becomes "LicenseRef-bsd", because the exact licence is unknown.
    /// </summary>
    private const string HubAliases =
        """
        bsd=LicenseRef-bsd cc=LicenseRef-cc gfdl=LicenseRef-gfdl gpl=LicenseRef-gpl lgpl=LicenseRef-lgpl
        c-uda=C-UDA-1.0 odc-by=ODC-By-1.0 odbl=ODbL-1.0 pddl=PDDL-1.0 lgpl-lr=LGPLLR
        openrail++=LicenseRef-openrail-plus-plus openmdw-1.0=OpenMDW-1.0 openmdw-1.1=LicenseRef-openmdw-1.1
        deepfloyd-if-license=LicenseRef-deepfloyd-if grok2-community=LicenseRef-grok2-community
        fair-noncommercial-research-license=LicenseRef-fair-noncommercial-research
        unknown=LicenseRef-unknown other=LicenseRef-other
        """;

    // Common aliases, in normalised key form.
    private const string CommonAliases =
        """
        expat=MIT mit-x-11=MIT cc-0=CC0-1.0 cc-zero=CC0-1.0 cc-zero-1=CC0-1.0
        new-bsd=BSD-3-Clause modified-bsd=BSD-3-Clause revised-bsd=BSD-3-Clause 3-clause-bsd=BSD-3-Clause
        bsd-3=BSD-3-Clause bsd-new=BSD-3-Clause simplified-bsd=BSD-2-Clause 2-clause-bsd=BSD-2-Clause
        bsd-2=BSD-2-Clause boost=BSL-1.0 boost-1=BSL-1.0 asl-2=Apache-2.0
        bsd-2-clause-simplified=BSD-2-Clause bsd-3-clause-new=BSD-3-Clause bsd-3-clause-new-or-revised=BSD-3-Clause
        bigscience-rail-1=LicenseRef-bigscience-bloom-rail-1.0 mistral-research=LicenseRef-mistral-mrl
        mistral-ai-research=LicenseRef-mistral-mrl mistral-ai-non-production=LicenseRef-mistral-mnpl
        openrail-m=LicenseRef-openrail openrail-plus-plus-m=LicenseRef-openrail-plus-plus
        creativeml-openrail-plus-plus-m=LicenseRef-openrail-plus-plus tongyi-qwen=LicenseRef-tongyi-qianwen
        """;

    // Phrases and their abbreviations in identifiers, longest first.
    private static readonly (string Phrase, string Short)[] _phrases =
    [
        ("gnu affero general public", "agpl"), ("gnu lesser general public", "lgpl"), ("gnu general public", "gpl"),
        ("affero general public", "agpl"), ("lesser general public", "lgpl"), ("general public", "gpl"),
        ("gnu free documentation", "gfdl"), ("european union public", "eupl"), ("mozilla public", "mpl"),
        ("eclipse public", "epl"), ("educational community", "ecl"), ("academic free", "afl"),
        ("open software", "osl"), ("creative commons", "cc"), ("attribution", "by"), ("non commercial", "nc"),
        ("noncommercial", "nc"), ("share alike", "sa"), ("sharealike", "sa"), ("no derivatives", "nd"),
        ("noderivatives", "nd"), ("noderivs", "nd"), ("meta llama", "llama"), ("apache software", "apache"),
        ("open rail", "openrail"), ("sil open font", "ofl"), ("open font", "ofl"), ("stability ai", "stabilityai"),
    ];

    private static readonly string[] _fillers =
    [
        "the", "license", "licence", "licensed", "under", "agreement", "version", "ver", "v", "terms", "of", "use",
        "gnu", "international", "unported", "generic", "universal", "deed",
        "software", "public",
    ];

    // Words that apply to so many licences that no suggestion is useful.
    private static readonly string[] _vagueWords =
    [
        "none", "no", "custom", "own", "proprietary", "commercial", "nc", "non", "research", "only", "free", "open",
        "private", "public", "internal", "see", "file", "all", "rights", "reserved",
    ];

    private static readonly SortedDictionary<string, string> _hubAliases = ParseTable(HubAliases);
    private static readonly SortedDictionary<string, string> _known = BuildKnownByKey();

    /// <summary>
    /// Converts an informal licence name to its SPDX form. Errors are returned in the same way as by
    /// <see cref="SpdxLicenceValidator.Check"/>.
    /// </summary>
    public static LicenceParseResult Parse(string text)
    {
        var strict = SpdxLicenceValidator.Check(text);
        if (strict.Licence is not null || text.Length > SpdxLicenceValidator.MaxLength) return strict;
        var plain = text.Trim().Trim('"', '\'', '.', ',').Trim();
        if (plain.Length == 0) return strict;
        if ((_hubAliases.GetValueOrDefault(plain) ?? FindByUrl(plain)) is { } identifier) return Accept(identifier);
        var key = NormaliseKey(plain);
        if (key.Split('-').All(word => word.Length == 0 || _vagueWords.Contains(word)))
            return CreateUnknownError(plain, []);
        if (_known.TryGetValue(key, out identifier!)) return Accept(identifier);
        if (_known.TryGetValue(key.Replace("-community", "", StringComparison.Ordinal), out identifier!))
            return Accept(identifier);
        return ParseCompound(plain) ?? SuggestAlternatives(plain, key, strict);
    }

    /// <summary>Parses "MIT and Apache 2.0" or "Apache 2.0 with LLVM exception"; null if a part is ambiguous.</summary>
    private static LicenceParseResult? ParseCompound(string text)
    {
        if (text.AsSpan().ContainsAny('(', ')') || OperatorRegex().Match(text) is not { Success: true } operatorMatch)
            return null;
        var (left, right) = (text[..operatorMatch.Index], text[(operatorMatch.Index + operatorMatch.Length)..].Trim());
        var isException = operatorMatch.Value.Trim().Equals("with", StringComparison.OrdinalIgnoreCase);
        if (Parse(left).Licence is not { } first) return null;
        var second = isException ? right.Replace(' ', '-') : Parse(right).Licence;
        return second is not null
            && SpdxLicenceValidator.Check($"{first}{operatorMatch.Value}{second}") is { Licence: not null } combined
            ? combined
            : null;
    }

    /// <summary>
    /// Parses a model card's licence. All its "license" values (at least one) apply together. For "other",
    /// <paramref name="name"/> is used, which is the card's "license_name" and may be empty.
    /// </summary>
    public static LicenceParseResult ParseCard(IReadOnlyList<string> licences, string name)
    {
        static bool IsPlaceholder(string licence) => licence.Equals("other", StringComparison.OrdinalIgnoreCase)
            || licence.Equals("unknown", StringComparison.OrdinalIgnoreCase);
        var isOther = licences is [var only] && IsPlaceholder(only);
        if (isOther && name.Length > 0) return ParseCustomName(name);
        var read = licences.Select(Parse).ToList();
        if (read.Find(result => result.Licence is null) is { } invalid) return invalid;
        var all = read.Select(result => result.Licence!).Distinct(StringComparer.Ordinal).ToList();
        return Accept(all is [var one] ? one : string.Join(" AND ", all.Select(Parenthesise)));
    }

    private static LicenceParseResult ParseCustomName(string name)
    {
        if (Parse(name) is { Licence: not null } known) return known;
        var letters = new StringBuilder();
        foreach (var c in name.Trim())
            if (char.IsAsciiLetterOrDigit(c) || c == '.') letters.Append(c);
            else if (letters.Length > 0 && letters[^1] != '-') letters.Append('-');
        var reference = letters.ToString().Trim('-', '.');
        return SpdxLicenceValidator.Check(reference.Length == 0 ? "LicenseRef-other" : $"LicenseRef-{reference}");
    }

    private static string Parenthesise(string licence) =>
        licence.Contains(" OR ", StringComparison.Ordinal) ? $"({licence})" : licence;

    private static string? FindByUrl(string text)
    {
        if (!text.Contains("://", StringComparison.Ordinal)) return null;
        var path = text[(text.IndexOf("://", StringComparison.Ordinal) + 3)..].TrimEnd('/');
        if (CreativeCommonsRegex().Match(path) is { Success: true } cc)
            return _known.GetValueOrDefault(NormaliseKey($"cc-{cc.Groups[1].Value}-{cc.Groups[2].Value}"));
        if (path.Contains("apache.org/licenses/LICENSE-2.0", StringComparison.OrdinalIgnoreCase)) return "Apache-2.0";
        var last = path[(path.LastIndexOf('/') + 1)..];
        return path.Contains("opensource.org/license", StringComparison.OrdinalIgnoreCase) ||
            path.Contains("spdx.org/licenses", StringComparison.OrdinalIgnoreCase)
            ? _known.GetValueOrDefault(NormaliseKey(last.Replace(".html", "", StringComparison.OrdinalIgnoreCase)))
            : null;
    }

    private static LicenceParseResult SuggestAlternatives(string text, string key, LicenceParseResult strict)
    {
        // A name such as "cc-by-nc" lacks a version; the newest is the most likely.
        var family = _known.Where(pair => pair.Key.StartsWith(key + "-", StringComparison.Ordinal) &&
                pair.Key.Skip(key.Length + 1).All(c => char.IsAsciiDigit(c) || c == '.'))
            .OrderByDescending(pair => pair.Key, StringComparer.Ordinal).Select(pair => pair.Value).Take(3).ToList();
        // The strict parser's suggestions use only the first word, unless SPDX operators join the words.
        var isExpression = OperatorRegex().IsMatch(text) || !text.Contains(' ', StringComparison.Ordinal);
        if (family.Count == 0 && isExpression && !strict.Suggestions.IsEmpty) return strict;
        return CreateUnknownError(text, family.Count > 0 ? [.. family] : SpdxLicenceValidator.Check(key).Suggestions);
    }

    private static LicenceParseResult CreateUnknownError(string text, ImmutableArray<string> suggestions)
    {
        const string Remedy = "for any other licence, use LicenseRef-NAME";
        return new LicenceParseResult(
            null, $"'{text}' is not a known licence; {NameSuggestions.FormatQuestion(suggestions)}{Remedy}",
            suggestions);
    }

    /// <summary>Builds a lookup key: "GPLv3" and "GNU General Public License v3.0" both become "gpl-3".</summary>
    private static string NormaliseKey(string text)
    {
        text = text.Replace("++", " plus plus ", StringComparison.Ordinal).Trim();
        text = VersionPrefixRegex().Replace(OrLaterRegex().Replace(text, " orlater"), " ");
        var words = string.Join(' ', WordRegex().Matches(AsciiCase.ToLower(text)).Select(match => match.Value));
        foreach (var (phrase, abbreviation) in _phrases)
            words = $" {words} ".Replace($" {phrase} ", $" {abbreviation} ", StringComparison.Ordinal).Trim();
        var parts = words.Split(' ').Where(word => !_fillers.Contains(word)).Select(NormaliseVersion).ToList();
        // "MIT License (MIT)"
        if (parts.Count == 2 && parts[0] == parts[1]) parts.RemoveAt(1);
        return string.Join('-', parts);
    }

    // 2, 2.0 and 2.0.0 are the same version.
    private static string NormaliseVersion(string word)
    {
        while (word.EndsWith(".0", StringComparison.Ordinal)) word = word[..^2];
        return word;
    }

    private static SortedDictionary<string, string> BuildKnownByKey()
    {
        var known = new SortedDictionary<string, string>(StringComparer.Ordinal);
        var ambiguous = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var identifier in Split(SpdxLicenceList.Identifiers).Concat(Split(SpdxLicenceList.WeightLicences)))
        {
            var key = NormaliseKey(identifier.Replace("LicenseRef-", "", StringComparison.Ordinal));
            if (key.Length == 0 || !known.TryAdd(key, identifier)) ambiguous.Add(key);
        }
        foreach (var key in ambiguous) known.Remove(key);
        foreach (var (key, identifier) in ParseTable(CommonAliases)) known[key] = identifier;
        return known;
    }

    private static SortedDictionary<string, string> ParseTable(string text)
    {
        var table = new SortedDictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var pair in Split(text))
            table[pair[..pair.IndexOf('=', StringComparison.Ordinal)]] =
                pair[(pair.IndexOf('=', StringComparison.Ordinal) + 1)..];
        return table;
    }

    private static string[] Split(string text) => text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);

    private static LicenceParseResult Accept(string licence) => new(licence, "", []);

    [GeneratedRegex(@"\s(and|or|with)\s", RegexOptions.IgnoreCase)]
    private static partial Regex OperatorRegex();

    [GeneratedRegex(@"[a-z]+|[0-9]+(\.[0-9]+)*")]
    private static partial Regex WordRegex();

    [GeneratedRegex(@"\+$|,?[\s-]*\bor[\s-](any[\s-])?later([\s-]version)?$", RegexOptions.IgnoreCase)]
    private static partial Regex OrLaterRegex();

    // GPLv3, v2.0
    [GeneratedRegex(@"v\.?(?=[0-9])", RegexOptions.IgnoreCase)]
    private static partial Regex VersionPrefixRegex();

    [GeneratedRegex(@"creativecommons\.org/licenses/([a-z-]+)/([0-9]\.[0-9])", RegexOptions.IgnoreCase)]
    private static partial Regex CreativeCommonsRegex();
}
