using Microsoft.AspNetCore.Builder;
using WeightSwarm.Control.Replies;
using WeightSwarm.Control.Traffic;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Dashboard.Sections;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard.Limits;

/// <summary>Serves /limits: the rate limits, their schedule and the monthly cap.</summary>
internal sealed partial class LimitsPage(BandwidthLimitHandler limits, Clock clock, ILogger<LimitsPage> log)
    : IHttpRouteProvider
{
    private static readonly DashboardActionResult _done = DashboardActionResult.Redirect(Path);
    private static readonly string[] _rateFields = ["up", "down"];

    private const string Path = "/limits", Unlimited = "unlimited";

    // Only this page's forms send the field. A remote script has a session and an Origin header, as a browser does.
    private const string AskField = "ask-unit";

    public void Map(WebApplication app)
    {
        app.MapPage(Path, (context, controls) => ReadAsync(controls, FormValues.None, context.RequestAborted));
        MapRateForm(app, "limits", SetAsync);
        MapRateForm(app, "schedule", ScheduleAsync);
        app.MapAction("unschedule", UnscheduleAsync);
    }

    private void MapRateForm(
        WebApplication app, string action, DashboardPageSender.FormHandler<DashboardActionResult> save) =>
        app.MapAction(
            action,
            async (form, stop) => AskForUnit(action, form) ?? await save(form, stop),
            (form, stop) => ReadAsync(DashboardActionControls.Owner, form, stop));

    /// <summary>Returns the question about the first ambiguous rate; null if there is none, or for a script.</summary>
    private DashboardActionResult? AskForUnit(string action, FormValues form)
    {
        foreach (var name in _rateFields)
        {
            if (AmbiguousRate.Find(form[name]) is not { } rate) continue;
            if (form.Has(AskField))
                return DashboardActionResult.Show(RateUnitPage.Render(action, form, name, rate));
            LogAmbiguousRate(rate.Warning);
        }
        return null;
    }

    /// <summary>
    /// Formats the initial values of the limits form: the upload and download rates that apply when no scheduled rule
    /// does, and the monthly traffic cap.
    /// </summary>
    private static (string Up, string Down, string Monthly) FormatDefaults(LimitsReply current)
    {
        var rules = current.Rules.Where(rule => rule.When.Count == 0).ToList();
        var cap = current.InForce.Monthly.CapBytes;
        return (
            FormatRate(rules.Find(rule => rule.HasUp)?.Up ?? 0),
            FormatRate(rules.Find(rule => rule.HasDown)?.Down ?? 0),
            cap == 0 ? Unlimited : ByteSize.FormatExact((long)cap));
    }

    private async Task<DashboardPage> ReadAsync(
        DashboardActionControls controls, FormValues form, CancellationToken cancellation)
    {
        var current = await limits.ShowLimitsAsync(cancellation);
        var (up, down, monthly) = FormatDefaults(current);
        var (always, scheduled) = form.Has("when") ? (FormValues.None, form) : (form, FormValues.None);
        Html RenderField(string name, string label, string value) =>
            DashboardActionControls.SavedField(name, label, value, always, Unlimited);
        return new DashboardPage("Limits", Html.Of($"""
            <h1 class="title">Limits</h1>
            <div class="stack">
            <section class="card" aria-labelledby="always">
            <h2 id="always">Bandwidth</h2>
            <p class="in-force">{TransferActivitySection.DescribeLimits(current.InForce, clock.Time.GetLocalNow())}
            This month: {TrafficFormatter.FormatMonth(current.InForce.Monthly)}.</p>
            {controls.Form("limits", "Save", "weightswarm limits set --up 5MB --monthly 1TB", Html.Of($"""
                {DashboardActionControls.Hidden(AskField, "on")}
                <div class="fields">{RenderField("up", "Upload, such as 5 MB/s", up)}
                {RenderField("down", "Download, such as 20 MB/s", down)}
                {RenderField("monthly", "Traffic per month, such as 1 TB", monthly)}</div>
                """))}
            </section>
            {RenderSchedule(current, controls, scheduled)}
            </div>
            """));
    }

    private static Html RenderSchedule(LimitsReply current, DashboardActionControls controls, FormValues form) =>
        Html.Card("schedule", "Schedule", "", $"""
        <p>Use different limits at certain times, given in the node's time zone ({current.InForce.TimeZone}).</p>
        <ul class="rules">{Html.Each(
            current.Rules.Where(rule => rule.When.Count > 0), rule => RenderRule(rule, controls))}</ul>
        {controls.Form(
            "schedule", "Add to the schedule", "weightswarm limits set --up 500kB --when 'mon-fri 08:00-18:00'",
            Html.Of($"""
            {DashboardActionControls.Hidden(AskField, "on")}
            <div class="fields">{DashboardActionControls.Field("when", "Times", form["when"], "mon-fri 08:00-18:00")}
            {DashboardActionControls.OptionalField("up", "Upload at these times", form["up"], "unchanged")}
            {DashboardActionControls.OptionalField("down", "Download at these times", form["down"], "unchanged")}</div>
            """))}
        """);

    private static Html RenderRule(LimitRuleInfo rule, DashboardActionControls controls)
    {
        var when = string.Join("; ", rule.When);
        string[] rates =
        [
            rule.HasUp ? $"upload {FormatRate(rule.Up)}" : "", rule.HasDown ? $"download {FormatRate(rule.Down)}" : "",
        ];
        var options = string.Concat(rule.When.Select(times => $" --when {ShellQuoting.Quote(times)}"));
        return Html.Of($"""
            <li data-key="{when}"><p><b>{when}</b>: {string.Join(", ", rates.Where(rate => rate.Length > 0))}</p>
            {(rule.IsConfigured ? Html.Of($"<p class=\"small\">Set in the configuration file</p>") : controls.Form(
                "unschedule", "Remove", $"weightswarm limits clear{options}",
                DashboardActionControls.Hidden("times", when)))}</li>
            """);
    }

    private static string FormatRate(ulong rate) => rate == 0 ? Unlimited : $"{ByteSize.FormatExact((long)rate)}/s";

    /// <summary>Saves the limits whose fields were edited. An empty field means unlimited.</summary>
    private async Task<DashboardActionResult> SetAsync(FormValues form, CancellationToken cancellation)
    {
        var request = new SetLimitsRequest();
        if (form.IsEdited("up")) request.Up = Parse(SettingValueType.Rate, form["up"]);
        if (form.IsEdited("down")) request.Down = Parse(SettingValueType.Rate, form["down"]);
        if (form.IsEdited("monthly")) request.Monthly = Parse(SettingValueType.Size, form["monthly"]);
        if (request.HasUp || request.HasDown || request.HasMonthly) await limits.SetLimitsAsync(request, cancellation);
        return _done;
    }

    private async Task<DashboardActionResult> ScheduleAsync(FormValues form, CancellationToken cancellation)
    {
        var request = new SetLimitsRequest { When = { SplitTimes(form["when"]) } };
        if (form["up"].Length > 0) request.Up = Parse(SettingValueType.Rate, form["up"]);
        if (form["down"].Length > 0) request.Down = Parse(SettingValueType.Rate, form["down"]);
        if (!request.HasUp && !request.HasDown)
            throw new CommandException(
                ErrorCode.NoRate, "a schedule rule needs an upload rate, a download rate or both");
        await limits.SetLimitsAsync(request, cancellation);
        return _done;
    }

    private async Task<DashboardActionResult> UnscheduleAsync(FormValues form, CancellationToken cancellation)
    {
        await limits.ClearLimitsAsync(new ClearLimitsRequest { When = { SplitTimes(form["times"]) } }, cancellation);
        return _done;
    }

    // Never empty, which would mean "always" or "every rule".
    private static string[] SplitTimes(string text) => text.Split(';', StringSplitOptions.TrimEntries);

    private static ulong Parse(SettingValueType type, string text) =>
        text.Length == 0 || text.Equals(Unlimited, StringComparison.OrdinalIgnoreCase) ? 0
        : Convert.ToUInt64(
            type.Read(text) ?? throw new CommandException(ErrorCode.BadLimit, type.FormatError(text)),
            CultureInfo.InvariantCulture);

    [LoggerMessage(2972, LogLevel.Warning, "A script has submitted a limit: {Warning}")]
    private partial void LogAmbiguousRate(string warning);
}
