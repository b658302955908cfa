using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Node.State.Settings;

/// <summary>Which setting is meant by a name that is none.</summary>
internal static class SettingNames
{
    /// <summary>"did you mean limits.upload?", or where all names are.</summary>
    public static string Hint(string name)
    {
        var wanted = Bare(name);
        var key = Bare(name[(name.LastIndexOf('.') + 1)..]);
        var near = SettingTable.All
            .Select(setting => (setting, Distance: Distance(setting, wanted, key)))
            .Where(each => each.Distance <= Math.Max(1, key.Length / 3))
            .OrderBy(each => each.Distance).Select(each => each.setting).FirstOrDefault();
        if (near is null) return "'weightswarm config sample' shows all that there are";
        var section = near.IsRepeated ? $"[[{near.Section}]]" : $"[{near.Section}]";
        return $"did you mean {near.Key} below {section}?";
    }

    /// <summary>The right key in the wrong section is near, and so is a part of it, such as "up".</summary>
    private static int Distance(Setting setting, string wanted, string key)
    {
        var isPart = key.Length > 1 && setting.Key.Contains(key, StringComparison.Ordinal)
            || key.Contains(setting.Key, StringComparison.Ordinal);
        var distance = Math.Min(EditDistance.Of(setting.Name, wanted), EditDistance.Of(setting.Key, key));
        return isPart ? Math.Min(1, distance) : distance;
    }

    private static string Bare(string name) => name.ToLowerInvariant().Replace('_', '-').Replace(' ', '-');
}
