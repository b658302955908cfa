using Tomlyn;
using Tomlyn.Parsing;
using Tomlyn.Syntax;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.State.Settings;

/// <summary>A raw value from the configuration file.</summary>
/// <param name="Name">Section, dot, key. Not yet checked against the known settings.</param>
/// <param name="Item">Zero-based index of the repeated section; -1 if the section is not a <c>[[…]]</c>.</param>
/// <param name="Texts">The single value, or the elements of a list.</param>
/// <param name="Line">One-based line number.</param>
internal sealed record ConfigFileEntry(string Name, int Item, ImmutableArray<string> Texts, int Line);

/// <summary>The parsed entries and syntax errors of a TOML configuration file. Immutable.</summary>
internal sealed class ConfigFile
{
    private const int MaxChars = 1_000_000, MaxKeyParts = 16;

    private readonly List<ConfigFileEntry> _entries = [];
    private readonly List<(string Name, int Item, int Line)> _items = [];
    private readonly List<SettingError> _faults = [];
    private readonly HashSet<int> _badLines = [];

    private ConfigFile(string path) => Path = path;

    /// <summary>The absolute path of the configuration file.</summary>
    public string Path { get; }

    public bool Exists { get; private set; }

    /// <summary>The values from all valid lines, in order.</summary>
    public IReadOnlyList<ConfigFileEntry> Entries => _entries;

    /// <summary>Every repeated TOML section header (<c>[[section]]</c>) in the file, in order.</summary>
    public IReadOnlyList<(string Name, int Item, int Line)> Items => _items;

    public IReadOnlyList<SettingError> Errors => _faults;

    /// <summary>Reads a file as UTF-8, unless a byte-order mark specifies another encoding.</summary>
    /// <param name="path">Absolute path; empty for no file.</param>
    /// <param name="isRequired">Whether a missing file is an error.</param>
    /// <param name="draft">Text to parse instead of the file's contents.</param>
    public static ConfigFile Read(string path, bool isRequired, string? draft = null)
    {
        var file = new ConfigFile(path);
        try
        {
            if (path.Length == 0) return file;
            file.Exists = true;
            if ((draft ?? BoundedFileReader.ReadText(path, MaxChars)) is not { Length: <= MaxChars } text)
                file.AddFault(0, "", "the file is too large for a configuration file: specify another file");
            else file.Parse(text.Replace("\r\n", "\n").Replace('\r', '\n'));
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            file.Exists = false;
            if (isRequired)
                file.AddFault(0, "", "there is no such file: 'weightswarm config sample' prints one to start from");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            file.AddFault(0, "", Directory.Exists(path)
                ? "this path is a folder: specify the file inside it"
                : e is IOException ? $"the file cannot be read ({e.Message}): specify a regular file"
                : $"user '{Environment.UserName}' cannot read it: use sudo, or if that user runs the daemon, give " +
                    "the file that user's group and mode 640");
        }
        catch (TomlException e)
        {
            // The parser reports other errors as diagnostics.
            file.AddFault(e.Line ?? 0, "", "lists or tables are nested too deeply: remove the extra brackets");
        }
        return file;
    }

    /// <summary>Returns the values of a setting that is not repeated; null if the file does not set it.</summary>
    public ImmutableArray<string>? Find(Setting setting) => _entries.Find(entry => entry.Name == setting.Name)?.Texts;

    /// <summary>Whether this file hides a shared file's setting. Repeated sections are replaced as a whole.</summary>
    public bool Overrides(Setting setting) =>
        setting.IsRepeated ? _items.Exists(item => item.Name == setting.Section) : Find(setting) is not null;

    public SettingLocation GetLocation(int line) => new(SettingSource.File, Path, line);

