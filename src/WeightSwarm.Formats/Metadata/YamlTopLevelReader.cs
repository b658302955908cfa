using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace WeightSwarm.Formats.Metadata;

/// <summary>Reads the texts and lists of texts at the top level of an untrusted YAML document.</summary>
/// <remarks>It builds no tree, in which deep nesting or aliases could exhaust the stack or the memory.</remarks>
internal static class YamlTopLevelReader
{
    // The parser's work for each token grows with the depth.
    private const int MaxDepth = 64;

    /// <summary>Returns the values by key, ignoring case; null if the document is not a mapping.</summary>
    /// <exception cref="YamlException">It is invalid, repeats a top-level key or is nested too deeply.</exception>
    public static SortedDictionary<string, ImmutableArray<string>>? Read(string yaml)
    {
        var parser = new Parser(new StringReader(yaml));
        try
        {
            parser.Consume<StreamStart>();
            if (!parser.TryConsume<DocumentStart>(out _) || !parser.TryConsume<MappingStart>(out _)) return null;
            var values = new SortedDictionary<string, ImmutableArray<string>>(StringComparer.OrdinalIgnoreCase);
            while (!parser.TryConsume<MappingEnd>(out _))
            {
                var key = parser.Current!;
                if (!values.TryAdd(ReadText(parser), [.. ReadTexts(parser).Where(text => text.Length > 0)]))
                    throw new YamlException(key.Start, key.End, "a key is repeated");
            }
            return values;
        }
        catch (Exception e) when (e is InvalidOperationException or ArgumentException)
        {
            // The library reports some syntax errors in this way.
            throw new YamlException(parser.Current?.End ?? Mark.Empty, Mark.Empty, e.Message, e);
        }
    }

    private static IEnumerable<string> ReadTexts(Parser parser)
    {
        if (!parser.TryConsume<SequenceStart>(out _)) yield return ReadText(parser);
        else
            while (!parser.TryConsume<SequenceEnd>(out _))
                yield return ReadText(parser);
    }

    /// <summary>Consumes a node. The text is empty for null and for a collection. An alias stays as it is.</summary>
    private static string ReadText(Parser parser)
    {
        if (parser.TryConsume<Scalar>(out var scalar)) return scalar.Value is "null" or "~" ? "" : scalar.Value.Trim();
        if (parser.TryConsume<AnchorAlias>(out var alias)) return $"*{alias.Value}";
        var depth = 0;
        do
        {
            var next = parser.Consume<ParsingEvent>();
            depth += next.NestingIncrease;
            if (depth > MaxDepth) throw new YamlException(next.Start, next.End, "it is nested too deeply");
        }
        while (depth > 0);
        return "";
    }
}
