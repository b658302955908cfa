using WeightSwarm.Control.Replies;
using WeightSwarm.Control.Storage;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard.Models;

/// <summary>The previews of <c>unshare</c> and of <c>unshare --now</c> for one model.</summary>
internal sealed record UnsharePreviews(UnshareReply Waiting, UnshareReply Now);

/// <summary>Renders the page that asks how to remove models from this node, and the result page.</summary>
internal static class UnsharePage
{
    public static DashboardPage RenderChoice(List<UnsharePreviews> previews, Html withdrawal)
    {
        var subject = previews is [var only] ? only.Now.Name : $"{previews.Count} models";
        var waiting = previews.Select(one => one.Waiting).Where(one => !UnshareConsent.IsNeeded(one));
        var now = previews.Select(one => one.Now).Where(one => one.InDonation);
        return new DashboardPage($"Remove {subject}", Html.Of($"""
            <h1 class="title">Remove <bdi>{subject}</bdi> from this node?</h1>
            <div class="stack">
            {(Html.Each(waiting, RenderWaiting) is not { IsEmpty: false } kept ? Html.None : Html.Card(
                "wait", "Stop sharing", "", $"{DashboardActionControls.Owner.Form("remove", "Remove", "", kept)}"))}
            {(Html.Each(now, RenderDeletion) is not { IsEmpty: false } deleted ? Html.None : Html.Card(
                "now", "Delete without waiting", "destructive", $"""
                {DashboardActionControls.Owner.Form(
                    "remove", "Delete now", "", Html.Of($"{deleted}{DashboardActionControls.Hidden("now", "yes")}"))}
                """))}
            {withdrawal}
            <p><a href="/models">Cancel</a></p>
            </div>
            """));
    }

    private static Html RenderWaiting(UnshareReply preview) => Html.Of($"""
        <div><h3><bdi>{preview.GetLabel()}</bdi></h3>{DashboardActionControls.Hidden("model", preview.InfoHashV2)}
        {RenderEffects(preview)}
        {(preview.Folders.Count == 0 ? Html.None : Html.Of($"""
            <p>The network immediately loses the copy in your own folder, even if it is the last one.</p>
            """))}
        <p>{(preview is { InDonation: false, Folders.Count: 0 } ? "None of it is stored here. " : "")}This node will
        not fetch it again unless you allow it.</p></div>
        """);

    private static Html RenderDeletion(UnshareReply preview) => Html.Of($"""
        <div><h3><bdi>{preview.GetLabel()}</bdi></h3>{DashboardActionControls.Hidden("model", preview.InfoHashV2)}
        <p>{UnshareMessages.DescribeDeletion(preview)}</p>
        <p class="{(UnshareConsent.MayLoseData(preview) ? "loss" : "safe")}">{(
            UnshareMessages.DescribeOtherCopies(preview))}</p>
        {(!UnshareConsent.MayLoseData(preview) ? Html.None : Html.Of($"""
            <label class="choice"><input type="checkbox" name="accept-loss" value="{preview.InfoHashV2}" required>
            I accept that {preview.GetLabel()} may be lost permanently</label>
            """))}</div>
        """);

    public static DashboardPage RenderOutcome(List<UnshareReply> replies, Html withdrawal) =>
        new("Removed", Html.Of($"""
        <h1 class="title">No longer shared by this node</h1>
        <div class="stack">{Html.Each(replies, reply => Html.Of($"""
            <div class="card"><h2><bdi>{reply.GetLabel()}</bdi></h2>
            {RenderEffects(reply)}
            {(reply.Rule == 0 ? Html.None : RenderRule(reply))}</div>
            """))}
        {withdrawal}
        <p><a href="/models">Back to the catalogue</a></p></div>
        """));

    private static Html RenderRule(UnshareReply reply) => Html.Of($"""
        <p>This node will not fetch {(reply.RuleCoversName ? "any revision of it" : "it")} again.</p>
        {DashboardActionControls.Owner.Form(
            "allow", "Allow it again", "", DashboardActionControls.Hidden("model", reply.InfoHashV2))}
        """);

    private static Html RenderEffects(UnshareReply reply) => Html.Each(
        UnshareMessages.DescribeEffects(reply, suggestWithdrawal: false),
        effect => Html.Of($"<p>{ShellCommandMarkup.Inline(effect)}.</p>"));
}
