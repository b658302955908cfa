using WeightSwarm.Control.Replies;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard.Models;

/// <summary>Renders the page that asks whether to withdraw models from the catalogue, and the result page.</summary>
internal static class WithdrawalPage
{
    /// <summary>Renders the button that leads to the preview; empty if there are no models.</summary>
    public static Html RenderCard(List<string> ids, string? commit = null) => ids.Count == 0 ? Html.None
        : Html.Card("withdrawal", "Added by mistake?", "", $"""
            <p>The network keeps copying a model, and reports its loss, for as long as the catalogue lists it.</p>
            {RenderButton("review-withdrawal", "Withdraw from the catalogue…", ids)}
            {(commit is null ? Html.None : RenderButton("review-withdrawal", "Withdraw only this commit…", [commit]))}
            """);

    public static DashboardPage RenderPreview(List<WithdrawReply> previews, List<string> subjects) =>
        ConfirmationPage.Render(
            $"Withdraw {Summarise(previews)}?",
            Html.Each(previews, one => Html.Of($"""
                {(previews.Count == 1 ? Html.None : Html.Of($"<h3><bdi>{one.GetLabel()}</bdi></h3>"))}
                {RenderRevision(one)}{RenderEffects(one)}
                """)),
            "withdraw", "Withdraw from the catalogue", ConfirmationPage.RenderSubjects(subjects));

    public static DashboardPage RenderOutcome(List<WithdrawReply> replies, bool isFounder, Func<string, bool> isHere) =>
        new("Withdrawn", Html.Of($"""
            <h1 class="title">Withdrawn</h1>
            <div class="stack">{Html.Each(replies, reply => Html.Of($"""
                <div class="card"><h2><bdi>{reply.GetLabel()}</bdi></h2>
                {RenderRevision(reply)}{RenderEffects(reply)}
                {(reply.OnlyCommit || !isHere(reply.InfoHashV2) ? Html.None : DashboardActionControls.Owner.Form(
                    "review-removal", "Remove from this node…", command: "",
                    DashboardActionControls.Hidden("model", reply.InfoHashV2)))}
                {(reply.OnlyCommit || isFounder ? RenderUndo(reply) : Html.None)}</div>
                """))}
            <p><a href="/">Back to the overview</a></p></div>
            """));

    private static string Summarise(List<WithdrawReply> previews) => previews is [var only] ? only.Name
        : Plural.Format(previews.Count, previews.TrueForAll(one => one.OnlyCommit) ? "commit" : "model");

    private static Html RenderUndo(WithdrawReply reply) => RenderButton(
        "offer", "List it again", [reply.OnlyCommit ? $"{reply.Name}@{reply.Revision}" : reply.InfoHashV2]);

    private static Html RenderEffects(WithdrawReply reply)
    {
        if (reply.Others > 0)
            return Html.Of($"""
                <p>It stays in the catalogue: {Plural.Format(reply.Others, "other curator")} also added it.</p>
                """);
        if (reply.OnlyCommit)
            return Html.Of($"""
                <p>Only this commit leaves the catalogue; the weights and the other commits stay. It is then neither
                reported nor repaired.</p>
                {(reply.Current.Length == 0 ? Html.None : Html.Of($"<p>The name now leads to {reply.Current}.</p>"))}
                """);
        return Html.Of($"""
            <p>It leaves the catalogue on every node. Existing copies are kept, but no new ones are made.</p>
            <p class="loss">Its loss is then not reported, and what is left is not repaired.</p>
            {(reply.Commits.Count == 0 ? Html.None
                : Html.Of($"<p>This applies to {RiskyRemedy.FormatCommits(reply.Commits)}.</p>"))}
            """);
    }

    private static Html RenderButton(string action, string label, List<string> subjects) =>
        DashboardActionControls.Owner.Form(action, label, command: "", ConfirmationPage.RenderSubjects(subjects));

    private static Html RenderRevision(WithdrawReply reply) => Html.Of($"""
        <p class="small">Revision {(ModelName.IsCommit(reply.Revision) ? reply.Revision[..12] : reply.Revision)}</p>
        """);
}
