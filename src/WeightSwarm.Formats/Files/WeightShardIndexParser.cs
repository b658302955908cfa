using System.Text.Json;
using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Formats.Files;

/// <summary>A shard file listed in a model's index, relative to the index's folder, and its tensor count.</summary>
public sealed record WeightShardIndexEntry(string File, long Tensors);

/// <summary>
/// Parses the index of a sharded model, such as model.safetensors.index.json: {"metadata": {"total_size": bytes},
/// "weight_map": {tensor: file}}. Keeps only the files and their tensor counts, not the tensor names.
/// </summary>
public sealed class WeightShardIndexParser(string file) : JsonChunkParser(file)
{
    /// <summary>Maximum size of an index, in bytes.</summary>
    public const long MaxFileBytes = 250_000_000;
    /// <summary>Maximum number of files in one index.</summary>
    public const int MaxShards = 10_000;

    private readonly SortedDictionary<ulong, int> _indexOf = [];
    private readonly List<(string File, long Tensors)> _shards = [];
    private bool _inWeightMap;
    private bool _hasWeightMap;
    private bool _complete;

    /// <summary>The shards, sorted by name. Set once parsing has succeeded.</summary>
    public ImmutableArray<WeightShardIndexEntry> Shards { get; private set; } = [];

    private protected override void OnToken(ref Utf8JsonReader reader, long at)
    {
        var token = reader.TokenType;
        if (reader.CurrentDepth == 0)
        {
            if (token is not (JsonTokenType.StartObject or JsonTokenType.EndObject))
                Fail(at, "it is not a JSON object");
            _complete = token == JsonTokenType.EndObject;
        }
        else if (reader.CurrentDepth == 1) OnSection(ref reader, at);
        else if (_inWeightMap && token != JsonTokenType.PropertyName) OnWeightMapValue(ref reader, at);
    }

    /// <inheritdoc/>
    protected override void OnEndOfFile()
    {
        if (!_complete) Fail(Offset, "the file is truncated: its JSON is incomplete");
        else if (!_hasWeightMap) Fail(Offset, "the index has no 'weight_map'");
        else Shards =
        [
            .. _shards.Select(s => new WeightShardIndexEntry(s.File, s.Tensors))
                .OrderBy(s => s.File, StringComparer.Ordinal),
        ];
    }

    private void OnSection(ref Utf8JsonReader reader, long at)
    {
        if (reader.TokenType == JsonTokenType.PropertyName)
        {
            _inWeightMap = reader.ValueTextEquals("weight_map"u8);
            if (_inWeightMap && _hasWeightMap) Fail(at, "'weight_map' appears twice");
            _hasWeightMap |= _inWeightMap;
        }
        else if (_inWeightMap && reader.TokenType is not (JsonTokenType.StartObject or JsonTokenType.EndObject))
            Fail(at, "'weight_map' is not an object");
    }

    private void OnWeightMapValue(ref Utf8JsonReader reader, long at)
    {
        if (reader.TokenType != JsonTokenType.String)
        {
            Fail(at, "a value of 'weight_map' is not a file name");
            return;
        }
        var name = ReadText(ref reader, at);
        if (IsDone) return;
        var hash = HeaderFieldNameHasher.Compute(name);
        if (!_indexOf.TryGetValue(hash, out var index))
        {
            index = _shards.Count;
            if (!TryAddShard(name, at)) return;
            _indexOf.Add(hash, index);
        }
        _shards[index] = _shards[index] with { Tensors = _shards[index].Tensors + 1 };
    }

    private bool TryAddShard(ReadOnlySpan<byte> name, long at)
    {
        var text = name.Length <= ModelPath.MaxPathBytes ? Encoding.UTF8.GetString(name) : Abbreviate(name);
        if (_shards.Count == MaxShards) Fail(at, $"the index lists more than {MaxShards} files");
        else if (ModelPath.Validate(text) is { } error) Fail(at, $"the listed file '{Abbreviate(name)}' {error}");
        else _shards.Add((text, 0));
        return !IsDone;
    }
}
