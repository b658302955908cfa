using System.Text.RegularExpressions;

namespace WeightSwarm.Core.Content.Models;

/// <summary>
/// Maps the names of early Hugging Face models, which had no organisation, to their current ones. Thousands of adapters
/// still use the old names.
/// </summary>
public static class LegacyModelNames
{
    private static readonly (string Organisation, string Models)[] _moved =
    [
        ("albert", "albert-(base|x?x?large)-v[12]"),
        ("almanach", "camembert-base"),
        ("distilbert", "distilgpt2|distilroberta-base|distilbert-base-((german|multilingual)-cased|" +
            "(un)?cased(-distilled-squad)?|uncased-finetuned-sst-2-english)"),
        ("FacebookAI", @"roberta-(base|large(-mnli)?)|xlm-roberta-(base|large(-finetuned-conll0[23]-\w+)?)|" +
            @"xlm-[cm]lm-[\w-]+"),
        ("google-bert", "bert-base-(chinese|german-cased|(multilingual-|german-dbmdz-)?(un)?cased|" +
            "cased-finetuned-mrpc)|bert-large-(un)?cased(-whole-word-masking(-finetuned-squad)?)?"),
        ("google-t5", "t5-(small|base|large|3b|11b)"),
        ("openai-community", "gpt2(-medium|-large|-xl)?|openai-gpt|roberta-(base|large)-openai-detector"),
        ("Salesforce", "ctrl"),
        ("transfo-xl", "transfo-xl-wt103"),
        ("xlnet", "xlnet-(base|large)-cased"),
    ];

    /// <summary>Returns the current ORG/MODEL for a legacy name in any case, or the text unchanged.</summary>
    public static string Resolve(string text)
    {
        if (text.Contains('/', StringComparison.Ordinal)) return text;
        var name = text.ToLowerInvariant();
        return _moved.Where(moved => Regex.IsMatch(name, $@"^({moved.Models})\z"))
            .Select(moved => $"{moved.Organisation}/{name}").FirstOrDefault(text);
    }
}
