using System.Text;
using System.Text.Json;
using WeightSwarm.Core.Content.Formats;

namespace WeightSwarm.Core.Content.Metadata;

/// <summary>
/// Determines from a model's card and config files which other models it requires and which it was derived from. An
/// adapter requires its base model; configs may name another repository's tokenizer, encoder or code.
/// </summary>
/// <param name="name">The model's own ORG/MODEL name, which is excluded from the result.</param>
/// <param name="paths">The paths of all its files.</param>
public sealed class RelatedReader(string name, IReadOnlyCollection<string> paths)
{
    /// <summary>Maximum size of a config file that is read, in bytes.</summary>
    public const int MaxBytes = 4 << 20;
    /// <summary>Maximum number of config files read.</summary>
    public const int MaxFiles = 16;

    private const string BaseModel = "base-model", Tokenizer = "tokenizer", Pipeline = "config.yaml";

    private static readonly string[] _settings =
    [
        "adapter_config.json", "config.json", "modular_model_index.json", "modules.json", "preprocessor_config.json",
        "processor_config.json", "tokenizer_config.json",
    ];

    /// <summary>Keys of config.json that name another repository, with the component it supplies.</summary>
    private static readonly (string Key, string Part)[] _keys =
    [
        ("mm_vision_tower", "vision-encoder"), ("vision_tower", "vision-encoder"),
        ("mm_audio_tower", "audio-encoder"), ("mm_audio_encoder", "audio-encoder"), ("audio_tower", "audio-encoder"),
        ("speech_encoder", "audio-encoder"), ("audio_model_id", "audio-encoder"),
        ("text_model_id", "language-model"),
    ];

    private static readonly string[] _pipelineParts = ["embedding", "plda", "segmentation"];
    private static readonly string[] _tokenizerKeys = ["tokenizer_name", "tokenizer_name_or_path"];
    private static readonly string[] _adapterTags = ["lora", "peft", "adapter", "textual_inversion"];
    private static readonly string[] _wholeWeights =
        ["model", "pytorch_model", "consolidated", "diffusion_pytorch_model", "tf_model", "flax_model"];

    private readonly Mentions _mentions = new(name);
    private bool _isBeside;
    private bool _isCausal;

    /// <summary>The config files to read, shallowest first.</summary>
    public IEnumerable<string> Wanted => paths.Where(path => path == Pipeline || _settings.Contains(NameOf(path)))
        .OrderBy(path => path.Count(c => c == '/')).ThenBy(path => path, StringComparer.Ordinal).Take(MaxFiles);

    /// <summary>The GGUF file whose header should be read, or null.</summary>
    public string? Header => paths.Where(path => path.EndsWith(".gguf", StringComparison.OrdinalIgnoreCase))
        .Order(StringComparer.Ordinal).FirstOrDefault();

    private bool IsWhole => paths.Any(path => FileForms.IsWeightsName(path)
            && _wholeWeights.Any(start => NameOf(path).StartsWith(start, StringComparison.Ordinal)))
        || Header is { } header && !header.Contains("lora", StringComparison.OrdinalIgnoreCase);

    private bool HasTokenizer => paths.Select(NameOf).Any(file =>
        file.Contains("token", StringComparison.OrdinalIgnoreCase) || file.StartsWith("vocab", StringComparison.Ordinal)
        || file is "merges.txt" or "tekken.json" || file.EndsWith(".model", StringComparison.Ordinal)
        || file.EndsWith(".gguf", StringComparison.OrdinalIgnoreCase));

    /// <summary>Reads a config file. Malformed or oversized files are ignored.</summary>
    public void Read(string path, ReadOnlyMemory<byte> content)
    {
        if (content.Length > MaxBytes) return;
        if (path == Pipeline)
        {
            Speech(Encoding.UTF8.GetString(content.Span));
            return;
        }
        try
        {
            using var json = JsonDocument.Parse(content);
            Settings(path, json.RootElement);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            // Invalid JSON or an unpaired surrogate in a key. File inspection reports that separately.
        }
    }

    /// <summary>Reads a parsed GGUF header.</summary>
    public void Read(GgufParser header)
    {
        _isBeside |= header.IsAdapter;
        foreach (var model in header.Bases)
            if (header.IsAdapter) _mentions.Need(model, BaseModel);
            else _mentions.Make(model);
    }

    /// <summary>Combines everything read with the model card, if there is one.</summary>
    public RelatedModels Result(ModelCard? card)
    {
        var bases = card?.BaseModels ?? [];
        var isAdapter = _isBeside || card is not null && IsAdapter(card);
        foreach (var model in bases)
            // Config files take precedence over the card, because loaders use them.
            if (isAdapter && !_mentions.Has(BaseModel)) _mentions.Need(model, BaseModel);
            else _mentions.Make(model);
        if (_isCausal && !isAdapter && !HasTokenizer && !_mentions.Has(Tokenizer) && bases is [var only])
            _mentions.Need(only, Tokenizer);
        return _mentions.Result();
    }

