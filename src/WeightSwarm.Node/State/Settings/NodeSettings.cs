using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.State.Settings;

/// <summary>A setting's explicit or default value.</summary>
/// <param name="Setting">The setting's definition.</param>
/// <param name="Item">Zero-based index of the repeated section; -1 if the section is not repeated.</param>
/// <param name="Values">The parsed values; exactly one unless the setting is a list.</param>
/// <param name="Text">The value as written, with passwords masked; a list is comma-separated.</param>
/// <param name="Place">The value's origin.</param>
public sealed record SettingValue(
    Setting Setting, int Item, ImmutableArray<object> Values, string Text, SettingLocation Place)
{
    // A webhook's address is itself a credential, and "***" stands for a password.
    internal bool IsSecret => Text.Contains(Setting.Kind == SettingValueType.Receiver ? "://" : "***@");
}

/// <summary>
/// A daemon's effective settings. Precedence is options, environment, file, shared file, defaults. All errors are
/// collected in one pass; if there are any, the values must not be used. Immutable.
/// </summary>
public sealed class NodeSettings
{
    private readonly ConfigFile _file, _shared;
    private readonly List<SettingValue> _values = [];
    private readonly List<SettingError> _faults = [];

    internal NodeSettings(DaemonConfigSources input, string? draft = null)
    {
        Input = input;
        _file = ConfigFile.Read(input.File, input.IsExplicit, draft);
        _shared = ConfigFile.Read(input.SharedFile, isRequired: false);
        var (own, shared) = (ReadValues(_file), ReadValues(_shared));
        foreach (var setting in SettingTable.All)
        {
            var written = _file.Overrides(setting) ? own[setting] : shared[setting];
            if (setting.IsRepeated) _values.AddRange(written);
            else
            {
                // Parse every source, so that errors are reported even in overridden values.
                var (flag, variable) = (FromFlag(setting), FromEnvironment(setting));
                if ((flag ?? variable ?? written.FirstOrDefault()) is { } value) _values.Add(value);
            }
        }
        AddDonationsFromEnvironment();
        Errors = [.. _faults.OrderBy(fault => fault.Place.Line)];
    }

    /// <summary>The sources that the settings were read from.</summary>
    public DaemonConfigSources Input { get; }

    /// <summary>Whether there is a configuration file.</summary>
    public bool HasFile => _file.Exists;

    /// <summary>The path of the shared configuration file; empty unless one applies and exists.</summary>
    public string SharedFile => _shared.Exists ? _shared.Path : "";

    /// <summary>The explicitly set values, in the order in which the settings are defined.</summary>
    public IReadOnlyList<SettingValue> Values => _values;

    /// <summary>All errors, with those from the file in line order.</summary>
    public IReadOnlyList<SettingError> Errors { get; }

    /// <summary>Reads the settings from all sources.</summary>
    public static NodeSettings Read(DaemonConfigSources input) => new(input);

    /// <summary>Returns the value of a single-valued setting, or its default if it is not set.</summary>
    public T Get<T>(Setting setting) => (T)GetValue(setting).Values[0];

    /// <summary>Returns the values of a list setting; empty if it is not set.</summary>
    public ImmutableArray<T> GetAll<T>(Setting setting) => [.. GetValue(setting).Values.Cast<T>()];

    /// <summary>Whether the setting is explicitly set.</summary>
    public bool IsSet(Setting setting) => _values.Any(value => value.Setting == setting);

    /// <summary>Returns a setting's value and where it was set. Not for settings in a repeated section.</summary>
    public SettingValue GetValue(Setting setting) => _values.Find(value => value.Setting == setting)
        ?? new SettingValue(setting, -1, setting.Default.Length == 0 ? [] : [setting.Kind.Read(setting.Default)!],
            setting.Default, SettingLocation.Default);

    /// <summary>Returns the values of each <c>[[section]]</c>, in order.</summary>
    public IEnumerable<IReadOnlyList<SettingValue>> GetItems(string section) => _values
        .Where(value => value.Setting.IsRepeated && value.Setting.Section == section)
        .GroupBy(value => value.Item).OrderBy(item => item.Key).Select(item => item.ToList());

    private SettingValue? FromFlag(Setting setting) =>
        setting.Flag.Length > 0 && Input.Flags.TryGetValue(setting.Flag, out var texts)
            ? ParseValue(setting, -1, texts, new SettingLocation(SettingSource.Flag, setting.Flag)) : null;

