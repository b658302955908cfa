using System.Collections.Immutable;
using System.Text;

namespace WeightSwarm.Core.Content.Metadata;

/// <summary>
/// What the front matter of a model card (README.md) says of the licence and of other models. Only top-level keys are
/// read, line by line, so that a card whose other lines are no sound YAML still tells it.
/// </summary>
/// <param name="Licences">The key "license", one value or a list; empty where there is none.</param>
/// <param name="LicenceName">The key "license_name"; empty where there is none.</param>
public sealed record ModelCard(ImmutableArray<string> Licences, string LicenceName)
{
    /// <summary>The key "base_model": models that this one was made from, or changes.</summary>
    public ImmutableArray<string> BaseModels { get; init; } = [];
    /// <summary>The key "base_model_relation": adapter, finetune, quantized or merge; mostly empty.</summary>
    public string BaseRelation { get; init; } = "";
    /// <summary>The key "library_name"; may be empty.</summary>
    public string Library { get; init; } = "";
    /// <summary>The key "tags".</summary>
    public ImmutableArray<string> Tags { get; init; } = [];

    /// <summary>Bytes at the start of a card in which its front matter is looked for.</summary>
    public const int MaxBytes = 256 << 10;

    private const string Fence = "---";

    /// <summary>Reads the start of a file in UTF-8, UTF-16 or a legacy code page; null without front matter.</summary>
    public static ModelCard? Read(ReadOnlySpan<byte> start)
    {
        var lines = Decode(start).ReplaceLineEndings("\n").Split('\n');
        var first = Array.FindIndex(lines, line => line.Trim().Length > 0);
        if (first < 0 || lines[first].TrimEnd() != Fence) return null;
        var end = Array.FindIndex(lines, first + 1, line => line.TrimEnd() is Fence or "...");
        if (end < 0) return null;
        var matter = lines[(first + 1)..end];
        return new ModelCard(Values(matter, "license"), Values(matter, "license_name").FirstOrDefault(""))
        {
            BaseModels = Values(matter, "base_model"),
            BaseRelation = Values(matter, "base_model_relation").FirstOrDefault(""),
            Library = Values(matter, "library_name").FirstOrDefault(""),
            Tags = Values(matter, "tags"),
        };
    }

    private static ImmutableArray<string> Values(string[] lines, string key)
    {
        var at = Array.FindIndex(lines, line => IsKey(line, key));
        if (at < 0) return [];
        var value = Plain(lines[at][(lines[at].IndexOf(':', StringComparison.Ordinal) + 1)..]);
        if (value.StartsWith('['))
            return [.. value.Trim('[', ']').Split(',').Select(Plain).Where(item => item.Length > 0)];
        if (value.Length > 0 && value[0] is not ('>' or '|')) return [value];
        // A list or a folded text: the lines below that are indented or begin with a dash.
        return
        [
            .. lines.Skip(at + 1).TakeWhile(line => line.Length == 0 || char.IsWhiteSpace(line[0]) || line[0] == '-')
                .Select(line => Plain(line.TrimStart().TrimStart('-'))).Where(item => item.Length > 0),
        ];
    }

    private static bool IsKey(string line, string key)
    {
        var colon = line.IndexOf(':', StringComparison.Ordinal);
        return colon > 0 && line[..colon].TrimEnd().Trim('"', '\'').Equals(key, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>A scalar without its quotes and without a comment behind it.</summary>
    private static string Plain(string text)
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
        // Of a legacy code page the keys and identifiers are plain ASCII; other letters do not matter here.
        return Encoding.UTF8.GetString(bytes);
    }
}
