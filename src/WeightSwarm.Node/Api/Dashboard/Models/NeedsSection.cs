using System.Globalization;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Models;

/// <summary>What a model is, and what it needs to run.</summary>
internal static class NeedsSection
{
    /// <param name="show">What <c>show</c> says.</param>
    public static Html Of(ShowReply show) => Html.Of($"""
        <section class="card" aria-labelledby="needs">
        <h2 id="needs">What it needs to run</h2>
        {(show.Needed.Count == 0 ? Html.Of($"<p>{Alone(show)}</p>")
            : Html.Of($"<ul class=\"needed\">{Html.Each(show.Needed, Of)}</ul>"))}
        {(show.Facts is { } facts ? Of(facts) : Html.None)}
        </section>
        """);

    private static string Alone(ShowReply show) => show.Facts is null
        ? "Nobody has looked into its files." : "No other model.";

    private static Html Of(NeededInfo needed) => Html.Of($"""
        <li><bdi>{needed.Model}</bdi> <span class="small">({Parts(needed)}): {State(needed.State)}</span>
        {(needed.State is "none" or "lost"
            ? Commands.Line($"weightswarm add {ShellText.Word(needed.Model)}") : Html.None)}</li>
        """);

    private static string Parts(NeededInfo needed) =>
        string.Join(", ", needed.Parts.Select(part => part.Replace('-', ' ')));

    private static string State(string state) => state switch
    {
        "none" => "nobody here keeps it",
        "lost" => "every copy of it is lost",
        "unwatched" => "kept by others",
        "partial" => "only some of its files are kept",
        "proposed" => "proposed",
        "fetching" => "on its way",
        "safe" => "kept",
        _ => "kept, with too few copies",
    };

    private static Html Of(ModelFactsInfo facts) => Html.Of($"""
        <dl class="facts">
        {OriginSection.Fact("Kind", facts.Architecture)}
        {OriginSection.Fact("Size", facts.Parameters == 0 ? ""
            : string.Create(CultureInfo.InvariantCulture, $"{facts.Parameters:N0} parameters"))}
        {OriginSection.Fact("Made from", string.Join(", ", facts.MadeFrom))}
        {OriginSection.Fact("Lacks", facts.ShardsPresent == facts.ShardsExpected ? Html.None
            : Html.Of($"""
                {Plural.Format(facts.ShardsExpected - facts.ShardsPresent, "weight file")} that nobody has added:
                <bdi>{Sentence.Some(facts.MissingShards)}</bdi>
                """))}
        {OriginSection.Fact("Careful", Careful(facts))}
        </dl>
        """);

    private static string Careful(ModelFactsInfo facts) =>
        facts.Hazards.Contains("dangerous-pickle")
            ? "Loading its files can run programs on your machine, and some look as if they would."
        : facts.Hazards.Contains("contains-pickle") ? "Loading some of its files can run programs on your machine."
        : facts.Hazards.Contains("contains-code") ? "It comes with programs of its own." : "";
}
