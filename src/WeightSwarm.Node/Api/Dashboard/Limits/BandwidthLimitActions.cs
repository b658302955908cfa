using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Limits;

/// <summary>Changes the bandwidth limits from the dashboard, as <c>limits set</c> and <c>limits clear</c> do.</summary>
internal sealed class BandwidthLimitActions(BandwidthLimitHandler limits)
{
    private static readonly DashboardActionResult _done = DashboardActionResult.Redirect(LimitsPage.Path);

    /// <summary>
    /// Saves only the limits whose form fields were edited, because saving the others would store rounded values and
    /// override the configuration file. An empty field means unlimited.
    /// </summary>
    public async Task<DashboardActionResult> SetAsync(FormValues form, CancellationToken cancellation)
    {
        var shown = LimitsPage.FormatDefaults(await limits.ShowLimitsAsync(cancellation));
        var request = new SetLimitsRequest();
        if (IsEdited("up", shown.Up)) request.Up = Parse(SettingValueType.Rate, form["up"]);
        if (IsEdited("down", shown.Down)) request.Down = Parse(SettingValueType.Rate, form["down"]);
        if (IsEdited("monthly", shown.Monthly)) request.Monthly = Parse(SettingValueType.Size, form["monthly"]);
        if (request.HasUp || request.HasDown || request.HasMonthly) await limits.SetLimitsAsync(request, cancellation);
        return _done;

        bool IsEdited(string name, string value) => form.Has(name) && form[name] != value;
    }

    public async Task<DashboardActionResult> ScheduleAsync(FormValues form, CancellationToken cancellation)
    {
        var request = new SetLimitsRequest { When = { SplitTimes(form["when"]) } };
        if (form["up"].Length > 0) request.Up = Parse(SettingValueType.Rate, form["up"]);
        if (form["down"].Length > 0) request.Down = Parse(SettingValueType.Rate, form["down"]);
        if (!request.HasUp && !request.HasDown)
            throw CommandException.Usage("no-rate", "a schedule rule needs an upload rate, a download rate or both");
        await limits.SetLimitsAsync(request, cancellation);
        return _done;
    }

    public async Task<DashboardActionResult> UnscheduleAsync(FormValues form, CancellationToken cancellation)
    {
        await limits.ClearLimitsAsync(new ClearLimitsRequest { When = { SplitTimes(form["times"]) } }, cancellation);
        return _done;
    }

    // Never empty, which would mean "always" or "every rule".
    private static string[] SplitTimes(string text) => text.Split(';', StringSplitOptions.TrimEntries);

    private static ulong Parse(SettingValueType type, string text) =>
        text.Length == 0 || text.Equals(LimitsPage.Unlimited, StringComparison.OrdinalIgnoreCase) ? 0
        : Convert.ToUInt64(
            type.Read(text) ?? throw CommandException.Usage("bad-limit", type.FormatError(text)),
            CultureInfo.InvariantCulture);
}
