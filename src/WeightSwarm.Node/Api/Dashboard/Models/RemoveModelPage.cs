using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Api.Dashboard.Listing;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Models;

/// <summary>Renders the page that asks how to remove a model from this node, and the result page.</summary>
internal static class RemoveModelPage
{
    /// <summary>Whether removing the model would delete data that no other online node is known to have.</summary>
    public static bool MayLoseModel(UnshareReply preview) =>
        preview is { Deletes: true, InDonation: true, OtherCopies: 0 };

    /// <param name="waiting">The preview of <c>unshare</c>.</param>
    /// <param name="now">The preview of <c>unshare --now</c>.</param>
    public static DashboardPage RenderChoice(UnshareReply waiting, UnshareReply now)
    {
        var id = DashboardActionControls.Hidden("model", now.InfoHashV2);
        return new DashboardPage($"Remove {now.Name}", Html.Of($"""
            <h1 class="title">Remove <bdi>{now.Name}</bdi> from this node?</h1>
            <div class="stack">
            {(waiting is { Deletes: true, InDonation: true } ? Html.None : Html.Of($"""
                <section class="card" aria-labelledby="wait"><h2 id="wait">Stop sharing it</h2>
                {RenderEffects(waiting)}
                {(waiting.Folders.Count == 0 ? Html.None : Html.Of($"""
                    <p>The network immediately loses the copy in your own folder, even if it is the last one.</p>
                    """))}
                <p>This node will not fetch it again unless you allow it.</p>
                {DashboardActionControls.Owner.Form("remove", "Remove", "", id)}</section>
                """))}
            {(!now.InDonation ? Html.None : Html.Of($"""
                <section class="card destructive" aria-labelledby="now"><h2 id="now">Delete it now</h2>
                <p>{StopSharingMessages.DescribeDeletion(now)}</p>
                <p class="{(MayLoseModel(now) ? "loss" : "safe")}">{StopSharingMessages.DescribeOtherCopies(now)}</p>
                {DashboardActionControls.Owner.Form("remove", "Delete now", "", Html.Of($"""
                    {id}{DashboardActionControls.Hidden("now", "yes")}{(!MayLoseModel(now) ? Html.None : Html.Of($"""
                        <label class="choice"><input type="checkbox" name="accept-loss" value="yes" required>
                        I accept that this model may be lost permanently</label>
                        """))}
                    """))}</section>
                """))}
            <p><a href="{new CatalogueQuery(now.Name).ToUrl()}">Keep it</a></p>
            </div>
            """));
    }

    public static DashboardPage RenderOutcome(UnshareReply reply) => new($"Removed {reply.Name}", Html.Of($"""
        <h1 class="title"><bdi>{reply.Name}</bdi> is no longer shared by this node</h1>
        <div class="stack"><section class="card" aria-label="Outcome">
        {RenderEffects(reply)}
        <p>This node will not fetch {(reply.RuleCoversName ? "any revision of it" : "it")} again.</p>
        {DashboardActionControls.Owner.Form(
            "allow", "Allow it again", "", DashboardActionControls.Hidden("model", reply.InfoHashV2))}
        <p><a href="/models">Back to the catalogue</a></p>
        </section></div>
        """));

    private static Html RenderEffects(UnshareReply reply) => Html.Each(
        StopSharingMessages.DescribeEffects(reply), effect => Html.Of($"<p>{ShellCommandMarkup.Inline(effect)}.</p>"));
}
