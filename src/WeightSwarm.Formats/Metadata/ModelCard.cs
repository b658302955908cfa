namespace WeightSwarm.Formats.Metadata;

/// <summary>
/// The licence and related models declared in the YAML front matter of a model card (README.md). <c>Licences</c> comes
/// from "license" (a value or list) and <c>LicenceName</c> from "license_name"; each is empty if absent. Only top-level
/// keys are read, line by line, so invalid YAML elsewhere in the card does not matter.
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

    /// <summary>Whether the card has an "extra_gated" key, which configures the form for requesting access.</summary>
    public bool IsGated { get; init; }

    /// <summary>Number of leading bytes searched for front matter.</summary>
    public const int MaxBytes = 256 << 10;

    private const string Fence = "---";

    /// <summary>Parses a card in UTF-8, UTF-16 or a legacy code page. Returns null if it has no front matter.</summary>
    public static ModelCard? Read(ReadOnlySpan<byte> start)
    {
        var lines = Decode(start).ReplaceLineEndings("\n").Split('\n');
        var first = Array.FindIndex(lines, line => line.Trim().Length > 0);
        if (first < 0 || lines[first].TrimEnd() != Fence) return null;
        var end = Array.FindIndex(lines, first + 1, line => line.TrimEnd() is Fence or "...");
        if (end < 0) return null;
        var frontMatter = lines[(first + 1)..end];
        return new ModelCard(
            ReadValues(frontMatter, "license"), ReadValues(frontMatter, "license_name").FirstOrDefault(""))
        {
            BaseModels = ReadValues(frontMatter, "base_model"),
            BaseRelation = ReadValues(frontMatter, "base_model_relation").FirstOrDefault(""),
            Library = ReadValues(frontMatter, "library_name").FirstOrDefault(""),
            PipelineTag = ReadValues(frontMatter, "pipeline_tag").FirstOrDefault(""),
            Tags = ReadValues(frontMatter, "tags"),
            IsGated = Array.Exists(
                frontMatter, line => line.TrimStart('"', '\'').StartsWith("extra_gated", StringComparison.Ordinal)),
        };
    }

    private static ImmutableArray<string> ReadValues(string[] lines, string key)
    {
        var at = Array.FindIndex(lines, line => IsKey(line, key));
        if (at < 0) return [];
        var value = ParseScalar(lines[at][(lines[at].IndexOf(':', StringComparison.Ordinal) + 1)..]);
        if (value.StartsWith('['))
            return [.. value.Trim('[', ']').Split(',').Select(ParseScalar).Where(item => item.Length > 0)];
        if (value.Length > 0 && value[0] is not ('>' or '|')) return [value];
        // A list or block scalar: the following lines that are indented or start with a dash.
        return
        [
            .. lines.Skip(at + 1).TakeWhile(line => line.Length == 0 || char.IsWhiteSpace(line[0]) || line[0] == '-')
                .Select(line => ParseScalar(line.TrimStart().TrimStart('-'))).Where(item => item.Length > 0),
        ];
    }

    private static bool IsKey(string line, string key)
    {
        var colon = line.IndexOf(':', StringComparison.Ordinal);
        return colon > 0 && line[..colon].TrimEnd().Trim('"', '\'').Equals(key, StringComparison.OrdinalIgnoreCase);
    }

    private static string ParseScalar(string text)
    {
        text = text.Trim();
        if (text.Length > 1 && text[0] is '"' or '\'' && text.IndexOf(text[0], 1) is var quote and > 0)
            return text[1..quote];
        var comment = text.StartsWith('#') ? 0 : text.IndexOf(" #", StringComparison.Ordinal);
        text = comment < 0 ? text : text[..comment].TrimEnd();
        return text is "null" or "~" ? "" : text;
    }

    private static string Decode(ReadOnlySpan<byte> bytes)
    {
        if (bytes.StartsWith(Encoding.UTF8.Preamble)) return Encoding.UTF8.GetString(bytes[3..]);
        if (bytes.StartsWith(Encoding.Unicode.Preamble)) return Encoding.Unicode.GetString(bytes[2..]);
        if (bytes.StartsWith(Encoding.BigEndianUnicode.Preamble))
            return Encoding.BigEndianUnicode.GetString(bytes[2..]);
        if (bytes.Length > 1 && bytes[1] == 0) return Encoding.Unicode.GetString(bytes);
        if (bytes.Length > 1 && bytes[0] == 0) return Encoding.BigEndianUnicode.GetString(bytes);
        // In a legacy code page the keys and identifiers are still ASCII; other characters do not matter here.
        return Encoding.UTF8.GetString(bytes);
    }
}
