using WeightSwarm.Node.State.Settings;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Settings;

/// <summary>Maps settings to control API replies.</summary>
public static class SettingMapper
{
    /// <summary>Maps the effective value of every setting, and any configuration errors.</summary>
    public static SettingsReply Map(NodeSettings settings)
    {
        var reply = new SettingsReply
        {
            File = settings.Input.File,
            HasFile = settings.HasFile,
            SharedFile = settings.SharedFile,
        };
        foreach (var setting in SettingTable.All)
            if (setting.IsRepeated)
                reply.Settings.AddRange(settings.Values.Where(value => value.Setting == setting).Select(Map));
            else reply.Settings.Add(Map(settings.GetValue(setting)));
        reply.Faults.AddRange(settings.Errors.Select(Map));
        return reply;
    }

    /// <summary>Converts a setting's value and its source to a control API message.</summary>
    public static SettingInfo Map(SettingValue value) => new()
    {
        Name = value.Setting.Name,
        Item = (uint)(value.Item + 1),
        Value = value.Text,
        Source = $"{value.Place.Source}".ToLowerInvariant(),
        Place = $"{value.Place}",
    };

    /// <summary>Converts a configuration error to a control API message.</summary>
    public static SettingFaultInfo Map(SettingError fault) => new()
    {
        Place = $"{fault.Place}",
        Line = (uint)fault.Place.Line,
        Setting = fault.Setting,
        Value = fault.Value,
        Message = fault.Problem,
    };
}
