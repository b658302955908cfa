namespace WeightSwarm.Core.Content.Models;

/// <summary>
/// Maps the names of early Hugging Face models, which had no organisation, to their current ones. Thousands of adapters
/// still use the old names.
/// </summary>
public static class LegacyModelNames
{
    private static readonly (string Organisation, string[] Models)[] _moved =
    [
        ("albert", ["albert-base-v1", "albert-base-v2", "albert-large-v2", "albert-xlarge-v2", "albert-xxlarge-v2"]),
        ("almanach", ["camembert-base"]),
        ("distilbert",
        [
            "distilbert-base-cased", "distilbert-base-multilingual-cased", "distilbert-base-uncased", "distilgpt2",
            "distilroberta-base",
        ]),
        ("FacebookAI",
        [
            "roberta-base", "roberta-large", "roberta-large-mnli", "xlm-roberta-base", "xlm-roberta-large",
        ]),
        ("google-bert",
        [
            "bert-base-cased", "bert-base-chinese", "bert-base-german-cased", "bert-base-multilingual-cased",
            "bert-base-multilingual-uncased", "bert-base-uncased", "bert-large-cased", "bert-large-uncased",
        ]),
        ("google-t5", ["t5-11b", "t5-3b", "t5-base", "t5-large", "t5-small"]),
        ("openai-community", ["gpt2", "gpt2-large", "gpt2-medium", "gpt2-xl", "openai-gpt"]),
        ("xlnet", ["xlnet-base-cased", "xlnet-large-cased"]),
    ];

    /// <summary>Returns the current ORG/MODEL for a legacy name, or the text unchanged.</summary>
    public static string Resolve(string text) =>
        _moved.FirstOrDefault(moved => moved.Models.Contains(text)).Organisation is { } organisation
            ? $"{organisation}/{text}" : text;
}
