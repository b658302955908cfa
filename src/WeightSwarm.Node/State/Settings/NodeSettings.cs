using System.Collections.Immutable;

namespace WeightSwarm.Node.State.Settings;

/// <summary>A value that somebody set, or the standard one.</summary>
/// <param name="Setting">Which.</param>
/// <param name="Item">Which of several sections, from 0; -1 for the others.</param>
/// <param name="Values">As its kind reads them; one, unless the setting is a list.</param>
/// <param name="Text">As it was written; a list has commas.</param>
/// <param name="Place">Where.</param>
public sealed record SettingValue(
    Setting Setting, int Item, ImmutableArray<object> Values, string Text, SettingPlace Place);

/// <summary>
/// What holds for a daemon: options win over the environment, that over the file, that over the standard. All faults
/// are found at once, and where there is any, the rest is not to be used. Immutable.
/// </summary>
public sealed class NodeSettings
{
    private readonly SettingFile _file;
    private readonly List<SettingValue> _values = [];
    private readonly List<SettingFault> _faults = [];

    private NodeSettings(SettingInput input)
    {
        Input = input;
        _file = SettingFile.Read(input.File, input.IsNamed);
        _faults.AddRange(_file.Faults);
        var named = _file.Entries.Where(IsKnown).ToLookup(entry => entry.Name);
        CheckItems();
        foreach (var setting in SettingTable.All)
        {
            var written = named[setting.Name].Select(entry => OfFile(setting, entry)).OfType<SettingValue>().ToList();
            if (setting.IsRepeated) _values.AddRange(written);
            else
            {
                // All are read: what is wrong is told, also where something else wins over it.
                var (flag, variable) = (OfFlag(setting), OfEnvironment(setting));
                if ((flag ?? variable ?? written.FirstOrDefault()) is { } value) _values.Add(value);
            }
        }
        Faults = [.. _faults.OrderBy(fault => fault.Place.Line)];
    }

    /// <summary>Where they were read.</summary>
    public SettingInput Input { get; }

    /// <summary>Whether there is a configuration file.</summary>
    public bool HasFile => _file.IsThere;

    /// <summary>What somebody set, in the order of the table.</summary>
    public IReadOnlyList<SettingValue> Values => _values;

    /// <summary>Everything that is wrong, the file's in the order of its lines.</summary>
    public IReadOnlyList<SettingFault> Faults { get; }

    /// <summary>Reads them.</summary>
    public static NodeSettings Read(SettingInput input) => new(input);

    /// <summary>The value of a setting that is no list; its standard one where nobody set it.</summary>
    public T Get<T>(Setting setting) => (T)Of(setting).Values[0];

    /// <summary>The values of a list; empty where nobody set it.</summary>
    public ImmutableArray<T> GetAll<T>(Setting setting) => [.. Of(setting).Values.Cast<T>()];

    /// <summary>Whether somebody set it.</summary>
    public bool IsSet(Setting setting) => _values.Any(value => value.Setting == setting);

    /// <summary>The value of a setting that stands once, with its place.</summary>
    public SettingValue Of(Setting setting) => _values.Find(value => value.Setting == setting)
        ?? new SettingValue(setting, -1, setting.Standard.Length == 0 ? [] : [setting.Kind.Read(setting.Standard)!],
            setting.Standard, SettingPlace.Standard);

    /// <summary>The values of each <c>[[section]]</c>, in their order.</summary>
    public IEnumerable<IReadOnlyList<SettingValue>> Items(string section) => _values
        .Where(value => value.Setting.IsRepeated && value.Setting.Section == section)
        .GroupBy(value => value.Item).OrderBy(item => item.Key).Select(item => item.ToList());

    private SettingValue? OfFlag(Setting setting) =>
        setting.Flag.Length > 0 && Input.Flags.TryGetValue(setting.Flag, out var texts)
            ? Value(setting, -1, texts, new SettingPlace(SettingSource.Flag, setting.Flag)) : null;

    private SettingValue? OfEnvironment(Setting setting)
    {
        if (setting.Variable.Length == 0 || Input.Environment(setting.Variable) is not { } text) return null;
        ImmutableArray<string> texts = setting.IsList
            ? [.. text.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries)]
            : [text];
        return string.IsNullOrWhiteSpace(text) || setting.IsLenient && setting.Kind.Read(text) is null ? null
            : Value(setting, -1, texts, new SettingPlace(SettingSource.Environment, setting.Variable));
    }

    private SettingValue? OfFile(Setting setting, SettingEntry entry) => Value(
        setting, entry.Item, entry.Texts, new SettingPlace(SettingSource.File, _file.Path, entry.Line));

    /// <summary>Null, and a fault, where one of the texts is no value.</summary>
    private SettingValue? Value(Setting setting, int item, ImmutableArray<string> texts, SettingPlace place)
    {
        var values = texts.Select(setting.Kind.Read).ToList();
        var problem = texts.Length != 1 && !setting.IsList ? $"it takes one value: write {setting.Kind.Remedy}"
            : texts.IsEmpty && setting.IsNeeded ? $"it is empty: write {setting.Kind.Remedy}"
            : values.IndexOf(null) is var bad and >= 0 ? setting.Kind.Problem(texts[bad]) : null;
        var text = string.Join(", ", texts);
        if (problem is null) return new SettingValue(setting, item, [.. values.OfType<object>()], text, place);
        _faults.Add(new SettingFault(place, setting.Name, text, problem));
        return null;
    }

    private bool IsKnown(SettingEntry entry)
    {
        var setting = SettingTable.All.FirstOrDefault(setting => setting.Name == entry.Name);
        if (setting is not null && setting.IsRepeated == entry.Item >= 0) return true;
        var problem = setting is null ? $"there is no such setting; {SettingNames.Hint(entry.Name)}"
            : setting.IsRepeated ? $"it belongs below [[{setting.Section}]], with two brackets on each side"
            : $"it belongs below [{setting.Section}], with one bracket on each side";
        _faults.Add(new SettingFault(
            new SettingPlace(SettingSource.File, _file.Path, entry.Line), entry.Name, string.Join(", ", entry.Texts),
            problem));
        return false;
    }

    private void CheckItems()
    {
        foreach (var (name, item, line) in _file.Items)
            foreach (var setting in SettingTable.All.Where(setting => setting.IsNeeded && setting.Section == name))
                if (!_file.Entries.Any(entry => entry.Name == setting.Name && entry.Item == item))
                    _faults.Add(new SettingFault(
                        new SettingPlace(SettingSource.File, _file.Path, line), setting.Name, "",
                        $"it is missing: write {setting.Key} = \"{setting.Example}\" below [[{name}]]"));
    }
}
