using System.Text.Json;
using System.Text.RegularExpressions;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Files;

namespace WeightSwarm.Formats.Metadata;

/// <summary>
/// Recognises a model's card, its licence, and the small files that loaders read. It goes by whole names, because an
/// extension such as .json or .txt says nothing about what a file holds.
/// </summary>
public static partial class LoaderFiles
{
    /// <summary>The folder in which transformers keeps a model's further chat templates.</summary>
    public const string TemplateFolder = "additional_chat_templates/";

    private static readonly string[] _documents =
        ["README.md", "model_card.md", "USE_POLICY.md", "USAGE_POLICY", ".gitattributes"];

    private static readonly string[] _configsWithCode =
    [
        "config.json", "preprocessor_config.json", "processor_config.json", "tokenizer_config.json",
        "video_preprocessor_config.json",
    ];

    private static readonly string[] _configs =
    [
        .. _configsWithCode, "adapter_config.json", "config.yaml", "config_sentence_transformers.json",
        "configuration.json", "genai_config.json", "generation_config.json", "hf_quant_config.json",
        "hyperparams.yaml", "model_index.json", "modular_model_index.json", "modules.json", "open_clip_config.json",
        "params", "params.json", "quant_config.json", "quantization_config.json", "quantize_config.json",
        "scheduler_config.json", "sentence_bert_config.json",
    ];

    private static readonly string[] _tokenizers =
    [
        "added_tokens.json", "merges.txt", "normalizer.json", "sentencepiece.bpe.model", "source.spm",
        "special_tokens_map.json", "spiece.model", "spm.model", "target.spm", "tekken.json", "tiktoken.model",
        "tokenizer.json", "tokenizer.model", "vocab.json", "vocab.txt",
    ];

    private static readonly string[] _templates =
        ["chat_template.jinja", "chat_template.json", "dialogue_template.json", "system", "template"];

    /// <summary>Whether a path has the name of a card, a licence, a configuration, a tokenizer or a template.</summary>
    public static bool IsKnownName(string path)
    {
        var name = ModelPath.GetFileName(path);
        var isDocument = _documents.Contains(name, StringComparer.OrdinalIgnoreCase) || LicenceRegex().IsMatch(name);
        var isConfig = _configs.Contains(name) || ModelFileNames.ClassifyByName(name) == ModelFileKind.ShardIndex;
        var isTokenizer = _tokenizers.Contains(name) || TokenizerRegex().IsMatch(name);
        var isNamedTemplate = path == TemplateFolder + name && ModelFileNames.GetExtension(name) == ".jinja";
        return isDocument || isConfig || isTokenizer || isNamedTemplate || _templates.Contains(name);
    }

    /// <summary>Whether a path is a configuration, a tokenizer, a template or the code of a model.</summary>
    public static bool MayBeLoaded(string path) => (IsKnownName(path) && !CompanionFileFinder.IsDocument(path))
        || CodeRegex().IsMatch(ModelPath.GetFileName(path));

    /// <summary>Whether a path is of the kind that "auto_map" can name.</summary>
    public static bool IsPython(string path) => path.EndsWith(".py", StringComparison.Ordinal);

    /// <summary>Whether a file is a configuration to pass to <see cref="ListNamedCode"/>, given its size.</summary>
    public static bool MayNameCode(string path, long bytes) =>
        bytes is > 0 and <= RelatedModelsReader.MaxBytes && _configsWithCode.Contains(ModelPath.GetFileName(path));

    /// <summary>
    /// Lists the paths of the Python files that a configuration's "auto_map" names in its own repository. A malformed
    /// configuration names none.
    /// </summary>
    public static List<string> ListNamedCode(string path, ReadOnlyMemory<byte> config)
    {
        var folder = path[..(path.LastIndexOf('/') + 1)];
        try
        {
            using var json = JsonDocument.Parse(NonFiniteNumberFilter.Apply(config));
            if (!json.RootElement.TryGetProperty("auto_map", out var map)) return [];
            return [.. ListStrings(map).Select(text => ClassRegex().Match(text)).Where(match => match.Success)
                .Select(match => $"{folder}{match.Groups["module"].Value}.py")];
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return [];
        }
    }

    // A tokenizer has a list of two classes, either of which may be null.
    private static IEnumerable<string> ListStrings(JsonElement element) => element.ValueKind switch
    {
        JsonValueKind.String => [element.GetString()!],
        JsonValueKind.Array => element.EnumerateArray().SelectMany(ListStrings),
        JsonValueKind.Object => element.EnumerateObject().SelectMany(property => ListStrings(property.Value)),
        _ => [],
    };

    // Stricter than the search for a model's licence, which also takes a name such as driver_licence_numbers.txt.
    [GeneratedRegex(
        @"^((MODEL|CODE|WEIGHTS)[-_])?(LICEN[CS]E|COPYING|NOTICE)([-_](MODEL|CODE|WEIGHTS))?(\.(txt|md))?$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex LicenceRegex();

    [GeneratedRegex(@"^(tokenizer\.model\.v\w+|[\w.-]+\.tiktoken)$")]
    private static partial Regex TokenizerRegex();

    [GeneratedRegex(@"^(modeling|configuration|tokenization|(image_)?processing)\w*\.py$")]
    private static partial Regex CodeRegex();

    [GeneratedRegex(@"^(?<module>\w+)\.\w+$")]
    private static partial Regex ClassRegex();
}
