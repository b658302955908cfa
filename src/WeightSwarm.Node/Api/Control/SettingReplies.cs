using WeightSwarm.Node.State.Settings;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Maps settings to control API replies.</summary>
public static class SettingReplies
{
    /// <summary>Maps the effective value of every setting, and any configuration errors.</summary>
    public static SettingsReply Of(NodeSettings settings)
    {
        var reply = new SettingsReply { File = settings.Input.File, HasFile = settings.HasFile };
        foreach (var setting in SettingTable.All)
            if (setting.IsRepeated)
                reply.Settings.AddRange(settings.Values.Where(value => value.Setting == setting).Select(Of));
            else reply.Settings.Add(Of(settings.Of(setting)));
        reply.Faults.AddRange(settings.Faults.Select(Of));
        return reply;
    }

    /// <summary>Maps one setting's value.</summary>
    public static SettingInfo Of(SettingValue value) => new()
    {
        Name = value.Setting.Name,
        Item = (uint)(value.Item + 1),
        Value = value.Text,
        Source = value.Place.Source == SettingSource.Standard ? "default" : $"{value.Place.Source}".ToLowerInvariant(),
        Place = $"{value.Place}",
    };

    /// <summary>Maps one configuration error.</summary>
    public static SettingFaultInfo Of(SettingFault fault) => new()
    {
        Place = $"{fault.Place}",
        Line = (uint)fault.Place.Line,
        Setting = fault.Setting,
        Value = fault.Value,
        Message = fault.Problem,
    };
}
