using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.State.Settings;

/// <summary>Converts the bandwidth settings to the same rules that a command would create.</summary>
internal static class LimitSettings
{
    /// <summary>Returns the schedule's rules in order, followed by the default rule if one is set.</summary>
    public static IEnumerable<LimitRule> Rules(NodeSettings settings)
    {
        foreach (var item in settings.Items(SettingTable.ScheduleTimes.Section))
        {
            var times = item.Where(value => value.Setting == SettingTable.ScheduleTimes)
                .SelectMany(value => value.Values).Cast<WeekWindow>().Distinct();
            yield return new LimitRule(
                [.. times], Rate(item, SettingTable.ScheduleUpload), Rate(item, SettingTable.ScheduleDownload));
        }
        if (settings.IsSet(SettingTable.Upload) || settings.IsSet(SettingTable.Download))
            yield return new LimitRule(
                [], Rate(settings.Values, SettingTable.Upload), Rate(settings.Values, SettingTable.Download));
    }

    private static int? Rate(IEnumerable<SettingValue> values, Setting setting) =>
        (int?)values.FirstOrDefault(value => value.Setting == setting)?.Values[0];
}
