using System.Globalization;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Models;

/// <summary>Renders a model's properties and dependencies.</summary>
internal static class NeedsSection
{
    /// <param name="show">The result of <c>show</c>.</param>
    public static Html Of(ShowReply show) => Html.Of($"""
        <section class="card" aria-labelledby="needs">
        <h2 id="needs">Requirements</h2>
        {(show.Needed.Count == 0 ? Html.Of($"<p>{Alone(show)}</p>")
            : Html.Of($"<ul class=\"needed\">{Html.Each(show.Needed, Of)}</ul>"))}
        {(show.Facts is { } facts ? Of(facts) : Html.None)}
        </section>
        """);

    private static string Alone(ShowReply show) => show.Facts is null
        ? "Its files have not been inspected." : "It needs no other model.";

    private static Html Of(NeededInfo needed) => Html.Of($"""
        <li><bdi>{needed.Model}</bdi> <span class="small">({Parts(needed)}): {State(needed.State)}</span>
        {(needed.State is "none" or "lost"
            ? Commands.Line($"weightswarm add {ShellText.Word(needed.Model)}") : Html.None)}</li>
        """);

    private static string Parts(NeededInfo needed) =>
        string.Join(", ", needed.Parts.Select(part => part.Replace('-', ' ')));

    private static string State(string state) => state switch
    {
        "none" => "not preserved in this network",
        "lost" => "all copies are lost",
        "unwatched" => "preserved by other nodes",
        "partial" => "only some of its files are preserved",
        "proposed" => "proposed",
        "fetching" => "being downloaded",
        "safe" => "preserved",
        _ => "preserved, but with too few copies",
    };

    private static Html Of(ModelFactsInfo facts) => Html.Of($"""
        <dl class="facts">
        {OriginSection.Fact("Architecture", facts.Architecture)}
        {OriginSection.Fact("Size", facts.Parameters == 0 ? ""
            : string.Create(CultureInfo.InvariantCulture, $"{facts.Parameters:N0} parameters"))}
        {OriginSection.Fact("Based on", string.Join(", ", facts.MadeFrom))}
        {OriginSection.Fact("Missing", facts.ShardsPresent == facts.ShardsExpected ? Html.None
            : Html.Of($"""
                {Plural.Format(facts.ShardsExpected - facts.ShardsPresent, "weight file")} never added:
                <bdi>{Sentence.Some(facts.MissingShards)}</bdi>
                """))}
        {OriginSection.Fact("Warning", Careful(facts))}
        </dl>
        """);

    private static string Careful(ModelFactsInfo facts) =>
        facts.Hazards.Contains("dangerous-pickle")
            ? "Loading its files can run code on your machine, and some of them appear to do so."
        : facts.Hazards.Contains("contains-pickle") ? "Loading some of its files can run code on your machine."
        : facts.Hazards.Contains("contains-code") ? "It includes its own code." : "";
}
