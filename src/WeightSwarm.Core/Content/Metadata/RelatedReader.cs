using System.Text;
using System.Text.Json;
using WeightSwarm.Core.Content.Formats;

namespace WeightSwarm.Core.Content.Metadata;

/// <summary>
/// Finds out which other models a model needs to run, and which it was made from, by its card and its settings. An
/// adapter needs its base; settings may name a tokenizer, an encoder or code of another repository.
/// </summary>
/// <param name="name">ORG/MODEL, which is no other model.</param>
/// <param name="paths">All of its files.</param>
public sealed class RelatedReader(string name, IReadOnlyCollection<string> paths)
{
    /// <summary>The largest file of settings that is read, bytes.</summary>
    public const int MaxBytes = 4 << 20;
    /// <summary>The most files of settings that are read.</summary>
    public const int MaxFiles = 16;

    private const string BaseModel = "base-model", Tokenizer = "tokenizer", Pipeline = "config.yaml";

    private static readonly string[] _settings =
    [
        "adapter_config.json", "config.json", "modular_model_index.json", "modules.json", "preprocessor_config.json",
        "processor_config.json", "tokenizer_config.json",
    ];

    /// <summary>Keys of config.json under which another repository is named, and the part that it supplies.</summary>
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

    /// <summary>Which files are worth reading, the most telling first.</summary>
    public IEnumerable<string> Wanted => paths.Where(path => path == Pipeline || _settings.Contains(NameOf(path)))
        .OrderBy(path => path.Count(c => c == '/')).ThenBy(path => path, StringComparer.Ordinal).Take(MaxFiles);

    /// <summary>A GGUF file whose header is worth reading; null where there is none.</summary>
    public string? Header => paths.Where(path => path.EndsWith(".gguf", StringComparison.OrdinalIgnoreCase))
        .Order(StringComparer.Ordinal).FirstOrDefault();

    private bool IsWhole => paths.Any(path => FileForms.IsWeightsName(path)
            && _wholeWeights.Any(start => NameOf(path).StartsWith(start, StringComparison.Ordinal)))
        || Header is { } header && !header.Contains("lora", StringComparison.OrdinalIgnoreCase);

    private bool HasTokenizer => paths.Select(NameOf).Any(file =>
        file.Contains("token", StringComparison.OrdinalIgnoreCase) || file.StartsWith("vocab", StringComparison.Ordinal)
        || file is "merges.txt" or "tekken.json" || file.EndsWith(".model", StringComparison.Ordinal)
        || file.EndsWith(".gguf", StringComparison.OrdinalIgnoreCase));

    /// <summary>Takes a file of settings; what is not what its name says, or too large, says nothing.</summary>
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
            // It is no JSON, or a key has half a character: whoever looks at the file itself says what is wrong.
        }
    }

    /// <summary>Takes the header of a GGUF file.</summary>
    public void Read(GgufParser header)
    {
        _isBeside |= header.IsAdapter;
        foreach (var model in header.Bases)
            if (header.IsAdapter) _mentions.Need(model, BaseModel);
            else _mentions.Make(model);
    }

    /// <summary>What all of it comes to.</summary>
    /// <param name="card">Null where there is none.</param>
    public RelatedModels Result(ModelCard? card)
    {
        var bases = card?.BaseModels ?? [];
        var isAdapter = _isBeside || card is not null && IsAdapter(card);
        foreach (var model in bases)
            // The settings go first: they are what programs load it by.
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

    /// <summary>A pipeline of pyannote.audio names the models that it is put together from, one on each line.</summary>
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
        // Where the adapter was merged into the weights, its settings are only left over.
        if (IsWhole) _mentions.Make(model);
        else _mentions.Need(model, BaseModel);
    }

    private void Config(JsonElement root)
    {
        // These steer another model, and are none alone.
        _isBeside |= Text(root, "_class_name") is var kind && (kind.Contains("ControlNet", StringComparison.Ordinal)
            || kind.EndsWith("Adapter", StringComparison.Ordinal));
        _isCausal = root.TryGetProperty("architectures", out var all) && all.ValueKind == JsonValueKind.Array
            && all.EnumerateArray().Any(item => Text(item).EndsWith("ForCausalLM", StringComparison.Ordinal));
        foreach (var (key, part) in _keys) _mentions.Need(Text(root, key), part);
        if (!HasTokenizer)
            foreach (var key in _tokenizerKeys)
                _mentions.Need(Text(root, key), Tokenizer);
        // A draft model guesses ahead for the one that it was trained for.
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

    /// <summary>"ORG/MODEL--module.Class" is a class in the code of another repository, wherever it stands.</summary>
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
            // Half a character.
            return "";
        }
    }

    private static string NameOf(string path) => path[(path.LastIndexOf('/') + 1)..];
}
