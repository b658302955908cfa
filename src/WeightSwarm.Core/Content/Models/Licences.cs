using System.Collections.Immutable;
using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Core.Content.Models;

/// <summary>The result of parsing a licence.</summary>
/// <param name="Licence">The canonical spelling; null if invalid.</param>
/// <param name="Reason">The error, with suggestions; empty on success.</param>
/// <param name="Suggestions">Up to three identifiers close to an unknown one; otherwise empty.</param>
public sealed record LicenceResult(string? Licence, string Reason, ImmutableArray<string> Suggestions);

/// <summary>
/// Validates SPDX licence expressions (ISO/IEC 5962 annex D): identifiers, "+", WITH, AND, OR and parentheses, ignoring
/// case. Any LicenseRef- of letters, digits, '.' and '-' is accepted, because many models have custom licences.
/// </summary>
public static class Licences
{
    /// <summary>Maximum length of an expression, in characters.</summary>
    public const int Longest = 256;

    private const string Reference = "LicenseRef-";
    private static readonly string[] Operators = ["AND", "OR", "WITH"];
    private static readonly SortedDictionary<string, string> Identifiers = Table(LicenceList.Identifiers);
    private static readonly SortedDictionary<string, string> Exceptions = Table(LicenceList.Exceptions);
    private static readonly SortedDictionary<string, string> WeightLicences = Table(LicenceList.WeightLicences);

    /// <summary>Validates an expression or a single identifier.</summary>
    public static LicenceResult Check(string expression)
    {
        if (expression.Length > Longest)
            return Wrong($"the licence has {expression.Length} characters, more than {Longest}");
        if (string.IsNullOrWhiteSpace(expression))
            return Wrong("the licence is empty; give an SPDX identifier such as MIT");
        var canonical = new List<string>();
        var state = new Reading(0, true, false);
        foreach (var word in Words(expression))
            if (Take(word, ref state, canonical) is { } fault)
                return fault;
        if (state.WantsLicence) return Wrong($"the licence '{expression}' ends where another identifier is expected");
        if (state.Depth > 0) return Wrong($"the licence '{expression}' is missing a closing parenthesis");
        return new LicenceResult(Join(canonical), "", []);
    }

    private record struct Reading(int Depth, bool WantsLicence, bool WantsException);

    private static LicenceResult? Take(string word, ref Reading state, List<string> canonical)
    {
        var isOperator = Operators.Contains(word, StringComparer.OrdinalIgnoreCase);
        var opens = word == "(";
        if (state.WantsLicence != (opens || (!isOperator && word != ")")))
            return Wrong($"found '{word}' where {(state.WantsLicence ? "a licence" : "AND, OR or WITH")} is expected");
        if (opens && state.WantsException) return Wrong("found '(' where an exception is expected");
        state.Depth += opens ? 1 : word == ")" ? -1 : 0;
        if (state.Depth < 0) return Wrong("')' has no matching '('");
        var spelled = opens || word == ")" ? word : isOperator ? word.ToUpperInvariant() : null;
        if (spelled == "WITH" && canonical[^1] == ")")
            return Wrong("WITH must follow a licence, not a parenthesis");
        spelled ??= state.WantsException ? Known(Exceptions, word) : Identifier(word);
        if (spelled is null) return Unknown(word, state.WantsException);
        state.WantsLicence = opens || isOperator;
        state.WantsException = spelled == "WITH";
        canonical.Add(spelled);
        return null;
    }

    private static string? Identifier(string word)
    {
        if (Known(Identifiers, word) is { } identifier) return identifier;
        if (word.EndsWith('+') && Known(Identifiers, word[..^1]) is { } orLater) return orLater + "+";
        if (Known(WeightLicences, word) is { } weights) return weights;
        if (!word.StartsWith(Reference, StringComparison.OrdinalIgnoreCase)) return null;
        var rest = word[Reference.Length..];
        var isReference = rest.Length > 0 && rest.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-');
        return isReference ? Reference + rest : null;
    }

    private static LicenceResult Unknown(string word, bool isException)
    {
        var near = isException
            ? Nearest(word, Exceptions.Values)
            : Nearest(word, Identifiers.Values, WeightLicences.Values);
        var what = isException ? "exception" : "licence identifier";
        var remedy = isException ? "see spdx.org/licenses" : "for any other licence, use LicenseRef-NAME";
        return new LicenceResult(null, $"'{word}' is not an SPDX {what}; {Nearness.Question(near)}{remedy}", near);
    }

    private static ImmutableArray<string> Nearest(string word, params IEnumerable<string>[] lists)
    {
        var wanted = Bare(word);
        return Nearness.Of(
            wanted, lists.SelectMany(list => list).Where(id => HasVersionOf(id, word)),
            id => Nearness.Distance(wanted, Bare(id)));
    }

    /// <summary>Only suggests identifiers with the typed version: "llama5" is not a typo for llama3.</summary>
    private static bool HasVersionOf(string identifier, string word)
    {
        var wanted = Version(word);
        return wanted.Length == 0 || wanted == Version(identifier);
    }

    private static string Version(string identifier) =>
        string.Concat(identifier.Where(char.IsAsciiDigit)).TrimEnd('0');

    // Hugging Face names lack the LicenseRef- prefix, and users omit dashes and dots.
    private static string Bare(string identifier)
    {
        var rest = identifier.StartsWith(Reference, StringComparison.OrdinalIgnoreCase)
            ? identifier[Reference.Length..]
            : identifier;
        return new string([.. rest.Where(char.IsAsciiLetterOrDigit)]).ToUpperInvariant();
    }

    private static string[] Words(string expression) => expression
        .Replace("(", " ( ", StringComparison.Ordinal).Replace(")", " ) ", StringComparison.Ordinal)
        .Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);

    private static string Join(IEnumerable<string> words) => string.Join(' ', words)
        .Replace("( ", "(", StringComparison.Ordinal).Replace(" )", ")", StringComparison.Ordinal);

    private static string? Known(SortedDictionary<string, string> table, string word) => table.GetValueOrDefault(word);

    private static SortedDictionary<string, string> Table(string words)
    {
        var table = new SortedDictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var word in words.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)) table[word] = word;
        return table;
    }

    private static LicenceResult Wrong(string reason) => new(null, reason, []);
}