    private void Parse(string text)
    {
        if (text.Contains('\0', StringComparison.Ordinal))
        {
            AddFault(0, "", "the file is not UTF-8 text: save it as UTF-8");
            return;
        }
        // Invalid UTF-8 is harmless in a comment line. Anywhere else it is reported.
        var lines = text.Split('\n').Select(line => line.TrimStart().StartsWith('#')
            ? line.Replace(TomlErrorExplainer.ReplacementChar, '?') : line).ToArray();
        text = string.Join('\n', lines);
        // The parser limits the depth of values, but its validation takes quadratic time in the parts of a dotted key.
        if (SyntaxParser.Parse(text, Path, validate: false).Descendants().OfType<KeySyntax>()
            .FirstOrDefault(key => key.DotKeys.ChildrenCount >= MaxKeyParts) is { } deep)
        {
            AddFault(GetLine(deep), "", "the key is nested too deeply: 'weightswarm config sample' lists all settings");
            return;
        }
        var document = SyntaxParser.Parse(text, Path);
        foreach (var message in document.Diagnostics.OrderBy(message => message.Span.Offset))
        {
            // Report only the first error per line, since the rest follow from it. An unclosed section header also
            // causes an error on the next line.
            var line = Math.Min(message.Span.Start.Line, lines.Length - 1);
            var isNew = _badLines.Add(line + 1);
            if (!isNew || (_badLines.Contains(line) && TomlErrorExplainer.IsOpenSection(lines[line - 1]))) continue;
            var shown = UrlPasswordRedactor.Mask(lines[line]);
            AddFault(line + 1, shown.Trim(), TomlErrorExplainer.Explain(shown, message.Message));
        }
        foreach (var pair in document.KeyValues) AddEntries("", -1, pair);
        var counts = new Dictionary<string, int>(StringComparer.Ordinal);
        foreach (var table in document.Tables)
        {
            if (table.Name is null) continue;
            var name = GetName(table.Name);
            var item = -1;
            if (table is TableArraySyntax)
            {
                counts[name] = item = counts.GetValueOrDefault(name, -1) + 1;
                _items.Add((name, item, GetLine(table)));
            }
            foreach (var pair in table.Items) AddEntries(name, item, pair);
        }
    }

    private void AddEntries(string section, int item, KeyValueSyntax pair)
    {
        if (pair.Key is null || pair.Value is null || _badLines.Contains(GetLine(pair))) return;
        AddEntries(Join(section, GetName(pair.Key)), item, pair.Value, GetLine(pair));
    }

    private void AddEntries(string name, int item, ValueSyntax value, int line)
    {
        if (value is InlineTableSyntax table)
            foreach (var inner in table.Items.Select(part => part.KeyValue).OfType<KeyValueSyntax>())
                AddEntries(name, item, inner);
        else if (value is not ArraySyntax array) _entries.Add(new ConfigFileEntry(name, item, [GetText(value)], line));
        else if (array.Items.Any(part => part.Value is InlineTableSyntax))
            foreach (var (part, index) in array.Items.Select((part, index) => (part, index)))
            {
                _items.Add((name, index, GetLine(part)));
                if (part.Value is { } inner) AddEntries(name, index, inner, GetLine(part));
            }
        else
            _entries.Add(new ConfigFileEntry(
                name, item, [.. array.Items.Select(part => part.Value).OfType<ValueSyntax>().Select(GetText)], line));
    }

    private void AddFault(int line, string value, string problem) =>
        _faults.Add(new SettingError(GetLocation(line), "", value, problem));

    private static int GetLine(SyntaxNode node) => node.Span.Start.Line + 1;

    internal static string Join(string section, string key) => section.Length == 0 ? key : $"{section}.{key}";

    internal static string GetName(KeySyntax key) =>
        string.Join('.', key.DotKeys.Select(dot => dot.Key).Prepend(key.Key).Select(part => part switch
        {
            BareKeySyntax bare => bare.Key?.Text,
            StringValueSyntax text => text.Value,
            _ => null,
        }));

    private static string GetText(ValueSyntax value) => value switch
    {
        StringValueSyntax text => text.Value ?? "",
        BooleanValueSyntax boolean => boolean.Value ? "true" : "false",
        IntegerValueSyntax number => number.Value.ToString(CultureInfo.InvariantCulture),
        _ => $"{value}".Split('#')[0].Trim(),
    };
}
