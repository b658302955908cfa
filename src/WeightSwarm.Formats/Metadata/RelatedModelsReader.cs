using System.Text.Json;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Files;

namespace WeightSwarm.Formats.Metadata;

/// <summary>
/// Finds the other models that a model requires or was derived from, using its card, config files and file paths. Its
/// own ORG/MODEL name is excluded. An adapter requires its base model; configs may name another repository's tokenizer,
/// encoder or code.
/// </summary>
public sealed class RelatedModelsReader(string name, IReadOnlyCollection<string> paths)
{
    /// <summary>Maximum size of a config file that is read, in bytes.</summary>
    public const int MaxBytes = 4 << 20;
    /// <summary>Maximum number of config files read.</summary>
    public const int MaxFiles = 16;

    private const string BaseModel = "base-model", Tokenizer = "tokenizer", Pipeline = "config.yaml";

    private static readonly string[] _configNames =
    [
        "adapter_config.json", "config.json", "modular_model_index.json", "modules.json", "preprocessor_config.json",
        "processor_config.json", "tokenizer_config.json",
    ];

    /// <summary>Keys of config.json that name another repository, and the model component that each supplies.</summary>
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
    private static readonly string[] _fullWeightsPrefixes =
        ["model", "pytorch_model", "consolidated", "diffusion_pytorch_model", "tf_model", "flax_model"];

    private readonly RelatedModelsBuilder _builder = new(name);
    private bool _isAddOn;
    private bool _isCausal;

    /// <summary>The config files that may name other models, those nearest the model's root first.</summary>
    public IEnumerable<string> ConfigPaths =>
        paths.Where(path => path == Pipeline || _configNames.Contains(ModelPath.GetFileName(path)))
        .OrderBy(path => path.Count(c => c == '/')).ThenBy(path => path, StringComparer.Ordinal).Take(MaxFiles);

    /// <summary>The GGUF file whose header should be read, or null.</summary>
    public string? GgufPath => paths.Where(path => path.EndsWith(".gguf", StringComparison.OrdinalIgnoreCase))
        .Order(StringComparer.Ordinal).FirstOrDefault();

    private bool HasFullWeights => paths.Any(path => ModelFileNames.IsWeightsName(path)
            && _fullWeightsPrefixes.Any(
                start => ModelPath.GetFileName(path).StartsWith(start, StringComparison.Ordinal)))
        || (GgufPath is { } header && !header.Contains("lora", StringComparison.OrdinalIgnoreCase));

    private bool HasTokenizer => paths.Select(ModelPath.GetFileName).Any(file =>
        file.Contains("token", StringComparison.OrdinalIgnoreCase) || file.StartsWith("vocab", StringComparison.Ordinal)
        || file is "merges.txt" or "tekken.json" || file.EndsWith(".model", StringComparison.Ordinal)
        || file.EndsWith(".gguf", StringComparison.OrdinalIgnoreCase));

    /// <summary>Reads a config file. Ignores it if it is too large, and returns false if it is malformed.</summary>
    public bool Read(string path, ReadOnlyMemory<byte> content)
    {
        if (content.Length > MaxBytes) return true;
        if (path == Pipeline)
        {
            ReadSpeechPipeline(TextDecoder.Decode(content.ToArray()));
            return true;
        }
        try
        {
            using var json = JsonDocument.Parse(NonFiniteNumberFilter.Apply(content));
            ReadSettings(path, json.RootElement);
            return true;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            // Invalid JSON or an unpaired surrogate in a key.
            return false;
        }
    }

    /// <summary>Records the base models that a GGUF header names.</summary>
    public void Read(GgufParser header)
    {
        _isAddOn |= header.IsAdapter;
        foreach (var model in header.Bases)
            if (header.IsAdapter) _builder.AddRequired(model, BaseModel);
            else _builder.AddDerivedFrom(model);
    }

    /// <summary>Returns the related models from the files read so far and from the model card, if any.</summary>
    public RelatedModels Build(ModelCard? card)
    {
        var bases = card?.BaseModels ?? [];
        var isAdapter = _isAddOn || (card is not null && IsAdapter(card));
        foreach (var model in bases)
            // Config files take precedence over the card, because loaders use them.
            if (isAdapter && !_builder.HasPart(BaseModel)) _builder.AddRequired(model, BaseModel);
            else _builder.AddDerivedFrom(model);
        if (_isCausal && !isAdapter && !HasTokenizer && !_builder.HasPart(Tokenizer) && bases is [var only])
            _builder.AddRequired(only, Tokenizer);
        return _builder.Build();
    }

    private void ReadSettings(string path, JsonElement root)
    {
        ReadCodeReferences(root);
        if (root.ValueKind != JsonValueKind.Object) return;
        if (ModelPath.GetFileName(path) == "adapter_config.json") ReadAdapterConfig(root);
        else if (path == "modular_model_index.json") ReadComponents(root);
        else if (path == "config.json") ReadModelConfig(root);
    }

    /// <summary>Reads a pyannote.audio pipeline, which lists its component models one per line.</summary>
    private void ReadSpeechPipeline(string yaml)
    {
        if (!yaml.Contains("pyannote", StringComparison.Ordinal)) return;
        foreach (var line in yaml.Split('\n'))
            if (line.Split('#')[0].Split(':', 2, StringSplitOptions.TrimEntries) is [var key, var value]
                && _pipelineParts.Contains(key))
                _builder.AddRequired(value.Trim('"', '\''), key);
    }

