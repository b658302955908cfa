using Microsoft.AspNetCore.Builder;
using WeightSwarm.Control.Models;
using WeightSwarm.Node.Monitoring.History;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Dashboard.Models;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard;

/// <summary>Serves /history: charts of traffic and copies, and the list of events.</summary>
internal sealed class HistoryPage(HistoryHandler history, HistoryRecorder recorder, NodeStore store, Clock clock)
    : IHttpRouteProvider
{
    private const long HourMs = ReplicaCountHistoryStore.HourMs;
    private const uint MaxPerKind = 10, MaxFiltered = 200;

    // The width of an hour or a day in a chart. It divides evenly among up to four values.
    private const int StepWidth = 12;

    public void Map(WebApplication app) => app.MapPage("/history", async (context, _) =>
    {
        var (model, kind) = ($"{context.Request.Query["model"]}".Trim(), $"{context.Request.Query["kind"]}");
        var request = new HistoryRequest { Model = model, Kind = kind };
        request.MaxPerKind = kind.Length > 0 ? MaxFiltered : MaxPerKind;
        var reply = await ListAsync(request, context.RequestAborted);
        var (now, zone) = (clock.Time.GetUtcNow(), clock.Time.LocalTimeZone);
        var offset = ReplicaCountHistorySection.FormatOffset(clock.Time.GetLocalNow());
        var main = Html.Of($"""
            <link rel="stylesheet" href="{DashboardAssets.GetUrl("model.css")}">
            <h1 class="title">History</h1>
            <p class="small">Times are in this node's time zone, {zone.Id} (now {offset}).</p>
            <div class="charts">{RenderPeriod(store, recorder.Total, "hour", 24, now, zone)}
            {RenderPeriod(store, recorder.Total, "day", 30, now, zone)}</div>
            {RenderEvents(request, reply, zone)}
            """);
        return new DashboardPage("History", main) { RefreshSeconds = 60 };
    });

    private async Task<HistoryReply> ListAsync(HistoryRequest request, CancellationToken cancellation)
    {
        try
        {
            return await history.ListAsync(request, cancellation);
        }
        catch (CommandException e) when (e.ExitCode is ExitCode.NotFound or ExitCode.Usage)
        {
            // The user needs the filter's form in order to correct it.
            return new HistoryReply();
        }
    }

    /// <summary>Charts the last <c>count</c> hours or days. Those in which the daemon never ran are gaps.</summary>
    internal static Html RenderPeriod(
        NodeStore store, (int Copies, int Target) total, string unit, int count, DateTimeOffset now, TimeZoneInfo zone)
    {
        var (hours, last) = (unit == "day" ? 24 : 1, now.ToUnixTimeMilliseconds() / HourMs);
        var (first, start) = (last + 1 - count * hours, $"{count} {unit}s ago");
        var counts = store.CopyHistory.GetHistory(ReplicaCountHistoryStore.AllModels);
        var rows = Enumerable.Range(0, count * hours).Select(hour => store.TrafficHistory.Find(first + hour))
            .OfType<HourlyTraffic>().GroupBy(hour => (hour.Hour - first) / hours)
            .Select(step => new Row(
                step.Key, step.Sum(hour => hour.Up), step.Sum(hour => hour.Down),
                KeepExtremes([.. step.SelectMany(hour => ListCounts(hour.Hour))])))
            .ToList();
        List<long> sums = [.. rows.SelectMany(row => row.Copies), total.Copies];
        var traffic = new StepChart(0, count * StepWidth, rows.Max(row => (long?)Math.Max(row.Up, row.Down)) ?? 0);
        var copies = traffic with { Max = Math.Max(Math.Max(1, total.Target), sums.Max()) };
        return Html.Card(unit, $"Last {count} {unit}s", "", $"""
            {StepChart.Render(
                $"Traffic per {unit}: {ByteSize.FormatCompact(rows.Sum(row => row.Up))} sent and "
                    + $"{ByteSize.FormatCompact(rows.Sum(row => row.Down))} received in total.",
                ByteSize.FormatCompact(traffic.Max), start, "solid: sent; dashed: received",
                traffic.RenderLine("line", ToSteps(row => [row.Up])),
                traffic.RenderLine("received", ToSteps(row => [row.Down])))}
            {StepChart.Render(
                $"{DescribeShortfall(total)} The chart adds up the copies of all models: the sum is {total.Copies} "
                    + $"now{(sums.Min() == sums.Max() ? "" : $", and has ranged from {FormatRange(sums)}")}.",
                $"{copies.Max}", start, "dotted: sum of the targets",
                copies.RenderLine("wanted", [new(0, copies.To, total.Target)]),
                copies.RenderLine("line", ToSteps(row => row.Copies)))}
            <p class="small">A gap means that this node was off, asleep or not yet recording.</p>
            <details id="{unit}-values"><summary>Values by {unit}</summary>
            <table><thead><tr><th scope="col">From</th><th scope="col">Sent</th><th scope="col">Received</th>
            <th scope="col">Copies of all models</th></tr></thead><tbody>{Html.Each(rows, row => Html.Of($"""
                <tr><td>{FormatTime((first + row.Step * hours) * HourMs, zone)}</td>
                <td>{ByteSize.FormatCompact(row.Up)}</td><td>{ByteSize.FormatCompact(row.Down)}</td>
                <td>{FormatRange(row.Copies)}</td></tr>
                """))}</tbody></table></details>
            """);

        // The count at the start of an hour, and then each change during it.
        IEnumerable<long> ListCounts(long hour)
        {
            if (counts.LastOrDefault(row => row.SinceMs <= hour * HourMs) is { } before) yield return before.Copies;
            foreach (var change in counts.Where(row => row.SinceMs / HourMs == hour)) yield return change.Copies;
            if (hour == last) yield return total.Copies;
        }

        List<ChartStep> ToSteps(Func<Row, List<long>> select) =>
            [.. rows.SelectMany(row => DivideStep(row.Step, select(row)))];
    }

    /// <summary>Keeps the first, lowest, highest and last value, in their order.</summary>
    private static List<long> KeepExtremes(List<long> values)
    {
        if (values.Count == 0) return [];
        SortedSet<int> kept = [0, values.IndexOf(values.Min()), values.IndexOf(values.Max()), values.Count - 1];
        return [.. kept.Select(index => values[index])];
    }

    private static IEnumerable<ChartStep> DivideStep(long step, List<long> values)
    {
        var (start, width) = (step * StepWidth, StepWidth / Math.Max(1, values.Count));
        return values.Select((value, at) => new ChartStep(start + at * width, start + (at + 1) * width, value));
    }

    private static string FormatRange(List<long> values) =>
        values.Count == 0 ? "" : string.Join(" to ", new[] { values.Min(), values.Max() }.Distinct());

    // The sum leaves out copies above a model's target, so it reaches the targets' sum only if every model does.
    private static string DescribeShortfall((int Copies, int Target) total) =>
        total.Target == 0 ? "The catalogue has no models."
        : total.Copies >= total.Target ? "Every model has its target number of copies."
        : $"The models need {Plural.Format(total.Target - total.Copies, "more copy", "more copies")} in total.";

    // The offset is that of the time itself, which differs from today's across a daylight saving change.
    private static string FormatTime(long unixMs, TimeZoneInfo zone) => ReplicaCountHistorySection.FormatTime(
        unixMs, TimeZoneInfo.ConvertTime(DateTimeOffset.FromUnixTimeMilliseconds(unixMs), zone));

    private static Html RenderEvents(HistoryRequest request, HistoryReply reply, TimeZoneInfo zone) =>
        Html.Card("events", "Events", "events", $"""
        <form class="search" method="get" action="/history#events" role="search">
        <input type="search" name="model" value="{request.Model}" aria-label="Model" placeholder="Model">
        {DashboardActionControls.Hidden("kind", request.Kind)}<button>Filter</button></form>
        <nav class="chips" aria-label="Kind">{Html.Each(HistoryFormatter.Kinds.Prepend(""), kind => Html.Of($"""
            <a href="{$"/history?kind={kind}&model={Uri.EscapeDataString(request.Model)}#events"}"
                {(kind == request.Kind ? Html.Of($"aria-current=\"true\"") : Html.None)}
                >{(kind.Length > 0 ? kind : "all")}</a>
            """))}</nav>
        {(reply.Events.Count == 0 ? Html.Of($"""
            <p>No events{(request is { Model: "", Kind: "" } ? "" : " match this filter")}.</p>
            """) : Html.Of($"""
            <table><thead><tr><th scope="col">When</th><th scope="col">Event</th><th scope="col">Details</th></tr>
            </thead><tbody>{Html.Each(reply.Events.Reverse(), item => Html.Of($"""
                <tr><td>{FormatTime((long)item.AtMs, zone)}</td><td>{item.Kind}</td>
                <td><b><bdi>{HistoryFormatter.FormatSubject(item)}</bdi></b> {(
                    ShellCommandMarkup.Plain(HistoryFormatter.FormatDetails(item)))}</td>
                </tr>
                """))}</tbody></table>
            """))}
        {(reply.Omitted == 0 ? Html.None : Html.Of($"""
            <p class="small">These are the latest of each kind.
            {ShellCommandMarkup.Inline("`weightswarm history --wide`")} lists {(long)reply.Omitted} more.</p>
            """))}
        """);

    private sealed record Row(long Step, long Up, long Down, List<long> Copies);
}
