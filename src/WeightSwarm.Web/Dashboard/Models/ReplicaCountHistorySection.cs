using WeightSwarm.Node.State.Store;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard.Models;

/// <summary>Renders the history of a model's copy count, from recorded counts ordered oldest first.</summary>
internal static class ReplicaCountHistorySection
{
    private const int MaxRows = 50;

    /// <summary>
    /// How long the chart extends a recorded replica count before showing a gap. Running nodes record at least monthly.
    /// </summary>
    private const long RowValidityMs = ReplicaCountHistoryStore.MonthMs + 24 * ReplicaCountHistoryStore.HourMs;

    public static Html Render(
        IReadOnlyList<ReplicaCountHistoryEntry> past, int copies, int target, DateTimeOffset now) =>
        Html.Card("history", "Copies over time", "history", $"""
        {(past.Count == 0 ? Html.Of($"<p>This node has only just started recording. Check back in a few minutes.</p>")
            : RenderChart(past, copies, target, now))}
        """);

    private static Html RenderChart(
        IReadOnlyList<ReplicaCountHistoryEntry> past, int copies, int target, DateTimeOffset now)
    {
        var nowMs = now.ToUnixTimeMilliseconds();
        var first = Math.Min(past[0].SinceMs, nowMs - 1);
        var max = Math.Max(target, Math.Max(copies, past.Max(row => row.Copies)));
        var worst = past.Reverse().MinBy(row => row.Copies)!;
        var current = Plural.Format(copies, "copy", "copies");
        var higher = past.LastOrDefault(row => row.Copies > copies);
        var summary = worst.Copies < copies
            ? $"{current} now; the lowest count was {worst.Copies} ({FormatDay(worst.SinceMs, now)})."
            : higher is not null ? $"{current} now, down from {higher.Copies}."
            : copies == 0 ? "This node has never recorded a copy."
            : $"Steady at {copies}.";
        var chart = new StepChart(first, nowMs, max);
        var steps = past.Zip(
            past.Skip(1).Select(row => row.SinceMs).Append(nowMs),
            (row, end) => new ChartStep(row.SinceMs, Math.Min(end, row.SinceMs + RowValidityMs), row.Copies));
        return Html.Of($"""
            {StepChart.Render(
                summary, $"{max}", FormatDay(first, now), $"dotted: target {target}",
                chart.RenderLine("wanted", [new(first, nowMs, target)]),
                chart.RenderLine("line", [.. steps, new(nowMs, nowMs, copies)]))}
            <details id="changes"><summary>All changes</summary>
            <table><thead><tr><th scope="col">Since ({FormatOffset(now)})</th><th scope="col">Copies</th></tr></thead>
            <tbody>{Html.Each(
                past.Reverse().Take(MaxRows),
                row => Html.Of(
                    $"<tr><td>{FormatTime(row.SinceMs, now)}</td><td>{row.Copies}</td></tr>"))}</tbody></table>
            </details>
            """);
    }

    private static string FormatDay(long unixMs, DateTimeOffset now)
    {
        var time = ToLocalTime(unixMs, now);
        return time.Date == now.Date ? "today"
            : time.ToString(time.Year == now.Year ? "d MMMM" : "d MMMM yyyy", CultureInfo.InvariantCulture);
    }

    public static string FormatTime(long unixMs, DateTimeOffset now) =>
        ToLocalTime(unixMs, now).ToString("d MMM yyyy, HH:mm", CultureInfo.InvariantCulture);

    /// <summary>Formats a time's offset, such as "UTC+01:00".</summary>
    public static string FormatOffset(DateTimeOffset time) => time.ToString("'UTC'zzz", CultureInfo.InvariantCulture);

    private static DateTimeOffset ToLocalTime(long unixMs, DateTimeOffset now) =>
        DateTimeOffset.FromUnixTimeMilliseconds(unixMs).ToOffset(now.Offset);
}
