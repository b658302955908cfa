using WeightSwarm.Control.Replies;
using WeightSwarm.Import.Follow;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard.Models;

/// <summary>Renders a model's properties and dependencies.</summary>
internal static class ModelRequirementsSection
{
    public static Html Render(ShowReply show, DashboardActionControls controls) =>
        Html.Card("needs", "Requirements", "", $"""
        {(show.Needed.Count == 0 ? Html.Of($"<p>{DescribeNoDependencies(show)}</p>")
            : Html.Of($"<ul class=\"needed\">{Html.Each(show.Needed, needed => Render(needed, controls))}</ul>"))}
        {(show.Facts is { } facts ? Render(facts) : Html.None)}
        """);

    private static string DescribeNoDependencies(ShowReply show) => show.Facts is null
        ? "This model's files have not been inspected." : "This model does not depend on any other model.";

    private static Html Render(NeededInfo needed, DashboardActionControls controls) => Html.Of($"""
        <li><bdi>{needed.GetReference()}</bdi> <span class="small">({FormatParts(needed)}): {FormatState(needed)}</span>
        {(!needed.IsMissing() ? Html.None : controls.Form(
            "review-add", $"Add {needed.Model}", ChosenHubs.FormatAddCommand(needed.GetReference(), needed.Hub),
            Html.Of($"""
                {DashboardActionControls.Hidden(RemedyMarkup.SubjectField, needed.GetReference())}
                {DashboardActionControls.Hidden(RemedyMarkup.ValueField, needed.Hub)}
                """)))}</li>
        """);

    private static string FormatParts(NeededInfo needed) =>
        string.Join(", ", needed.Parts.Select(part => part.Replace('-', ' ')));

    private static string FormatState(NeededInfo needed) => needed.GetState() switch
    {
        DependencyState.None => "not in this network's catalogue",
        _ when needed.GetRisk() == ModelLossRisk.Lost => "all copies are lost",
        DependencyState.Partial => "the network stores only some files of that model",
        DependencyState.Proposed => "proposed",
        DependencyState.Fetching => "being downloaded",
        _ when needed.GetRisk() == ModelLossRisk.Safe => "preserved",
        _ when needed.GetRisk() == ModelLossRisk.Arriving => needed.State,
        _ => "the network stores too few copies of it",
    };

    private static Html Render(ModelFactsInfo facts) => Html.Of($"""
        <dl class="facts">
        {ModelProvenanceSection.RenderRow("Architecture", facts.Architecture)}
        {ModelProvenanceSection.RenderRow("Size", facts.Parameters == 0 ? ""
            : string.Create(CultureInfo.InvariantCulture, $"{facts.Parameters:N0} parameters"))}
        {ModelProvenanceSection.RenderRow("Based on", string.Join(", ", facts.MadeFrom))}
        {ModelProvenanceSection.RenderRow("Missing", facts.ShardsPresent == facts.ShardsExpected ? Html.None
            : Html.Of($"""
                {Plural.Format(facts.ShardsExpected - facts.ShardsPresent, "weight file")} never added:
                <bdi>{SentenceFormatter.JoinFirst(facts.MissingShards)}</bdi>
                """))}
        {ModelProvenanceSection.RenderRow("Warning", DescribeHazards(facts))}
        </dl>
        """);

    private static string DescribeHazards(ModelFactsInfo facts) =>
        facts.Hazards.Contains("dangerous-pickle")
            ? "Some of this model's files appear to contain code that would run on your machine when you load them."
        : facts.Hazards.Contains("contains-pickle") ? "Loading some of this model's files can run code on your machine."
        : facts.Hazards.Contains("contains-code") ? "This model includes its own code." : "";
}
