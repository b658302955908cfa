using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.State.Settings;

/// <summary>Converts the bandwidth settings from the configuration into rate limit rules.</summary>
internal static class RateLimitSettingsMapper
{
    /// <summary>Returns the configured rate limit rules in order, followed by the default rule if one is set.</summary>
    public static IEnumerable<RateLimitRule> ToRules(NodeSettings settings)
    {
        foreach (var item in settings.GetItems(SettingTable.ScheduleTimes.Section))
        {
            var times = item.Where(value => value.Setting == SettingTable.ScheduleTimes)
                .SelectMany(value => value.Values).Cast<WeeklyTimeWindow>().Distinct();
            yield return new RateLimitRule(
                [.. times], FindRate(item, SettingTable.ScheduleUpload), FindRate(item, SettingTable.ScheduleDownload));
        }
        if (settings.IsSet(SettingTable.Upload) || settings.IsSet(SettingTable.Download))
            yield return new RateLimitRule(
                [], FindRate(settings.Values, SettingTable.Upload), FindRate(settings.Values, SettingTable.Download));
    }

    private static int? FindRate(IEnumerable<SettingValue> values, Setting setting) =>
        (int?)values.FirstOrDefault(value => value.Setting == setting)?.Values[0];
}
