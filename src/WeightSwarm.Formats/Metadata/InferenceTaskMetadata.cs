using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Formats.Metadata;

/// <summary>
/// A model's <c>pipeline_tag</c> and <c>library_name</c>, each empty if unknown. transformers needs both to create a
/// pipeline from only a model's name.
/// </summary>
public sealed record InferenceTaskMetadata(string PipelineTag, string Library)
{
    // Only the transformers class names that imply a single task.
    private static readonly (string Suffix, string Tag)[] _tasks =
    [
        ("ForCausalLM", "text-generation"), ("LMHeadModel", "text-generation"), ("ForMaskedLM", "fill-mask"),
        ("ForSequenceClassification", "text-classification"), ("ForTokenClassification", "token-classification"),
        ("ForImageClassification", "image-classification"), ("ForCTC", "automatic-speech-recognition"),
    ];

    /// <summary>Uses the model card's values, and infers missing ones from the model's files.</summary>
    /// <param name="card">Null if there is none, or if it is unavailable.</param>
    /// <param name="architecture">Such as LlamaForCausalLM; empty if unknown.</param>
    /// <param name="hasConfig">Whether the model has a config.json in its root folder.</param>
    public static InferenceTaskMetadata Create(ModelCard? card, string architecture, bool hasConfig) => new(
        card is { PipelineTag.Length: > 0 } ? card.PipelineTag
            : Array.Find(_tasks, task => architecture.EndsWith(task.Suffix, StringComparison.Ordinal)).Tag ?? "",
        card is { Library.Length: > 0 } ? card.Library : hasConfig ? "transformers" : "");

    /// <summary>Lists an entry's Hugging Face tags. If it records none, infers them from its weights.</summary>
    public static IEnumerable<string> ListTags(CatalogueEntry entry)
    {
        var weights = entry.WeightMetadata ?? new();
        // Only safetensors and GGUF headers give a parameter count, and GGUF architectures are in lower case.
        var format = weights.Parameters == 0 ? ""
            : weights.Architecture is [>= 'a' and <= 'z', ..] ? "gguf" : "safetensors";
        var task = Create(null, weights.Architecture, hasConfig: false).PipelineTag;
        return (entry.Tags.IsEmpty ? [format, task, task.Length > 0 ? "transformers" : ""] : entry.Tags)
            .Prepend($"license:{entry.Licence.ToLowerInvariant()}").Where(tag => tag.Length > 0)
            .Concat(weights.Related.DerivedFrom.Select(model => $"base_model:{model}"));
    }
}