    private void Settings(string path, JsonElement root)
    {
        Code(root);
        if (root.ValueKind != JsonValueKind.Object) return;
        if (NameOf(path) == "adapter_config.json") Adapter(root);
        else if (path == "modular_model_index.json") Components(root);
        else if (path == "config.json") Config(root);
    }

    /// <summary>Reads a pyannote.audio pipeline, which lists its component models one per line.</summary>
    private void Speech(string yaml)
    {
        if (!yaml.Contains("pyannote", StringComparison.Ordinal)) return;
        foreach (var line in yaml.Split('\n'))
            if (line.Split('#')[0].Split(':', 2, StringSplitOptions.TrimEntries) is [var key, var value]
                && _pipelineParts.Contains(key))
                _mentions.Need(value.Trim('"', '\''), key);
    }

    private bool IsAdapter(ModelCard card) => card.BaseRelation.Length > 0
        ? card.BaseRelation.Equals("adapter", StringComparison.OrdinalIgnoreCase)
        : !IsWhole && (card.Library.Equals("peft", StringComparison.OrdinalIgnoreCase)
            || card.Tags.Any(tag => _adapterTags.Contains(tag.ToLowerInvariant()))
            || paths.Any(path => NameOf(path) == "adapter_config.json"));

    private void Adapter(JsonElement root)
    {
        var model = Text(root, "base_model_name_or_path");
        // If the adapter was merged into the weights, its config is only a leftover.
        if (IsWhole) _mentions.Make(model);
        else _mentions.Need(model, BaseModel);
    }

    private void Config(JsonElement root)
    {
        // These classes condition another model and cannot run alone.
        _isBeside |= Text(root, "_class_name") is var kind && (kind.Contains("ControlNet", StringComparison.Ordinal)
            || kind.EndsWith("Adapter", StringComparison.Ordinal));
        _isCausal = root.TryGetProperty("architectures", out var all) && all.ValueKind == JsonValueKind.Array
            && all.EnumerateArray().Any(item => Text(item).EndsWith("ForCausalLM", StringComparison.Ordinal));
        foreach (var (key, part) in _keys) _mentions.Need(Text(root, key), part);
        if (!HasTokenizer)
            foreach (var key in _tokenizerKeys)
                _mentions.Need(Text(root, key), Tokenizer);
        // A draft model for speculative decoding requires the model it was trained for.
        if (root.TryGetProperty("speculators_config", out var draft) && draft.ValueKind == JsonValueKind.Object
            && draft.TryGetProperty("verifier", out var verifier))
            _mentions.Need(Text(verifier, "name_or_path"), "target-model");
    }

    /// <summary>Each component is [library, class, {"repo": …}].</summary>
    private void Components(JsonElement root)
    {
        foreach (var component in root.EnumerateObject())
        {
            if (component.Value.ValueKind != JsonValueKind.Array || component.Value.GetArrayLength() < 3) continue;
            var place = component.Value[2];
            var part = component.Name.ToLowerInvariant().Replace('_', '-').TrimEnd("-0123456789".ToCharArray());
            _mentions.Need(Text(place, "repo"), part);
            _mentions.Need(Text(place, "pretrained_model_name_or_path"), part);
        }
    }

    /// <summary>Finds "ORG/MODEL--module.Class" references to another repository's code, at any depth.</summary>
    private void Code(JsonElement element)
    {
        if (element.ValueKind == JsonValueKind.Object)
            foreach (var property in element.EnumerateObject())
                Code(property.Value);
        else if (element.ValueKind == JsonValueKind.Array)
            foreach (var item in element.EnumerateArray())
                Code(item);
        else if (Text(element).Split("--") is [var model, var type] && IsClass(type))
            _mentions.Need(model, "code");
    }

    private static bool IsClass(string text) => text.Contains('.', StringComparison.Ordinal)
        && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '.');

    private static string Text(JsonElement element, string key) =>
        element.ValueKind == JsonValueKind.Object && element.TryGetProperty(key, out var value) ? Text(value) : "";

    private static string Text(JsonElement element)
    {
        try
        {
            return element.ValueKind == JsonValueKind.String ? element.GetString()! : "";
        }
        catch (InvalidOperationException)
        {
            // The string contains an unpaired surrogate.
            return "";
        }
    }

    private static string NameOf(string path) => path[(path.LastIndexOf('/') + 1)..];
}
