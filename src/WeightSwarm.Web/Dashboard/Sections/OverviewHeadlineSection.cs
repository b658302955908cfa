using WeightSwarm.Control.Replies;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard.Sections;

/// <summary>
/// Renders the overview's strip of problems: one line each, which opens to show its choices. Dangers start open.
/// </summary>
internal static class OverviewHeadlineSection
{
    private const int MaxLines = 3;
    private const string Note = "note", Danger = "danger";

    /// <summary>Returns the headline, which gives the number of problems that need attention.</summary>
    public static string GetTitle(StatusReply node) => (node.Network, GetActionItems(node).Count) switch
    {
        (null, _) => "Welcome",
        (_, 0) => "No problems",
        (_, 1) => "1 problem needs attention",
        var (_, count) => $"{count} problems need attention",
    };

    public static Html Render(StatusReply node, DashboardActionControls controls, DateTimeOffset now)
    {
        var needs = GetActionItems(node).OrderByDescending(IsDanger).ToList();
        var lines = Math.Max(MaxLines, needs.Count(IsDanger));
        var cssClass = needs.Count == 0 ? "well" : IsDanger(needs[0]) ? "danger" : "care";
        var nextStep = DiagnosticGrouper.FindNextStep(node.Troubles);
        if (nextStep is not null) needs.Add([nextStep]);
        var notes = node.Troubles.Where(diagnostic => diagnostic.Gravity == Note && diagnostic != nextStep)
            .Select(note => new[] { note });
        return Html.Of($"""
            <section class="{(node.Network is null ? "answer" : "strip")} {cssClass}" aria-labelledby="answer">
            <h1 id="answer"><span role="status">{GetTitle(node)}</span></h1>
            <p class="lead">{DescribeContribution(node)}</p>
            {RenderList(needs.Take(lines))}
            {RenderFolded("more-problems", "More problems", [.. needs.Skip(lines)])}
            {RenderFolded("notes", "Notes", [.. notes])}
            </section>
            """);

        Html RenderList(IEnumerable<IReadOnlyList<TroubleInfo>> items) =>
            Html.Of($"""<ul class="troubles">{Html.Each(items, need => Render(need, controls, now))}</ul>""");

        Html RenderFolded(string id, string label, List<IReadOnlyList<TroubleInfo>> items) =>
            items.Count == 0 ? Html.None : Html.Of($"""
                <details id="{id}"><summary>{label} ({items.Count})</summary>{RenderList(items)}</details>
                """);
    }

    private static bool IsDanger(IReadOnlyList<TroubleInfo> need) => need.Any(problem => problem.Gravity == Danger);

    /// <summary>Returns problems that need attention, except "no network", which has a section of its own.</summary>
    private static IReadOnlyList<IReadOnlyList<TroubleInfo>> GetActionItems(StatusReply node) =>
        DiagnosticGrouper.Group(node.Troubles.Where(diagnostic => diagnostic.Name != DiagnosticKinds.NoNetwork.Name));

    /// <summary>Names a group's first problem and each danger in it, as the first line of <c>status</c> does.</summary>
    private static string Summarise(IReadOnlyList<TroubleInfo> need) => SentenceFormatter.Capitalise(string.Join(
        "; ", need.Where((problem, index) => index == 0 || problem.Gravity == Danger)
            .Select(problem => problem.Brief.Length > 0 ? problem.Brief : problem.Text)));

    private static string DescribeContribution(StatusReply node)
    {
        if (node.Network is null) return "Help preserve open models in three steps.";
        if (node.DescribeCheck() is { } check) return $"{check}.";
        return LocalHoldingFormatter.Summarise(node, showsSize: false);
    }

    private static Html Render(IReadOnlyList<TroubleInfo> need, DashboardActionControls controls, DateTimeOffset now)
    {
        var first = need[0];
        var since = first.SinceMs == 0 ? "" : $"First seen {DashboardTimeFormatter.FormatAge(first.SinceMs, now)}";
        var isDanger = IsDanger(need);
        var label = isDanger ? "Danger" : first.NextStep ? "Next step" : "";
        var related = Html.Each(DiagnosticGrouper.Describe(need).Skip(1), text => ShellCommandMarkup.Plain($"{text} "));
        return Html.Of($"""
            <li class="{(isDanger ? Danger : first.Gravity)}" data-key="{first.Name} {first.About}">
            <details{(isDanger ? Html.Of($" open") : Html.None)}>
            <summary>{(label.Length > 0 ? Html.Of($"<b>{label}:</b> ") : Html.None)}{Summarise(need)}</summary>
            <p class="what">{ShellCommandMarkup.Plain(first.Text)}.</p>
            {RemedyMarkup.Render(ListChoices(first), controls)}
            <p class="since">{related}{since}</p>
            </details></li>
            """);
    }

    private static List<RemedyChoiceInfo> ListChoices(TroubleInfo problem) =>
        problem.Choices.Count > 0 ? [.. problem.Choices] : [new RemedyChoiceInfo { Text = problem.Remedy }];
}
