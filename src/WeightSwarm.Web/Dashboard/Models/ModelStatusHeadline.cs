using WeightSwarm.Control.Replies;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Dashboard.Sections;

namespace WeightSwarm.Web.Dashboard.Models;

/// <summary>Renders the one-sentence status at the top of a model's page.</summary>
internal static class ModelStatusHeadline
{
    /// <param name="show">The result of <c>show</c>.</param>
    /// <param name="health">The result of <c>health</c>; null if only other nodes monitor the model.</param>
    /// <param name="controls">Renders the remedy's buttons.</param>
    /// <param name="now">The current time.</param>
    public static Html Render(
        ShowReply show, ModelHealth? health, DashboardActionControls controls, DateTimeOffset now)
    {
        var slash = show.Model.Name.IndexOf('/', StringComparison.Ordinal) + 1;
        return Html.Of($"""
            <section class="answer model-answer {GetCssClass(health?.GetRisk())}" aria-labelledby="answer">
            <p class="small"><a href="/models">All models</a></p>
            <h1 id="answer"><bdi><span>{show.Model.Name[..slash]}</span><wbr>{show.Model.GetLabel()[slash..]}</bdi></h1>
            {(health is null ? Html.Of($"<p class=\"lead\">Other nodes track this model's copies.</p>") : Html.Of($"""
                <p class="lead">{DescribeHealth(health)}</p>
                {ModelReplicaCountDiagram.Render(health, show.Read)}
                """))}
            {(health?.NextCopy is not { Running: true } copy ? Html.None
                : Html.Of($"<p>Next copy: {CopyProgressFormatter.Format(copy, now)}.</p>"))}
            {(health is not { CommitNotes.Count: > 0 } ? Html.None
                : Html.Of($"<p>{ShellCommandMarkup.Inline(string.Join(". ", health.CommitNotes))}.</p>"))}
            {RenderRemedy(health, controls)}
            <p class="small">{ByteSize.Format(show.Model.Bytes)}; {DescribeLocalShare(show.Model)}{(
                health is { Counted: > 0, SlicesUnreachable: 0 }
                    ? $"; {ModelStatusText.DescribeWholeCopies(health)}" : "")}.</p>
            </section>
            """);
    }

    private static Html RenderRemedy(ModelHealth? health, DashboardActionControls controls) =>
        health is { Verdict.Choices.Count: > 0 } && health.GetCondition() != ModelCondition.AtTarget
            ? RemedyMarkup.Render(health.Verdict.Choices, controls) : Html.None;

    private static string GetCssClass(ModelLossRisk? risk) => risk switch
    {
        ModelLossRisk.Lost or ModelLossRisk.Critical => "danger",
        ModelLossRisk.Endangered or ModelLossRisk.Thin or ModelLossRisk.Unreachable => "care",
        ModelLossRisk.Checking or ModelLossRisk.Arriving => "care",
        _ => "well",
    };

    private static string DescribeHealth(ModelHealth health)
    {
        var unrestorable = UnreachableNodeFormatter.ExplainUnrestorable(health);
        var text = health.Origin is { ExtraCopies: > 0 } origin ? $"It {origin.Words}. " : "";
        if (health.GetCondition() == ModelCondition.DiskMissing) return $"{text}This model {unrestorable}.";
        text += ModelStatusText.DescribeStateInFull(health);
        if (HolderConditionFormatter.Describe(health) is { } conditions)
            text += $" {SentenceFormatter.Capitalise(conditions)}.";
        if (ModelStatusText.DescribeOutlook(health) is { } outlook) text += $" {outlook}.";
        if (unrestorable is not null) text += $" It {unrestorable}.";
        return text;
    }

    private static string DescribeLocalShare(ModelInfo model) =>
        LocalHoldingFormatter.DescribeUnavailable(model)
        ?? $"{ModelShareFormatter.Format(model.SlicesHeld, model.Slices)} of it is on this machine";
}
