using WeightSwarm.Control.Networks;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Dashboard.Sections;

namespace WeightSwarm.Web.Dashboard.Networks;

/// <summary>Renders the preview of leaving a network, and the result of joining or leaving one.</summary>
internal static class NetworkChangePages
{
    private const string ConsentField = "previewed";

    /// <summary>Whether a form confirms a preview of the same network, with the same last copies.</summary>
    public static bool IsConfirmed(FormValues form, LeavePreview preview) => form[ConsentField] == GetDigest(preview);

    public static DashboardPage RenderLeave(LeavePreview preview, FormValues form) =>
        RenderPreview(preview, form, "leave", "Leave the network", Html.None, []);

    public static DashboardPage RenderSwitch(LeavePreview preview, FormValues form) => RenderPreview(
        preview, form, "join", "Leave it and join the other network", Html.Of($"""
            {DashboardActionControls.Hidden("invite", form["invite"].ReplaceLineEndings(" "))}
            {DashboardActionControls.Hidden("at", form["at"])}
            {DashboardActionControls.Hidden(NetworkForms.ReviewField, "1")}
            """),
        NetworkChangeMessages.GetJoinWarnings(preview));

    public static DashboardPage RenderLeft(LeavePreview left) => RenderResult($"You have left {GetName(left)}", Html.Of(
        $"""
        <p>This node has kept its models. The overview lists them.</p>
        {RenderWayBack(left)}
        {(left.Donations.Count == 0 ? Html.None : Html.Card("disk", "Get your disk space back", "", $"""
            <p>You first see what would be erased.</p>
            {DashboardActionControls.Owner.Form(
                "review-erase", "Stop donating…", command: "", ConfirmationPage.RenderSubjects(left.Donations))}
            """))}
        """));

    public static DashboardPage RenderJoined(NetworkReply reply, LeavePreview? left, FormValues form) => RenderResult(
        reply.Join.Reached ? "Joined" : "Joined, but not connected yet", Html.Of($"""
            {(reply.Join.Reached ? Html.None : RenderUnreached(reply.Join, form))}
            {(!reply.HasLocalModels ? Html.None : Html.Of($"""
                <p>Your models are still on this node. The network preserves only those in its catalogue:
                <a href="/network#offers">choose which to offer</a>.</p>
                """))}
            {(left is null ? Html.None : RenderWayBack(left))}
            """));

    private static DashboardPage RenderPreview(
        LeavePreview preview, FormValues form, string action, string label, Html fields, IEnumerable<string> warnings)
    {
        var effects = Html.Of($"""
            <p>This node leaves at once, without handing over its copies. All files stay on this node.</p>
            {(preview.LastCopies.Count == 0 ? Html.None : Html.Of($"""
                <p class="loss">{NetworkChangeMessages.IntroduceLastCopies(preview)}</p>
                <ul>{Html.Each(preview.LastCopies, model => Html.Of($"<li><bdi>{model}</bdi></li>"))}</ul>
                """))}
            {ShellCommandMarkup.Notes(preview.Warnings.Concat(warnings))}
            """);
        var page = ConfirmationPage.Render(
            $"Leave {GetName(preview)}?", effects, action, label,
            Html.Of($"{fields}{DashboardActionControls.Hidden(ConsentField, GetDigest(preview))}"));
        if (!form.Has(ConsentField)) return page;
        var outdated = new CommandException(
            ErrorCode.NotConfirmed,
            "this node has not left, because its network or the copies have changed: read the effects again");
        return page with { Problem = outdated };
    }

    private static Html RenderUnreached(JoinOutcome outcome, FormValues form) =>
        Html.Card("address", "Correct the address", "", $"""
            {ShellCommandMarkup.Notes(outcome.Advice.Take(1))}
            <p>Ask the sender of the invite for their public address or host name. Their node must be running, and
            their router must forward its ports.</p>
            {NetworkForms.RenderAddress(form, DashboardActionControls.Owner)}
            {(outcome.Advice.Count <= 1 ? Html.None : Html.Of($"""
                <details><summary>Ports to forward</summary>{ShellCommandMarkup.Notes(outcome.Advice.Skip(1))}</details>
                """))}
            """);

    private static Html RenderWayBack(LeavePreview left) => Html.Card("return", "If you want to return", "", $"""
        <p>Keep this invite to the previous network{(left.Private ? ", and keep it secret" : "")}. It is shown only
        now.</p>
        <textarea class="invite" readonly rows="3" aria-label="The invite">{left.Invite}</textarea>
        <button type="button" class="scripted" data-copy>Copy invite</button>
        """);

    private static DashboardPage RenderResult(string title, Html body) => new(title, Html.Of($"""
        <h1 class="title">{title}</h1>
        <div class="stack">{body}<p><a href="/">Back to the overview</a></p></div>
        """));

    private static string GetName(LeavePreview preview) => $"the network {preview.Name}".TrimEnd();

    private static string GetDigest(LeavePreview preview) =>
        $"{Hash256.Compute(Encoding.UTF8.GetBytes(string.Join('\n', preview.LastCopies.Prepend(preview.NetworkId))))}";
}