    private bool IsAdapter(ModelCard card) => card.BaseRelation.Length > 0
        ? card.BaseRelation.Equals("adapter", StringComparison.OrdinalIgnoreCase)
        : !HasFullWeights && (card.Library.Equals("peft", StringComparison.OrdinalIgnoreCase)
            || card.Tags.Any(tag => _adapterTags.Contains(tag.ToLowerInvariant()))
            || paths.Any(path => ModelPath.GetFileName(path) == "adapter_config.json"));

    private void ReadAdapterConfig(JsonElement root)
    {
        var model = GetString(root, "base_model_name_or_path");
        // Unsloth used to write its own name here, which is not a revision.
        var revision = GetString(root, "revision") is not "unsloth" and var pinned ? pinned : "";
        // If the adapter was merged into the weights, its config is only a leftover.
        if (HasFullWeights) _builder.AddDerivedFrom(model);
        else _builder.AddRequired(model, BaseModel, revision);
    }

    private void ReadModelConfig(JsonElement root)
    {
        // These classes condition another model and cannot run alone.
        _isAddOn |= GetString(root, "_class_name") is var kind && (kind.Contains("ControlNet", StringComparison.Ordinal)
            || kind.EndsWith("Adapter", StringComparison.Ordinal));
        _isCausal = root.TryGetProperty("architectures", out var all) && all.ValueKind == JsonValueKind.Array
            && all.EnumerateArray().Any(item => GetString(item).EndsWith("ForCausalLM", StringComparison.Ordinal));
        foreach (var (key, part) in _keys) _builder.AddRequired(GetString(root, key), part);
        if (!HasTokenizer)
            foreach (var key in _tokenizerKeys)
                _builder.AddRequired(GetString(root, key), Tokenizer);
        // A draft model for speculative decoding requires the model it was trained for.
        if (root.TryGetProperty("speculators_config", out var draft) && draft.ValueKind == JsonValueKind.Object
            && draft.TryGetProperty("verifier", out var verifier))
            _builder.AddRequired(GetString(verifier, "name_or_path"), "target-model");
    }

    /// <summary>Reads a pipeline config's components, each of the form [library, class, {"repo": …}].</summary>
    private void ReadComponents(JsonElement root)
    {
        foreach (var component in root.EnumerateObject())
        {
            if (component.Value.ValueKind != JsonValueKind.Array || component.Value.GetArrayLength() < 3) continue;
            var source = component.Value[2];
            var revision = GetString(source, "revision");
            var part = component.Name.ToLowerInvariant().Replace('_', '-').TrimEnd("-0123456789".ToCharArray());
            _builder.AddRequired(GetString(source, "repo"), part, revision);
            _builder.AddRequired(GetString(source, "pretrained_model_name_or_path"), part, revision);
        }
    }

    /// <summary>Finds "ORG/MODEL--module.Class" references to another repository's code, at any depth.</summary>
    private void ReadCodeReferences(JsonElement element)
    {
        if (element.ValueKind == JsonValueKind.Object)
            foreach (var property in element.EnumerateObject())
                ReadCodeReferences(property.Value);
        else if (element.ValueKind == JsonValueKind.Array)
            foreach (var item in element.EnumerateArray())
                ReadCodeReferences(item);
        else if (GetString(element).Split("--") is [var model, var type] && IsClass(type))
            _builder.AddRequired(model, "code");
    }

    private static bool IsClass(string text) => text.Contains('.', StringComparison.Ordinal)
        && text.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '.');

    private static string GetString(JsonElement element, string key) =>
        element.ValueKind == JsonValueKind.Object && element.TryGetProperty(key, out var value) ? GetString(value) : "";

    private static string GetString(JsonElement element)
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
}

/// <summary>Collects the references that a model's files make to other models, ignoring its own ORG/MODEL.</summary>
internal sealed class RelatedModelsBuilder(string self)
{
    private readonly List<(RequiredModel Model, string Part)> _needed = [];
    private readonly List<string> _madeFrom = [];

    /// <summary>Whether a required model is recorded for a component, such as "tokenizer".</summary>
    public bool HasPart(string part) => _needed.Exists(item => item.Part == part);

    /// <summary>
    /// Records that this model takes a component, such as "tokenizer", from the model that <paramref name="text"/>
    /// names. Ignores text that is not a model name. The text may have the revision, as in ORG/MODEL@REVISION.
    /// </summary>
    public void AddRequired(string text, string part, string revision = "")
    {
        if (HubNameParser.Parse(text) is not { } model) return;
        if (revision.Length == 0) revision = ModelReference.Parse(text).Revision;
        _needed.Add((new RequiredModel(model, []) { Revision = GitRef.Shorten(revision) }, part));
    }

    /// <summary>
    /// Records a model that this one was derived from, unless <paramref name="text"/> names no model.
    /// </summary>
    public void AddDerivedFrom(string text)
    {
        if (HubNameParser.Parse(text) is { } model) _madeFrom.Add(model);
    }

    /// <summary>Returns the distinct models in order of first mention.</summary>
    public RelatedModels Build()
    {
        var needed = _needed.Where(item => !IsSame(item.Model.Reference, self))
            .GroupBy(item => (AsciiCase.ToLower(item.Model.Model), item.Model.Revision))
            .Select(group => group.First().Model with { Parts = [.. group.Select(item => item.Part)] }).ToList();
        return RelatedModels.Create(
            needed,
            _madeFrom.Where(model => !IsSame(model, self) && !needed.Exists(item => IsSame(item.Model, model)))
                .DistinctBy(AsciiCase.ToLower));
    }

    private static bool IsSame(string left, string right) => left.Equals(right, StringComparison.OrdinalIgnoreCase);
}
