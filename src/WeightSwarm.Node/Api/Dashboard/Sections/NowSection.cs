using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Sections;

/// <summary>What moves at this moment, and how to have it rest.</summary>
internal static class NowSection
{
    private const uint Hour = 3600;
    private const int MaxFetches = 4;

    /// <param name="node">What <c>status</c> says.</param>
    /// <param name="change">What the reader may do.</param>
    /// <param name="now">The local time.</param>
    public static Html Of(StatusReply node, Change change, DateTimeOffset now)
    {
        var paused = node.Paused.FirstOrDefault();
        return Html.Of($"""
            <section class="card now" aria-labelledby="now">
            <h2 id="now">Now</h2>
            <dl class="rates">
            <div><dt>to others</dt><dd class="figure">{Rate(node.Traffic?.Up ?? 0)}</dd></div>
            <div><dt>to you</dt><dd class="figure">{Rate(node.Traffic?.Down ?? 0)}</dd></div>
            </dl>
            <p>{(paused is not null ? $"Paused {paused.Text}."
                : node.Fetches.Count == 0 ? "Nothing is on the way to you." : "On the way to you:")}</p>
            <ul class="fetches">{Html.Each(node.Fetches.Take(MaxFetches), fetch => Of(fetch, now))}</ul>
            <p class="small">{(node.Fetches.Count <= MaxFetches ? ""
                : $"And {node.Fetches.Count - MaxFetches} more.")}</p>
            <p class="small">{Limits(node.Limits, now)}</p>
            {(paused is null
                ? change.Form("pause", "Pause for an hour", "weightswarm pause 1h", Change.Hidden("seconds", $"{Hour}"))
                : change.Button("resume", "Go on now", "weightswarm resume"))}
            </section>
            """);
    }

    private static Html Of(FetchInfo fetch, DateTimeOffset now) => Html.Of($"""
        <li data-key="{fetch.Name} {fetch.Revision}"><bdi>{fetch.Name}</bdi>
        <progress max="100" value="{(fetch.Bytes == 0 ? 0 : 100.0 * fetch.BytesDone / fetch.Bytes)}"
            aria-label="{fetch.Name}"></progress>
        <p class="small">{(fetch.WaitsFor.Length > 0 ? $"Waits: {fetch.WaitsFor}"
            : fetch.ExpectedMs > 0 ? $"Here at about {Say.Clock(fetch.ExpectedMs, now)}"
            : $"{ByteSize.Format(fetch.BytesDone)} of {ByteSize.Format(fetch.Bytes)}")}</p></li>
        """);

    private static string Rate(ulong bytesPerSecond) => $"{ByteSize.Format(bytesPerSecond)}/s";

    private static string Limits(LimitsInForce? limits, DateTimeOffset now)
    {
        if (limits is null or { Up: 0, Down: 0, NextChangeMs: 0 }) return "No limit is set.";
        var until = limits.NextChangeMs == 0 ? "" : $" until {Say.Clock(limits.NextChangeMs, now)}";
        return (limits.Up, limits.Down) switch
        {
            (0, 0) => $"No limit{until}.",
            (var up, 0) => $"At most {Rate(up)} to others{until}.",
            (0, var down) => $"At most {Rate(down)} to you{until}.",
            var (up, down) => $"At most {Rate(up)} to others and {Rate(down)} to you{until}.",
        };
    }
}
