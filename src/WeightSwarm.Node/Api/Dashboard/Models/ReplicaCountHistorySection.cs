using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Api.Dashboard.Models;

/// <summary>Renders the history of a model's copy count, from recorded counts ordered oldest first.</summary>
internal static class ReplicaCountHistorySection
{
    // In SVG units; the drawing is stretched to the page width.
    private const double Width = 1000, Height = 100;
    private const int MaxRows = 50;

    /// <summary>
    /// How long the chart extends a recorded replica count before showing a gap. Running nodes record at least monthly.
    /// </summary>
    private const long RowValidityMs = ReplicaCountHistoryStore.MonthMs + 24 * ReplicaCountHistoryStore.HourMs;

    public static Html Render(
        IReadOnlyList<ReplicaCountHistoryEntry> past, int copies, int target, DateTimeOffset now) =>
        Html.Card("history", "Copies over time", "history", $"""
        {(past.Count == 0 ? Html.Of($"<p>This node has only just started recording. Check back in an hour.</p>")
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
        var summary = worst.Copies < copies
            ? $"{current} now; the lowest count was {worst.Copies} ({FormatDay(worst.SinceMs, now)})."
            : past.Any(row => row.Copies > copies) ? $"{current} now, the lowest count so far."
            : $"Steady at {copies}.";
        return Html.Of($"""
            <p class="small">{summary}</p>
            <div class="chart"><svg role="img" aria-label="{summary}" width="100%"
                height="130" viewBox="0 -6 {Width} {Height + 12}" preserveAspectRatio="none">
            <path class="wanted" d="M0 {Y(target)}H{Width}"/>
            <path class="line" d="{BuildPath()}"/></svg>
            <span class="most" aria-hidden="true">{max}</span><span class="least" aria-hidden="true">0</span></div>
            <p class="ends small" aria-hidden="true"><span>{FormatDay(first, now)}</span>
            <span>dotted: target {target}</span><span>now</span></p>
            <details id="changes"><summary>All changes</summary>
            <table><thead><tr><th scope="col">Since</th><th scope="col">Copies</th></tr></thead><tbody>{Html.Each(
                past.Reverse().Take(MaxRows),
                row => Html.Of(
                    $"<tr><td>{FormatTime(row.SinceMs, now)}</td><td>{row.Copies}</td></tr>"))}</tbody></table>
            </details>
            """);

        string BuildPath()
        {
            var line = new StringBuilder();
            for (var row = 0; row < past.Count; row++)
            {
                var end = row + 1 < past.Count ? past[row + 1].SinceMs : nowMs;
                // Break the line where nothing was recorded.
                var isGap = row > 0 && past[row].SinceMs - past[row - 1].SinceMs > RowValidityMs;
                line.Append(row == 0 || isGap ? 'M' : 'L').Append(
                    CultureInfo.InvariantCulture, $"{X(past[row].SinceMs):0.#} {Y(past[row].Copies):0.#}");
                line.Append(
                    CultureInfo.InvariantCulture, $"H{X(Math.Min(end, past[row].SinceMs + RowValidityMs)):0.#}");
            }
            return line.Append(CultureInfo.InvariantCulture, $"V{Y(copies):0.#}").ToString();
        }

        double X(long atMs) => Width * (atMs - first) / (nowMs - first);

        double Y(int count) => Height - Height * count / Math.Max(1, max);
    }

    private static string FormatDay(long unixMs, DateTimeOffset now)
    {
        var time = ToLocalTime(unixMs, now);
        return time.Date == now.Date ? "today"
            : time.ToString(time.Year == now.Year ? "d MMMM" : "d MMMM yyyy", CultureInfo.InvariantCulture);
    }

    private static string FormatTime(long unixMs, DateTimeOffset now) =>
        ToLocalTime(unixMs, now).ToString("d MMM yyyy, HH:mm", CultureInfo.InvariantCulture);

    private static DateTimeOffset ToLocalTime(long unixMs, DateTimeOffset now) =>
        DateTimeOffset.FromUnixTimeMilliseconds(unixMs).ToOffset(now.Offset);
}
