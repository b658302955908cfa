using System.Text;
using WeightSwarm.Node.State.Settings;

namespace WeightSwarm.Cli.Output;

/// <summary>A configuration file in which every setting is explained, and none is set.</summary>
internal static class SampleFile
{
    private const int Width = 100;

    public static string Text()
    {
        var text = new StringBuilder();
        Remark(text, "The settings of WeightSwarm. To change one, take the # before it away. "
            + "'weightswarm config check' says whether all is well, and 'weightswarm config reload' puts it to work");
        foreach (var section in SettingTable.All.GroupBy(setting => setting.Section))
        {
            text.Append(section.First().IsRepeated ? $"\n#[[{section.Key}]]\n" : $"\n[{section.Key}]\n");
            foreach (var setting in section)
            {
                if (!setting.IsRepeated) text.Append('\n');
                Remark(text, setting.Sentence + (setting.IsLive ? "" : ". Takes effect after a restart"));
                text.Append('#').Append(Line(setting)).Append('\n');
            }
        }
        return text.ToString();
    }

    /// <summary>A setting with its standard value, or an example where there is none.</summary>
    private static string Line(Setting setting)
    {
        var value = setting.Example.Length > 0 ? setting.Example : setting.Standard;
        var isBare = setting.Kind == SettingKind.Port || setting.Kind == SettingKind.YesOrNo;
        var literal = isBare ? value : $"\"{value}\"";
        return $"{setting.Key} = {(setting.IsList ? $"[{literal}]" : literal)}";
    }

    private static void Remark(StringBuilder text, string sentence)
    {
        foreach (var line in Folding.Lines(sentence + ".", Width)) text.Append("# ").Append(line).Append('\n');
    }
}
