namespace WeightSwarm.Node.State.Settings;

/// <summary>Suggests the intended setting for an unknown name.</summary>
public static class SettingNameSuggester
{
    /// <summary>Returns a "did you mean" suggestion, or the command that lists all settings.</summary>
    public static string Suggest(string name, bool isCommand = false)
    {
        var wanted = Normalise(name);
        var key = Normalise(name[(name.LastIndexOf('.') + 1)..]);
        var near = SettingTable.All
            .Select(setting => (setting, Distance: ComputeDistance(setting, wanted, key)))
            .Where(each => each.Distance <= Math.Max(1, key.Length / 3))
            .OrderBy(each => each.Distance).Select(each => each.setting).FirstOrDefault();
        if (near is null) return "'weightswarm config sample' lists all settings";
        var section = near.IsRepeated ? $"[[{near.Section}]]" : $"[{near.Section}]";
        return isCommand ? $"did you mean {near.Name}?" : $"did you mean {near.Key} under {section}?";
    }

    /// <summary>
    /// Computes the edit distance to a setting's name or key. It is at most 1 if one key contains the other, as
    /// "upload" contains "up".
    /// </summary>
    private static int ComputeDistance(Setting setting, string wanted, string key)
    {
        var isPart = (key.Length > 1 && setting.Key.Contains(key, StringComparison.Ordinal))
            || key.Contains(setting.Key, StringComparison.Ordinal);
        var distance = Math.Min(EditDistance.Compute(setting.Name, wanted), EditDistance.Compute(setting.Key, key));
        return isPart ? Math.Min(1, distance) : distance;
    }

    private static string Normalise(string name) => name.ToLowerInvariant().Replace('_', '-').Replace(' ', '-');
}
