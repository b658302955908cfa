using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Sections;

/// <summary>Renders the overview's headline: whether anything needs the owner's attention.</summary>
internal static class OverviewHeadlineSection
{
    private const string Note = "note", Danger = "danger", Acknowledge = "weightswarm acknowledge single-copy";
    private const string FewCopies = CopyCountAcknowledgement.FewCopiesCommand;

    /// <summary>Returns the headline, which gives the number of problems that need attention.</summary>
    public static string GetTitle(StatusReply node) => (node.Network, GetActionItems(node).Count) switch
    {
        (null, _) => "Welcome",
        (_, 0) => "No problems",
        (_, 1) when node.Troubles.Any(diagnostic => diagnostic.NextStep) => "Next step",
        (_, 1) => "1 problem needs attention",
        var (_, count) => $"{count} problems need attention",
    };

    public static Html Render(
        StatusReply node, IEnumerable<ModelRow> held, DashboardActionControls controls, DateTimeOffset now)
    {
        var needs = GetActionItems(node);
        var notes = node.Troubles.Where(diagnostic => diagnostic.Gravity == Note).ToList();
        var cssClass = needs.Count == 0 ? "well" : needs.Any(need => need[0].Gravity == Danger) ? "danger" : "care";
        return Html.Of($"""
            <section class="answer split {cssClass}" aria-labelledby="answer">
            <div>
            <h1 id="answer"><span role="status">{GetTitle(node)}{RenderSummaries(needs)}</span></h1>
            <p class="lead">{DescribeContribution(node)}</p>
            {(needs.Count == 0 ? Html.None : Html.Of($"""
                <ol class="troubles">{Html.Each(needs, need => Render(need, controls, now))}</ol>
                """))}
            {(notes.Count == 0 ? Html.None : Html.Of($"""
                <details id="notes"><summary>Notes ({notes.Count})</summary>
                <ul class="troubles">{Html.Each(notes, note => Render([note], controls, now))}</ul></details>
                """))}
            </div>
            {(node.Network is null ? Html.None
                : StoredModelsDiagram.Render([.. held.Select(row => row.IsAccepted ? "thin" : row.Risk)]))}
            </section>
            """);
    }

    /// <summary>Returns problems that need attention, except "no network", which has a section of its own.</summary>
    private static IReadOnlyList<IReadOnlyList<TroubleInfo>> GetActionItems(StatusReply node) =>
        DiagnosticGrouper.Group(node.Troubles.Where(diagnostic => diagnostic.Name != DiagnosticKinds.NoNetwork.Name));

    /// <summary>Renders the problem summaries, worded as in the first line of <c>status</c>.</summary>
    private static Html RenderSummaries(IReadOnlyList<IReadOnlyList<TroubleInfo>> needs)
    {
        var briefs = needs.Select(need => need[0].Brief).Where(brief => brief.Length > 0).ToList();
        return briefs.Count == 0
            ? Html.None : Html.Of(
                $" <small>{SentenceFormatter.Capitalise(SentenceFormatter.JoinFirst(briefs))}</small>");
    }

    private static string DescribeContribution(StatusReply node)
    {
        if (node.Network is null) return "Help preserve open models in three steps.";
        if (node is { ModelsHeld: 0, Unlisted.Count: > 0 }) return "This node holds no catalogued model.";
        if (node.ModelsHeld == 0)
            return "This node holds no models yet. It will fetch one as soon as a model needs a copy.";
        return $"You keep {Plural.Format(node.ModelsHeld, "model")} alive. {LastReplicaWarningFormatter.Format(node)}"
            .TrimEnd();
    }

    private static Html Render(IReadOnlyList<TroubleInfo> need, DashboardActionControls controls, DateTimeOffset now)
    {
        var first = need[0];
        var since = first.SinceMs == 0 ? "" : $"First seen {DashboardTimeFormatter.FormatAge(first.SinceMs, now)}";
        return Html.Of($"""
            <li class="{first.Gravity}" data-key="{first.Name} {first.About}">
            <p class="what">{string.Join(' ', need.Select(diagnostic => $"{diagnostic.Text}."))}</p>
            <p class="remedy">{ShellCommandMarkup.Inline(first.Remedy.Length == 0 ? "" : $"{first.Remedy}.")}</p>
            {(controls.IsOwner ? RenderButton(first, controls) : Html.None)}
            {(controls.IsOwner && first.Remedy.Contains($"`{Acknowledge}`", StringComparison.Ordinal)
                ? controls.Button("single-copy", "Use this machine on its own", Acknowledge) : Html.None)}
            {(controls.IsOwner && first.Remedy.Contains($"`{FewCopies}`", StringComparison.Ordinal)
                ? controls.Button("few-copies", "Accept these copies", FewCopies) : Html.None)}
            <p class="since">{since}</p>
            </li>
            """);
    }

    /// <summary>Renders a button for problems that one click can fix.</summary>
    private static Html RenderButton(TroubleInfo diagnostic, DashboardActionControls controls) =>
        diagnostic.Command == "weightswarm invite" ? controls.Button("invite", "Create an invite", diagnostic.Command)
        : diagnostic.Name == DiagnosticKinds.Paused.Name && diagnostic.About == "owner"
            ? controls.Button("resume", "Resume now", diagnostic.Command)
        : Html.None;
}
