using WeightSwarm.Control.Replies;
using WeightSwarm.Node.Monitoring.Diagnostics;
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
            <h1 id="answer"><bdi><span>{show.Model.Name[..slash]}</span><wbr>{show.Model.Name[slash..]}</bdi></h1>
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
                    ? $"; {WholeCopyFormatter.Describe(health)}" : "")}.</p>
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
        ModelLossRisk.Checking => "care",
        _ => "well",
    };

    private static string DescribeHealth(ModelHealth health)
    {
        var unrestorable = UnreachableNodeFormatter.ExplainUnrestorable(health);
        if (health.GetCondition() == ModelCondition.DiskMissing) return $"This model {unrestorable}.";
        var (counted, wanted) = (health.Counted, health.TargetCopies);
        var commit = health.IsCommit ? "This commit" : "Its latest commit";
        var state = health.GetCondition() switch
        {
            _ when health.WeightsRisk.Length > 0 =>
                $"{commit} is not safe. The weights have {counted} of {wanted} copies.",
            ModelCondition.Lost => "This model is lost: some of its data has no usable copy left.",
            ModelCondition.Checking => "It is being checked on a node's disks, and counts once it is verified.",
            ModelCondition.Uncounted => "A copy exists, but does not count.",
            ModelCondition.LastCopy => "Only one copy is left.",
            ModelCondition.AtTarget =>
                wanted == 1 ? "The target is one copy, and it exists." : $"The target of {wanted} copies is met.",
            _ => $"{counted} of {wanted} copies exist.",
        };
        if (counted > 0)
            state += health.Online == counted ? counted == 1 ? " It is online." : " All are online."
                : health.Online == 0 ? " None is online."
                : $" Only {health.Online} {(health.Online == 1 ? "is" : "are")} online.";
        if (health.Leaving > 0)
            state += $" {health.Leaving} {(health.Leaving == 1 ? "is" : "are")} about to be deleted.";
        var fetching = health.StalledBy == UnreachableNodeFormatter.NoPath ? 0 : health.Fetching;
        var next = fetching == 1 ? " Another copy is being made." : fetching > 1 ? " More copies are being made."
            : health.MakingRoom ? " Nodes are making room for it by deleting copies of models that are still hosted."
            : health.DescribeObstacle() is { } obstacle ? $" {obstacle}." : "";
        return (health.Origin is { ExtraCopies: > 0 } origin ? $"It {origin.Words}. " : "") + state + next
            + (unrestorable is null ? "" : $" It {unrestorable}.");
    }

    private static string DescribeLocalShare(ModelInfo model) =>
        LocalHoldingFormatter.DescribeUnavailable(model)
        ?? $"{ModelShareFormatter.Format(model.SlicesHeld, model.Slices)} of it is on this machine";
}
