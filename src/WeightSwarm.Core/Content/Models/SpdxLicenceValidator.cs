using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Core.Content.Models;

/// <summary>The result of parsing a licence.</summary>
/// <param name="Licence">The canonical spelling; null if invalid.</param>
/// <param name="Reason">The error, with suggestions; empty on success.</param>
/// <param name="Suggestions">Up to three identifiers close to an unknown one; otherwise empty.</param>
public sealed record LicenceParseResult(string? Licence, string Reason, ImmutableArray<string> Suggestions);

/// <summary>
/// Validates SPDX licence expressions (ISO/IEC 5962 annex D): identifiers, "+", WITH, AND, OR and parentheses, ignoring
/// case. Any LicenseRef- of letters, digits, '.' and '-' is accepted, because many models have custom licences.
/// </summary>
public static class SpdxLicenceValidator
{
    /// <summary>Maximum length of an expression, in characters.</summary>
    public const int MaxLength = 256;

    private const string ReferencePrefix = "LicenseRef-";
    private static readonly string[] _operators = ["AND", "OR", "WITH"];
    private static readonly SortedDictionary<string, string> _identifiers = BuildTable(SpdxLicenceList.Identifiers);
    private static readonly SortedDictionary<string, string> _exceptions = BuildTable(SpdxLicenceList.Exceptions);
    private static readonly SortedDictionary<string, string> _weightLicences =
        BuildTable(SpdxLicenceList.WeightLicences);

    /// <summary>Validates an expression or a single identifier.</summary>
    public static LicenceParseResult Check(string expression)
    {
        if (expression.Length > MaxLength)
            return Fail($"the licence has {expression.Length} characters, more than {MaxLength}");
        if (string.IsNullOrWhiteSpace(expression))
            return Fail("the licence is empty; give an SPDX identifier such as MIT");
        var canonical = new List<string>();
        var state = new ParseState(0, true, false);
        foreach (var word in Tokenise(expression))
            if (ConsumeToken(word, ref state, canonical) is { } error)
                return error;
        if (state.ExpectsLicence) return Fail($"the licence '{expression}' ends where another identifier is expected");
        if (state.Depth > 0) return Fail($"the licence '{expression}' is missing a closing parenthesis");
        return new LicenceParseResult(Join(canonical), "", []);
    }

    private record struct ParseState(int Depth, bool ExpectsLicence, bool ExpectsException);

    private static LicenceParseResult? ConsumeToken(string word, ref ParseState state, List<string> canonical)
    {
        var isOperator = _operators.Contains(word, StringComparer.OrdinalIgnoreCase);
        var opens = word == "(";
        var startsOperand = !isOperator && word != ")";
        if (state.ExpectsLicence != startsOperand)
            return Fail($"found '{word}' where {(state.ExpectsLicence ? "a licence" : "AND, OR or WITH")} is expected");
        if (opens && state.ExpectsException) return Fail("found '(' where an SPDX exception is expected");
        state.Depth += opens ? 1 : word == ")" ? -1 : 0;
        if (state.Depth < 0) return Fail("')' has no matching '('");
        var spelled = opens || word == ")" ? word : isOperator ? word.ToUpperInvariant() : null;
        if (spelled == "WITH" && canonical[^1] == ")")
            return Fail("WITH must follow a licence, not a parenthesis");
        spelled ??= state.ExpectsException ? _exceptions.GetValueOrDefault(word) : FindIdentifier(word);
        if (spelled is null) return CreateUnknownError(word, state.ExpectsException);
        state.ExpectsLicence = opens || isOperator;
        state.ExpectsException = spelled == "WITH";
        canonical.Add(spelled);
        return null;
    }

    private static string? FindIdentifier(string word)
    {
        if (_identifiers.GetValueOrDefault(word) is { } identifier) return identifier;
        if (word.EndsWith('+') && _identifiers.GetValueOrDefault(word[..^1]) is { } orLater) return orLater + "+";
        if (_weightLicences.GetValueOrDefault(word) is { } weights) return weights;
        if (!word.StartsWith(ReferencePrefix, StringComparison.OrdinalIgnoreCase)) return null;
        var rest = word[ReferencePrefix.Length..];
        var isReference = rest.Length > 0 && rest.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-');
        return isReference ? ReferencePrefix + rest : null;
    }

    private static LicenceParseResult CreateUnknownError(string word, bool isException)
    {
        var suggestions = isException
            ? Suggest(word, _exceptions.Values)
            : Suggest(word, _identifiers.Values, _weightLicences.Values);
        var kind = isException ? "exception" : "licence identifier";
        var remedy = isException ? "see spdx.org/licenses" : "for any other licence, use LicenseRef-NAME";
        return new LicenceParseResult(null,
            $"'{word}' is not an SPDX {kind}; {NameSuggestions.FormatQuestion(suggestions)}{remedy}", suggestions);
    }

    private static ImmutableArray<string> Suggest(string word, params IEnumerable<string>[] lists)
    {
        var wanted = Normalise(word);
        return NameSuggestions.Find(
            wanted, lists.SelectMany(list => list).Where(id => HasSameVersion(id, word)),
            id => NameSuggestions.ComputeDistance(wanted, Normalise(id)));
    }

    /// <summary>
    /// Whether a licence identifier has the version number that the user typed, so that it can be suggested as a
    /// correction. For example, "llama5" is not a typo for llama3.
    /// </summary>
    private static bool HasSameVersion(string identifier, string word)
    {
        var wanted = GetVersion(word);
        return wanted.Length == 0 || wanted == GetVersion(identifier);
    }

    private static string GetVersion(string identifier) =>
        string.Concat(identifier.Where(char.IsAsciiDigit)).TrimEnd('0');

    // Hugging Face names lack the LicenseRef- prefix, and users omit dashes and dots.
    private static string Normalise(string identifier)
    {
        var rest = identifier.StartsWith(ReferencePrefix, StringComparison.OrdinalIgnoreCase)
            ? identifier[ReferencePrefix.Length..]
            : identifier;
        return new string([.. rest.Where(char.IsAsciiLetterOrDigit)]).ToUpperInvariant();
    }

    internal static string[] Tokenise(string expression) => expression
        .Replace("(", " ( ", StringComparison.Ordinal).Replace(")", " ) ", StringComparison.Ordinal)
        .Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);

    private static string Join(IEnumerable<string> words) => string.Join(' ', words)
        .Replace("( ", "(", StringComparison.Ordinal).Replace(" )", ")", StringComparison.Ordinal);

    private static SortedDictionary<string, string> BuildTable(string words)
    {
        var table = new SortedDictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var word in words.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)) table[word] = word;
        return table;
    }

    private static LicenceParseResult Fail(string reason) => new(null, reason, []);
}
