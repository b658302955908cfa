using WeightSwarm.Core.Common.Values;
using YamlDotNet.Core;

namespace WeightSwarm.Formats.Metadata;

/// <summary>
/// The licence and related models declared in the YAML front matter of a model card (README.md). <c>Licences</c> comes
/// from "license" (a value or list) and <c>LicenceName</c> from "license_name"; each is empty if absent.
/// </summary>
public sealed record ModelCard(ImmutableArray<string> Licences, string LicenceName)
{
    /// <summary>The "base_model" values: models that this one is derived from or adapts.</summary>
    public ImmutableArray<string> BaseModels { get; init; } = [];
    /// <summary>The "base_model_relation" value: adapter, finetune, quantized or merge; usually empty.</summary>
    public string BaseRelation { get; init; } = "";
    /// <summary>The "library_name" value; empty if absent.</summary>
    public string Library { get; init; } = "";
    /// <summary>The "pipeline_tag" value, such as text-generation; empty if absent.</summary>
    public string PipelineTag { get; init; } = "";
    /// <summary>The "tags" values.</summary>
    public ImmutableArray<string> Tags { get; init; } = [];

    /// <summary>
    /// Whether the card has an "extra_gated" key, which configures the form for requesting access, or may have one
    /// because it has a <see cref="Problem"/>.
    /// </summary>
    public bool IsGated { get; init; }

    /// <summary>Why the front matter cannot be read, in which case all values are empty; otherwise empty.</summary>
    public string Problem { get; init; } = "";

    /// <summary>Number of leading bytes searched for front matter.</summary>
    public const int MaxBytes = 4 << 20;

    private const string Fence = "---";

    /// <summary>Parses the first <see cref="MaxBytes"/> of a card. Returns null if it has no front matter.</summary>
    public static ModelCard? Read(byte[] start)
    {
        var lines = TextDecoder.ReadLines(start).SkipWhile(string.IsNullOrWhiteSpace);
        if (lines.FirstOrDefault()?.TrimEnd() != Fence) return null;
        var yaml = new StringBuilder();
        foreach (var line in lines.Skip(1))
        {
            if (line.TrimEnd() is Fence or "...") return Parse(yaml.ToString());
            yaml.Append(line).Append('\n');
        }
        return start.Length < MaxBytes ? null : CreateUnreadable($"its front matter exceeds {MaxBytes >> 20} MiB");
    }

    private static ModelCard? Parse(string yaml)
    {
        SortedDictionary<string, ImmutableArray<string>>? keys;
        try
        {
            keys = YamlTopLevelReader.Read(yaml);
        }
        catch (YamlException e)
        {
            return CreateUnreadable($"line {e.Start.Line} of its front matter is not valid YAML");
        }
        if (keys is null) return null;
        ImmutableArray<string> Get(string key) => keys.GetValueOrDefault(key, []);
        return new ModelCard(Get("license"), Get("license_name").FirstOrDefault(""))
        {
            BaseModels = Get("base_model"),
            BaseRelation = Get("base_model_relation").FirstOrDefault(""),
            Library = Get("library_name").FirstOrDefault(""),
            PipelineTag = Get("pipeline_tag").FirstOrDefault(""),
            Tags = Get("tags"),
            IsGated = keys.Keys.Any(key => key.StartsWith("extra_gated", StringComparison.Ordinal)),
        };
    }

    private static ModelCard CreateUnreadable(string problem) => new([], "") { Problem = problem, IsGated = true };
}
