namespace WeightSwarm.Web.Dashboard.Markup;

/// <summary>A value that lasted from one time to another, in any unit.</summary>
internal readonly record struct ChartStep(long From, long To, long Value);

/// <summary>An inline SVG chart of values from 0 to <c>Max</c>, over the times from <c>From</c> to <c>To</c>.</summary>
internal sealed record StepChart(long From, long To, long Max)
{
    // In SVG units; the drawing is stretched to the page width.
    private const double Width = 1000, Height = 100;

    /// <summary>Renders a line, which is broken where a step does not start at the end of the previous one.</summary>
    public Html RenderLine(string cssClass, IReadOnlyList<ChartStep> steps)
    {
        string Command(int index) => index > 0 && steps[index - 1].To == steps[index].From ? "L" : "M";
        double Y(long value) => Height - Height * value / Math.Max(1, Max);

        var path = Html.Each(steps.Index(), step =>
            Html.Of($"{Command(step.Index)}{X(step.Item.From)} {Y(step.Item.Value)}H{X(step.Item.To)}"));
        return Html.Of($"""<path class="{cssClass}" d="{path}"/>""");
    }

    /// <summary>Renders the lines with a summary, labels for <c>Max</c> and <c>From</c>, and a legend.</summary>
    public static Html Render(string summary, string max, string from, string legend, params Html[] lines) =>
        Html.Of($"""
        <p class="small">{summary}</p>
        <div class="chart"><span class="most" aria-hidden="true">{max}</span>
        <svg role="img" aria-label="{summary}" width="100%" height="130" viewBox="0 -6 {Width} {Height + 12}"
            preserveAspectRatio="none">{Html.Each(lines, line => line)}</svg>
        <span class="least" aria-hidden="true">0</span>
        <p class="ends small" aria-hidden="true"><span>{from}</span><span>{legend}</span><span>now</span></p></div>
        """);

    private double X(long at) => Width * (at - From) / (To - From);
}
