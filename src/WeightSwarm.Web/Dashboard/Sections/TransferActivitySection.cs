using WeightSwarm.Control.Replies;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard.Sections;

/// <summary>Renders the copies that this node is fetching, and its bandwidth limits.</summary>
internal static class TransferActivitySection
{
    private const int MaxFetches = 3;

    public static Html Render(
        StatusReply node, IReadOnlyList<FetchInfo> fetches, DashboardActionControls controls, DateTimeOffset now) =>
        Html.Card("activity", "Activity", "activity", $"""
            <p>{(fetches.Count == 0 ? "No copy is being fetched from other nodes." : "Fetching from other nodes:")}</p>
            <ul class="fetches">{Html.Each(fetches.Take(MaxFetches), fetch => Render(fetch, now))}</ul>
            {(fetches.Count <= MaxFetches ? Html.None
                : Html.Of($"<p class=\"small\">And {fetches.Count - MaxFetches} more.</p>"))}
            <p class="small">{DescribeLimits(node.Limits, now)}</p>
            {(node.Limits?.Monthly is not { } month ? Html.None
                : Html.Of($"<p class=\"small\">This month: {TrafficFormatter.FormatMonth(month)}.</p>"))}
            {(TrafficFormatter.FormatRelay(node.Traffic?.Relay, includesIdle: false) is not { } relay ? Html.None
                : Html.Of($"<p class=\"small\">Relay: {relay}.</p>"))}
            {controls.Link("/limits", "Edit limits", "weightswarm limits")}
            """);

    private static Html Render(FetchInfo fetch, DateTimeOffset now) => Html.Of($"""
        <li data-key="{fetch.Name} {fetch.Revision}"><bdi>{fetch.GetLabel()}</bdi>
        <progress max="100" value="{(fetch.Bytes == 0 ? 0 : 100.0 * fetch.BytesDone / fetch.Bytes)}"
            aria-label="{fetch.GetLabel()}"></progress>
        <p class="small">{ByteSize.Format(fetch.BytesDone)} of {ByteSize.Format(fetch.Bytes)}{(fetch.WaitsFor.Length > 0
            ? $". Waiting: {fetch.WaitsFor}" : CopyProgressFormatter.FormatTimeLeft(fetch.ExpectedMs, now))}</p></li>
        """);

    private static string FormatRate(ulong bytesPerSecond) => $"{ByteSize.Format(bytesPerSecond)}/s";

    public static string DescribeLimits(LimitsInForce? limits, DateTimeOffset now)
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
