namespace WeightSwarm.Node.State.Settings;

/// <summary>Combines a node's own configuration with the shared one, so that a backup needs only one file.</summary>
public static class ConfigFileMerger
{
    /// <summary>Returns the node's text with the settings that it inherits; null if either is not valid TOML.</summary>
    public static string? Merge(string text, string sharedText)
    {
        var own = ConfigFile.Read(DaemonConfigSources.FileName, isRequired: false, text);
        var shared = ConfigFile.Read(DaemonConfigSources.FileName, isRequired: false, sharedText);
        if (own.Errors.Count + shared.Errors.Count > 0) return null;
        var inherited =
            from entry in shared.Entries
            join setting in SettingTable.All on entry.Name equals setting.Name
            where !own.Overrides(setting)
            group (setting, entry.Texts) by (setting.Section, entry.Item);
        foreach (var section in inherited)
        {
            if (section.Key.Item >= 0) text += $"\n[[{section.Key.Section}]]\n";
            foreach (var (setting, values) in section)
                text = section.Key.Item >= 0
                    ? $"{text}{setting.Key} = {TomlEditor.FormatValues(setting, values)}\n"
                    : TomlEditor.Apply(text, setting, values);
        }
        return text;
    }
}
