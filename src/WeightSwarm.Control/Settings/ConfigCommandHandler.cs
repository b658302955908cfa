using WeightSwarm.Control.Server;
using WeightSwarm.Control.Storage;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Settings;

/// <summary>Handles <c>config show</c> and <c>config reload</c>.</summary>
internal sealed class ConfigCommandHandler(
    LiveSettings settings, BandwidthLimiter bandwidth, MonthlyTrafficCounter monthly, SettingsReloader reloader,
    DonationConfigApplier donations, IEnumerable<ISettingsListener> listeners) : IControlHandler
{
    private static readonly SettingLocation _limits = new(SettingSource.Command, "weightswarm limits set");
    private static readonly SettingLocation _donate = new(SettingSource.Command, "weightswarm donate");

    public IEnumerable<Rpc> Rpcs => [new("ShowSettings", Show), new("ReloadSettings", ReloadAsync)];

    public async Task<SettingsReply> ReloadAsync(CancellationToken cancellation)
    {
        await reloader.ReloadAsync(cancellation);
        foreach (var listener in listeners) await listener.ApplySettingsAsync();
        return Show();
    }

    public SettingsReply Show()
    {
        var reply = SettingMapper.Map(settings.Latest);
        reply.ReadMs = (ulong)settings.ReadMs;
        reply.Faults.AddRange(settings.ReloadErrors.Select(SettingMapper.Map));
        foreach (var (name, problem) in listeners.SelectMany(listener => listener.ListProblems()))
            reply.Settings.First(info => info.Name == name).Problem = problem;
        foreach (var setting in settings.GetPendingRestart())
            Replace(reply, settings.AtStartup.GetValue(setting), (info, written) => info.Restart = written);
        foreach (var value in bandwidth.CliRules.Rules.SelectMany(ToSettingValues))
            if (value.Setting.IsRepeated) reply.Settings.Add(SettingMapper.Map(value));
            else Replace(reply, value, (info, written) => info.Overruled = written);
        if (monthly.CliCap is { } cap)
        {
            var text = cap == 0 ? "unlimited" : ByteSize.Format(cap);
            var value = new SettingValue(SettingTable.MonthlyTraffic, -1, [cap], text, _limits);
            Replace(reply, value, (info, written) => info.Overruled = written.Value.Length > 0 ? written : null);
        }
        foreach (var section in settings.Latest.GetItems(SettingTable.DonationSize.Section))
            AddDonationState(reply, section);
        return reply;
    }

    private void AddDonationState(SettingsReply reply, IReadOnlyList<SettingValue> section)
    {
        var path = DonationConfigApplier.GetPath(section);
        var size = DonationConfigApplier.GetSize(section);
        var shown = reply.Settings.First(info => info.Item == size.Item + 1 && info.Name == size.Setting.Name);
        shown.Problem = donations.GetProblem(path);
        if (donations.GetCommandOverride(path).Bytes is not { } bytes || bytes == donations.GetBytes(section)) return;
        shown.Overruled = new SettingWritten { Value = shown.Value, Place = shown.Place };
        (shown.Value, shown.Place, shown.Source) = (ByteSize.Format(bytes), $"{_donate}", "command");
    }

    private static void Replace(SettingsReply reply, SettingValue value, Action<SettingInfo, SettingWritten> keep)
    {
        var at = reply.Settings.TakeWhile(info => info.Name != value.Setting.Name).Count();
        var effective = SettingMapper.Map(value);
        keep(effective, new SettingWritten { Value = reply.Settings[at].Value, Place = reply.Settings[at].Place });
        reply.Settings[at] = effective;
    }

    /// <summary>Converts a bandwidth limit rule set by a command to the equivalent configuration values.</summary>
    private static IEnumerable<SettingValue> ToSettingValues(RateLimitRule rule, int item)
    {
        var isDefault = rule.Windows.IsEmpty;
        if (!isDefault)
            yield return new SettingValue(SettingTable.ScheduleTimes, item, [], rule.When, _limits);
        if (rule.Up is { } up)
            yield return CreateRate(isDefault ? SettingTable.Upload : SettingTable.ScheduleUpload, up);
        if (rule.Down is { } down)
            yield return CreateRate(isDefault ? SettingTable.Download : SettingTable.ScheduleDownload, down);

        SettingValue CreateRate(Setting setting, int rate) =>
            new(setting, isDefault ? -1 : item, [rate], SettingValueType.FormatRate(rate), _limits);
    }
}
