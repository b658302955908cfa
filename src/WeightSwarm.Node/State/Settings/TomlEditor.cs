using System.Text.RegularExpressions;
using Tomlyn.Parsing;
using Tomlyn.Syntax;

namespace WeightSwarm.Node.State.Settings;

/// <summary>Changes one setting in valid TOML, and leaves all other text as it is.</summary>
internal static partial class TomlEditor
{
    /// <summary>Returns the text with the setting's new values, which must be valid. Null removes it.</summary>
    public static string Apply(string text, Setting setting, IReadOnlyList<string>? values)
    {
        var document = SyntaxParser.Parse(text);
        var newline = text.Contains("\r\n", StringComparison.Ordinal) ? "\r\n" : "\n";
        var top = ListPairs("", document.KeyValues).ToList();
        var table = document.Tables.FirstOrDefault(table => ConfigFile.GetName(table.Name!) == setting.Section);
        var literal = values is null ? null : FormatValues(setting, values);
        var pairs = table is null ? top : [.. ListPairs(setting.Section, table.Items)];
        if (pairs.Find(each => each.Name == setting.Name).Pair is { } old) return Replace(text, old, literal, newline);
        if (literal is null) return text;

        var line = $"{setting.Key} = {literal}";
        if (text is [.., not '\n']) text += newline;
        if (table is not null)
        {
            // Prefer the place below the sample file's commented-out line, which its description precedes.
            var start = table.Name!.Span.Offset;
            var end = document.Tables.Select(next => next.Name!.Span.Offset)
                .FirstOrDefault(at => at > start, text.Length);
            var sample = text.IndexOf($"\n#{setting.Key} = ", start, end - start, StringComparison.Ordinal);
            var after = sample >= 0 ? sample + 1 : pairs is [.., var last] ? GetEnd(last.Pair) : start;
            return text.Insert(text.IndexOf('\n', after) + 1, line + newline);
        }
        // A section that is defined inline or by dotted keys cannot also have a header.
        return top.Find(each => each.Name.Split('.')[0] == setting.Section) switch
        {
            (var name, { Value: InlineTableSyntax inline }) when name == setting.Section =>
                text.Insert(inline.Span.Offset + 1, $" {line}{(inline.Items.Any() ? "," : " ")}"),
            (_, { } sibling) =>
                text.Insert(text.IndexOf('\n', GetEnd(sibling)) + 1, $"{setting.Section}.{line}{newline}"),
            _ => $"{text}{(text.Length == 0 ? "" : newline)}[{setting.Section}]{newline}{line}{newline}",
        };
    }

    /// <summary>Returns what follows the equals sign.</summary>
    public static string FormatValues(Setting setting, IReadOnlyList<string> values)
    {
        var items = string.Join(", ", values.Select(value => FormatValue(setting, value)));
        return setting.IsList || values.Count != 1 ? $"[{items}]" : items;
    }

    private static string Replace(string text, KeyValueSyntax pair, string? literal, string newline)
    {
        var (key, value, end) = (pair.Key!.Span.Offset, pair.Value!.Span.Offset, GetEnd(pair));
        var start = text.LastIndexOf('\n', key) + 1;
        // The comments inside a list move above the setting.
        var before = text[..start] + string.Concat(StringOrComment().Matches(text[value..end])
            .Where(match => match.Value[0] == '#').Select(match => match.Value + newline));
        if (literal is not null) return before + text[start..value] + literal + text[end..];
        var rest = text[start..key] + text[end..].TrimStart(' ', '\t', ',');
        return before + (rest.Split('\n', 2) is [var line, var next] && string.IsNullOrWhiteSpace(line) ? next : rest);
    }

    private static int GetEnd(KeyValueSyntax pair) => pair.Value!.Span.End.Offset + 1;

    private static IEnumerable<(string Name, KeyValueSyntax Pair)> ListPairs(
        string section, IEnumerable<KeyValueSyntax> pairs) => pairs.SelectMany(pair =>
        {
            var name = ConfigFile.Join(section, ConfigFile.GetName(pair.Key!));
            var inner = (pair.Value as InlineTableSyntax)?.Items.Select(item => item.KeyValue!);
            return ListPairs(name, inner ?? []).Prepend((name, pair));
        });

    private static string FormatValue(Setting setting, string text) => setting.Kind.Read(text) switch
    {
        bool flag => flag ? "true" : "false",
        int number when text.All(char.IsAsciiDigit) => number.ToString(CultureInfo.InvariantCulture),
        _ => $"\"{string.Concat(text.Select(Escape))}\"",
    };

    private static string Escape(char c) =>
        c is '"' or '\\' ? $"\\{c}" : char.IsControl(c) ? $"\\u{(int)c:X4}" : $"{c}";

    [GeneratedRegex("""'[^']*'|"(?:\\.|[^"\\])*"|#[^\r\n]*""")]
    private static partial Regex StringOrComment();
}
