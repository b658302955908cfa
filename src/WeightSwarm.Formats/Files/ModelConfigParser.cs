using System.Text.Json;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Formats.Files;

/// <summary>Parses the top level of config.json, tokenizer_config.json or model_index.json.</summary>
public sealed class ModelConfigParser(string file) : JsonChunkParser(file)
{
    /// <summary>Maximum size of a config file that is parsed, in bytes.</summary>
    public const long MaxFileBytes = 64 << 20;

    private ConfigJsonKey _key;

    private enum ConfigJsonKey { Other, Architectures, ModelType, ClassName, AutoMap }

    /// <summary>
    /// The model's architecture: the first "architectures" entry or "_class_name", otherwise "model_type", otherwise
    /// empty. See <see cref="ModelWeightMetadata"/>.
    /// </summary>
    public string Architecture => _architecture.Length > 0 ? _architecture : _modelType;

    /// <summary>Whether "auto_map" names Python classes, which loaders run if told to trust them.</summary>
    public bool HasAutoMap { get; private set; }

    /// <summary>The "quantization_config" of the model or of its text sub-config.</summary>
    public QuantisationConfig Quantisation { get; private set; } = new();

    /// <summary>
    /// The first 64 keys whose value is an array that starts with a string. In model_index.json these are the
    /// pipeline's components; an unused one is [null, null].
    /// </summary>
    public ImmutableArray<string> Components { get; private set; } = [];

    private string _arrayKey = "";
    private int _quantisationDepth;
    private string _field = "";
    private string _architecture = "";
    private string _modelType = "";

    private protected override void OnToken(ref Utf8JsonReader reader, long at)
    {
        var token = reader.TokenType;
        ReadQuantisation(ref reader, at);
        if (token == JsonTokenType.String && _arrayKey is [not '_', ..] && Components.Length < 64
            && ModelPath.ValidateSegment(_arrayKey) is null) Components = Components.Add(_arrayKey);
        _arrayKey = token == JsonTokenType.StartArray && reader.CurrentDepth == 1 ? _field : "";
        if (reader.CurrentDepth == 1 && token == JsonTokenType.PropertyName) OnTopLevelKey(ref reader);
        else if (_key == ConfigJsonKey.AutoMap) HasAutoMap |= token is JsonTokenType.String;
        else if (token == JsonTokenType.String && reader.CurrentDepth is 1 or 2) OnStringValue(ref reader, at);
    }

    /// <inheritdoc/>
    protected override void OnEndOfFile() => Complete();

    private void OnTopLevelKey(ref Utf8JsonReader reader) =>
        _key = reader.ValueTextEquals("architectures"u8) ? ConfigJsonKey.Architectures
            : reader.ValueTextEquals("model_type"u8) ? ConfigJsonKey.ModelType
            : reader.ValueTextEquals("_class_name"u8) ? ConfigJsonKey.ClassName
            : reader.ValueTextEquals("auto_map"u8) ? ConfigJsonKey.AutoMap : ConfigJsonKey.Other;

    private void OnStringValue(ref Utf8JsonReader reader, long at)
    {
        if (_key == ConfigJsonKey.ModelType && reader.CurrentDepth == 1)
            _modelType = SanitiseName(ReadText(ref reader, at));
        else if (_key is ConfigJsonKey.Architectures or ConfigJsonKey.ClassName && _architecture.Length == 0)
            _architecture = SanitiseName(ReadText(ref reader, at));
    }

    /// <summary>Reads "quantization_config". The first value of each field wins, at any depth.</summary>
    private void ReadQuantisation(ref Utf8JsonReader reader, long at)
    {
        if (reader.TokenType == JsonTokenType.PropertyName)
        {
            var name = ReadText(ref reader, at);
            _field = name.Length <= 32 ? Encoding.UTF8.GetString(name) : "";
            if (_field == "quantization_config" && reader.CurrentDepth is 1 or 2 && _quantisationDepth == 0)
                _quantisationDepth = reader.CurrentDepth;
            return;
        }
        // The value ends with the object, or immediately if it is not an object, such as null.
        if (reader.TokenType != JsonTokenType.StartObject && reader.CurrentDepth == _quantisationDepth)
            _quantisationDepth = 0;
        var current = Quantisation;
        if (reader.CurrentDepth is 1 or 2 && _field == "expert_dtype" && reader.TokenType == JsonTokenType.String)
            Quantisation = current with { ExpertDtype = SanitiseName(ReadText(ref reader, at)) };
        if (_quantisationDepth == 0) return;
        if (reader.TokenType == JsonTokenType.True && _field is "load_in_4bit" or "_load_in_4bit")
            Quantisation = current with { IsIn4Bit = true };
        else if (reader.TokenType == JsonTokenType.Number && _field is "bits" or "num_bits" && current.Bits == 0)
            Quantisation = current with { Bits = reader.TryGetInt32(out var bits) ? Math.Clamp(bits, 0, 64) : 0 };
        else if (reader.TokenType == JsonTokenType.String && _field == "quant_method" && current.Method.Length == 0)
            Quantisation = current with { Method = SanitiseName(ReadText(ref reader, at)).ToLowerInvariant() };
        else if (reader.TokenType == JsonTokenType.String && _field == "format" && current.Format.Length == 0)
            Quantisation = current with { Format = SanitiseName(ReadText(ref reader, at)).ToLowerInvariant() };
    }

    private static string SanitiseName(ReadOnlySpan<byte> text) => ModelWeightMetadata.SanitiseArchitecture(text);
}
