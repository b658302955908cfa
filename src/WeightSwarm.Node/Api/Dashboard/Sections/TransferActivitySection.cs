using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Sections;

/// <summary>Renders current transfers, rate limits and the pause control.</summary>
internal static class TransferActivitySection
{
    private const uint Hour = 3600;
    private const int MaxFetches = 4;

    public static Html Render(StatusReply node, DashboardActionControls change, DateTimeOffset now)
    {
        var paused = node.Paused.FirstOrDefault();
        return Html.Of($"""
            <section class="card now" aria-labelledby="now">
            <h2 id="now">Activity</h2>
            <dl class="rates">
            <div><dt>upload</dt><dd class="figure">{FormatRate(node.Traffic?.Up ?? 0)}</dd></div>
            <div><dt>download</dt><dd class="figure">{FormatRate(node.Traffic?.Down ?? 0)}</dd></div>
            </dl>
            <p>{(paused is not null ? $"Paused {paused.Text}."
                : node.Fetches.Count == 0 ? "Nothing is downloading." : "Downloading:")}</p>
            <ul class="fetches">{Html.Each(node.Fetches.Take(MaxFetches), fetch => Render(fetch, now))}</ul>
            <p class="small">{(node.Fetches.Count <= MaxFetches ? ""
                : $"And {node.Fetches.Count - MaxFetches} more.")}</p>
            <p class="small">{DescribeLimits(node.Limits, now)}</p>
            {(node.Limits?.Monthly is not { } month ? Html.None
                : Html.Of($"<p class=\"small\">This month: {TrafficFormatter.FormatMonth(month)}.</p>"))}
            {(TrafficFormatter.FormatRelay(node.Traffic?.Relay) is not { } relay ? Html.None
                : Html.Of($"<p class=\"small\">Relay: {relay}.</p>"))}
            {(paused is null
                ? change.Form(
                    "pause", "Pause for an hour", "weightswarm pause 1h",
                    DashboardActionControls.Hidden("seconds", $"{Hour}"))
                : paused.Name == MonthlyCapPauseSource.Name
                    ? Html.Of($"<p>{ShellCommandMarkup.Inline(SentenceFormatter.Capitalise(paused.Remedy))}.</p>")
                : change.Button("resume", "Resume now", "weightswarm resume"))}
            </section>
            """);
    }

    private static Html Render(FetchInfo fetch, DateTimeOffset now) => Html.Of($"""
        <li data-key="{fetch.Name} {fetch.Revision}"><bdi>{fetch.Name}</bdi>
        <progress max="100" value="{(fetch.Bytes == 0 ? 0 : 100.0 * fetch.BytesDone / fetch.Bytes)}"
            aria-label="{fetch.Name}"></progress>
        <p class="small">{(fetch.WaitsFor.Length > 0 ? $"Waiting: {fetch.WaitsFor}"
            : fetch.ExpectedMs > 0 ? $"Expected at about {DashboardTimeFormatter.FormatClock(fetch.ExpectedMs, now)}"
            : $"{ByteSize.Format(fetch.BytesDone)} of {ByteSize.Format(fetch.Bytes)}")}</p></li>
        """);

    private static string FormatRate(ulong bytesPerSecond) => $"{ByteSize.Format(bytesPerSecond)}/s";

    private static string DescribeLimits(LimitsInForce? limits, DateTimeOffset now)
    {
        if (limits is null or { Up: 0, Down: 0, NextChangeMs: 0 }) return "No limit is set.";
        var until = limits.NextChangeMs == 0
            ? "" : $" until {DashboardTimeFormatter.FormatClock(limits.NextChangeMs, now)}";
        return (limits.Up, limits.Down) switch
        {
            (0, 0) => $"No limit{until}.",
            (var up, 0) => $"Upload is limited to {FormatRate(up)}{until}.",
            (0, var down) => $"Download is limited to {FormatRate(down)}{until}.",
            var (up, down) => $"Limited to {FormatRate(up)} up and {FormatRate(down)} down{until}.",
        };
    }
}
