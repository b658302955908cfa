using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Handles <c>config show</c> and <c>config reload</c>.</summary>
internal sealed class SettingVerbs(
    LiveSettings settings, Bandwidth bandwidth, ConfiguredDonations donations)
{
    private static readonly SettingPlace _limits = new(SettingSource.Command, "weightswarm limits set");
    private static readonly SettingPlace _donate = new(SettingSource.Command, "weightswarm donate");

    public Task<SettingsReply> ShowAsync() => Task.FromResult(Now());

    public async Task<SettingsReply> ReloadAsync(CancellationToken cancellation)
    {
        if (settings.ReadAgain()) await bandwidth.ApplyAsync(cancellation);
        return Now();
    }

    private SettingsReply Now()
    {
        var reply = SettingReplies.Of(settings.Latest);
        reply.ReadMs = (ulong)settings.ReadMs;
        reply.Faults.AddRange(settings.Refused.Select(SettingReplies.Of));
        foreach (var setting in settings.Waiting())
            Replace(reply, settings.Started.Of(setting), (info, written) => info.Restart = written);
        foreach (var value in bandwidth.Commanded.Rules.SelectMany(Commanded))
            if (value.Setting.IsRepeated) reply.Settings.Add(SettingReplies.Of(value));
            else Replace(reply, value, (info, written) => info.Overruled = written);
        foreach (var section in settings.Latest.Items(SettingTable.DonationSize.Section)) TellDonation(reply, section);
        return reply;
    }

    private void TellDonation(SettingsReply reply, IReadOnlyList<SettingValue> section)
    {
        var path = ConfiguredDonations.PathOf(section);
        var size = section.First(value => value.Setting == SettingTable.DonationSize);
        var shown = reply.Settings.First(info => info.Place == $"{size.Place}" && info.Name == size.Setting.Name);
        shown.Problem = donations.Problem(path);
        if (donations.CommandedBytes(path) is not { } bytes || bytes == (long)size.Values[0]) return;
        shown.Overruled = new SettingWritten { Value = shown.Value, Place = shown.Place };
        (shown.Value, shown.Place, shown.Source) = (ByteSize.Format(bytes), $"{_donate}", "command");
    }

    private static void Replace(SettingsReply reply, SettingValue value, Action<SettingInfo, SettingWritten> keep)
    {
        var at = reply.Settings.TakeWhile(info => info.Name != value.Setting.Name).Count();
        var holds = SettingReplies.Of(value);
        keep(holds, new SettingWritten { Value = reply.Settings[at].Value, Place = reply.Settings[at].Place });
        reply.Settings[at] = holds;
    }

    /// <summary>Converts a rule set by a command to the equivalent configuration values.</summary>
    private static IEnumerable<SettingValue> Commanded(LimitRule rule, int item)
    {
        var isDefault = rule.Windows.IsEmpty;
        if (!isDefault)
            yield return new SettingValue(SettingTable.ScheduleTimes, item, [], rule.When, _limits);
        if (rule.Up is { } up)
            yield return Rate(isDefault ? SettingTable.Upload : SettingTable.ScheduleUpload, up);
        if (rule.Down is { } down)
            yield return Rate(isDefault ? SettingTable.Download : SettingTable.ScheduleDownload, down);

        SettingValue Rate(Setting setting, int rate) =>
            new(setting, isDefault ? -1 : item, [rate], SettingKind.RateText(rate), _limits);
    }
}
