using WeightSwarm.Node.State.Settings;

namespace WeightSwarm.Cli.Output;

/// <summary>Generates a configuration file with every setting documented and commented out.</summary>
internal static class SampleConfig
{
    private const int Width = 100;

    public static string Generate()
    {
        var text = new StringBuilder();
        AppendComment(
            text, "WeightSwarm configuration. To change a setting, run 'weightswarm config set SECTION.KEY " +
            "VALUE'. Or remove the # in front of it here, and run 'weightswarm config reload'");
        foreach (var section in SettingTable.All.GroupBy(setting => setting.Section))
        {
            text.Append(section.First().IsRepeated ? $"\n#[[{section.Key}]]\n" : $"\n[{section.Key}]\n");
            foreach (var setting in section)
            {
                if (!setting.IsRepeated) text.Append('\n');
                AppendComment(text, setting.Description + (setting.IsLive ? "" : ". Takes effect after a restart"));
                text.Append('#').Append(FormatSetting(setting)).Append('\n');
            }
        }
        return text.ToString();
    }

    /// <summary>Formats a setting with its example value if it has one, otherwise with its default.</summary>
    private static string FormatSetting(Setting setting)
    {
        var value = setting.Example.Length > 0 ? setting.Example : setting.Default;
        var isBare = setting.Kind == SettingValueType.Port || setting.Kind == SettingValueType.Boolean;
        var literal = isBare ? value : $"\"{value}\"";
        return $"{setting.Key} = {(setting.IsList ? $"[{literal}]" : literal)}";
    }

    private static void AppendComment(StringBuilder text, string sentence)
    {
        foreach (var line in TextWrapper.Wrap(sentence + ".", Width)) text.Append("# ").Append(line).Append('\n');
    }
}
