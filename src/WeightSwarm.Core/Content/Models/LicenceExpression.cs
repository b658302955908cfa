using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Core.Content.Models;

/// <summary>
/// An immutable, parsed SPDX licence expression (ISO/IEC 5962 annex D), used to test whether a model's users are always
/// bound by a given licence. With AND all licences apply, with OR any one may be chosen, and AND binds tighter.
/// </summary>
public sealed class LicenceExpression
{
    private const string And = "and", Or = "or", With = "with", Open = "(", Close = ")";

    // Reverse Polish notation: lower-case licences, with each operator after its two operands.
    private readonly string[] _terms;
    private readonly bool _isValid;

    private LicenceExpression(string[] terms, bool isValid) => (_terms, _isValid) = (terms, isValid);

    /// <summary>Parses any text. If it is not a valid expression, only its identifiers are used.</summary>
    public static LicenceExpression Parse(string licence)
    {
        var words = SpdxLicenceValidator.Tokenise(AsciiCase.ToLower(licence));
        var terms = new List<string>(words.Length);
        var isValid = TryConvertToPostfix(JoinExceptions(words), terms) && IsWellFormed(terms);
        return new LicenceExpression([.. terms], isValid);
    }

    /// <summary>
    /// Whether a licence that matches the pattern applies whichever OR alternatives the user chooses. The pattern is in
    /// lower case, with <c>*</c> and <c>?</c> wildcards. For an invalid expression, returns whether any identifier
    /// matches.
    /// </summary>
    public bool RequiresLicence(string pattern) => Requires(term => Matches(pattern, term));

    /// <summary>Whether some choice of alternatives leaves only licences that match the lower-case patterns.</summary>
    public bool IsCoveredBy(IEnumerable<string> patterns) =>
        _isValid && !Requires(term => !patterns.Any(pattern => Matches(pattern, term)));

    private bool Requires(Func<string, bool> matches)
    {
        if (!_isValid) return _terms.Any(term => !IsOperator(term) && matches(term));
        var bound = new Stack<bool>();
        foreach (var term in _terms)
        {
            if (!IsOperator(term)) bound.Push(matches(term));
            else if (term == And) bound.Push(bound.Pop() | bound.Pop());
            else bound.Push(bound.Pop() & bound.Pop());
        }
        return bound.Pop();
    }

    private static bool IsOperator(string term) => term is And or Or;

    /// <summary>
    /// Whether a licence term matches a pattern. A pattern with no SPDX exception (WITH …) matches the licence with any
    /// exception; a pattern with one matches only that exception.
    /// </summary>
    private static bool Matches(string pattern, string term)
    {
        if (FileGlob.MatchesName(pattern, term)) return true;
        var exception = term.IndexOf(' ', StringComparison.Ordinal);
        return exception > 0 && FileGlob.MatchesName(pattern, term[..exception]);
    }

    private static List<string> JoinExceptions(string[] words)
    {
        var joined = new List<string>(words.Length);
        for (var i = 0; i < words.Length; i++)
        {
            var isException = words[i] == With && joined.Count > 0 && i + 1 < words.Length;
            if (!isException) joined.Add(words[i]);
            else joined[^1] += $" {With} {words[++i]}";
        }
        return joined;
    }

    /// <summary>Dijkstra's shunting-yard algorithm. Returns false if the parentheses are unbalanced.</summary>
    private static bool TryConvertToPostfix(List<string> words, List<string> terms)
    {
        var operators = new Stack<string>();
        var isValid = true;
        foreach (var word in words)
        {
            if (word == Open) operators.Push(word);
            else if (word == Close)
            {
                while (operators.Count > 0 && operators.Peek() != Open) terms.Add(operators.Pop());
                isValid &= operators.TryPop(out _);
            }
            else if (!IsOperator(word)) terms.Add(word);
            else
            {
                while (operators.TryPeek(out var top) && IsAppliedBefore(top, word))
                    terms.Add(operators.Pop());
                operators.Push(word);
            }
        }
        while (operators.TryPop(out var rest))
        {
            isValid &= rest != Open;
            if (rest != Open) terms.Add(rest);
        }
        return isValid;
    }

    private static bool IsAppliedBefore(string left, string right) => left == And || (left == Or && right == Or);

    /// <summary>Whether the terms form exactly one expression in reverse Polish notation.</summary>
    private static bool IsWellFormed(List<string> terms)
    {
        var depth = 0;
        foreach (var term in terms)
        {
            if (IsOperator(term) && depth < 2) return false;
            depth += IsOperator(term) ? -1 : 1;
        }
        return depth == 1;
    }
}