    private SettingValue? FromEnvironment(Setting setting)
    {
        if (setting.Variable.Length == 0 || Input.Environment(setting.Variable) is not { } text) return null;
        ImmutableArray<string> texts = setting.IsList
            ? [.. text.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries)]
            : [text];
        return string.IsNullOrWhiteSpace(text) ? null
            : ParseValue(setting, -1, texts, new SettingLocation(SettingSource.Environment, setting.Variable));
    }

    /// <summary>Adds the folders in WEIGHTSWARM_DONATE, replacing their [[donations]] sections, if any.</summary>
    private void AddDonationsFromEnvironment()
    {
        var (sizes, paths) = (SettingTable.DonationSize, SettingTable.DonationPath);
        var place = new SettingLocation(SettingSource.Environment, sizes.Variable);
        var (donations, problems) = DonationListParser.Parse(Input.Environment(sizes.Variable) ?? "");
        _faults.AddRange(problems.Select(problem => new SettingError(place, sizes.Name, "", problem)));
        foreach (var section in GetItems(sizes.Section).ToList())
        {
            var folder = section.FirstOrDefault(value => value.Setting == paths)?.Values[0] as string ?? "";
            if (donations.Exists(donation => donation.Path == DonationListParser.Normalise(folder)))
                _values.RemoveAll(section.Contains);
        }
        var item = (_file.Overrides(sizes) ? _file : _shared).Items.Count(section => section.Name == sizes.Section);
        foreach (var (path, size) in donations)
        {
            if (ParseValue(sizes, item, [size], place) is not { } value) continue;
            _values.Add(value);
            if (path.Length > 0) _values.Add(new SettingValue(paths, item, [path], path, place));
            item++;
        }
    }

    private ILookup<Setting, SettingValue> ReadValues(ConfigFile file)
    {
        _faults.AddRange(file.Errors);
        var named = file.Entries.Where(entry => IsKnown(file, entry)).ToLookup(entry => entry.Name);
        CheckItems(file);
        // An empty list gives a setting its default, whatever the shared file says.
        var values =
            from setting in SettingTable.All
            from entry in named[setting.Name]
            where !entry.Texts.IsEmpty || setting.IsRepeated
            select ParseValue(setting, entry.Item, entry.Texts, file.GetLocation(entry.Line));
        return values.OfType<SettingValue>().ToLookup(value => value.Setting);
    }

    /// <summary>Parses a setting's values. If one is invalid, records an error and returns null.</summary>
    private SettingValue? ParseValue(Setting setting, int item, ImmutableArray<string> texts, SettingLocation place)
    {
        var values = texts.Select(setting.Kind.Read).ToList();
        var problem = texts.Length != 1 && !setting.IsList
            ? $"this setting takes one value: write {setting.Kind.Remedy}"
            : texts.IsEmpty && setting.IsRequired ? $"the value is empty: write {setting.Kind.Remedy}"
            : values.IndexOf(null) is var bad and >= 0 ? setting.Kind.FormatError(texts[bad]) : null;
        var text = string.Join(", ", texts.Select(setting.Kind.Show));
        if (problem is null) return new SettingValue(setting, item, [.. values.OfType<object>()], text, place);
        _faults.Add(new SettingError(place, setting.Name, text, problem));
        return null;
    }

    private bool IsKnown(ConfigFile file, ConfigFileEntry entry)
    {
        var setting = SettingTable.All.FirstOrDefault(setting => setting.Name == entry.Name);
        if (setting is not null && setting.IsRepeated == entry.Item >= 0) return true;
        var problem = setting is null ? $"there is no such setting; {SettingNameSuggester.Suggest(entry.Name)}"
            : setting.IsRepeated ? $"this setting belongs under [[{setting.Section}]], with double brackets"
            : $"this setting belongs under [{setting.Section}], with single brackets";
        _faults.Add(new SettingError(
            file.GetLocation(entry.Line), entry.Name,
            string.Join(", ", entry.Texts.Select(UrlPasswordRedactor.Mask)), problem));
        return false;
    }

    private void CheckItems(ConfigFile file)
    {
        foreach (var (name, item, line) in file.Items)
            foreach (var setting in SettingTable.All.Where(setting => setting.IsRequired && setting.Section == name))
                if (!file.Entries.Any(entry => entry.Name == setting.Name && entry.Item == item))
                    _faults.Add(new SettingError(
                        file.GetLocation(line), setting.Name, "",
                        $"this setting is missing: write {setting.Key} = \"{setting.Example}\" under [[{name}]]"));
    }
}
