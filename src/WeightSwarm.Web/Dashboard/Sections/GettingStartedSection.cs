using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard.Sections;

/// <summary>Renders the first steps, until the node has a network and space has been donated or declined.</summary>
internal static class GettingStartedSection
{
    public static Html Render(
        StatusReply node, bool isDonationUndecided, bool hasModel, DashboardActionControls controls) =>
        node.Network is not null && !isDonationUndecided ? Html.None : Html.Of($"""
        <section class="begin" aria-label="Getting started">
        <ol class="cards">
        <li class="card"><h2>1. Join a network</h2>
        {RenderNetwork(node, controls)}</li>
        <li class="card"><h2>2. Donate disk space</h2>
        <p>The network stores copies in it. You can stop donating at any time.</p>
        {RenderDonation(node, isDonationUndecided, controls)}</li>
        <li class="card"><h2>3. Add a model</h2>
        <p>Any openly released model, from Hugging Face or from a local folder.</p>
        {(hasModel ? Html.Of($"<p class=\"done\">The network has its first model.</p>") : Html.None)}
        {(controls.IsOwner && node.Network is null
            ? Html.Of($"<p class=\"small\">The form appears here once the node has a network.</p>")
            : controls.Link("/add", "Choose a model", "weightswarm add ORG/MODEL"))}
        </li>
        </ol>
        <p class="more">In a terminal, {ShellCommandMarkup.Inline("`weightswarm setup`")} takes you through steps 1
        and 2.</p>
        </section>
        """);

    private static Html RenderNetwork(StatusReply node, DashboardActionControls controls) => node.Network switch
    {
        null => Html.Of($"""
            <p>Paste an invite from someone in the network, or the link to its site.</p>
            {NetworkForms.RenderJoin(FormValues.None, controls, node.NodeName)}
            <details id="create"><summary>Or create your own, and fill it with a lab's models</summary>
            {NetworkForms.RenderCreate(FormValues.None, controls, node.NodeName)}
            </details>
            <p class="small">In a public network, anyone can find a new node by the name of a public model that it
            holds. The setting <code>network.findable</code> turns that off.</p>
            """),
        { CharterKnown: true } network =>
            Html.Of($"""<p class="done">This node is in <bdi>{network.Name}</bdi>.</p>"""),
        _ => Html.Of($"""
            <p>The invite was accepted, but no other node has answered yet.</p>
            <p><a href="/network">Correct the address, or use another invite</a></p>
            """),
    };

    private static Html RenderDonation(StatusReply node, bool isUndecided, DashboardActionControls controls)
    {
        var bytes = (ulong)node.Donations.Sum(donation => (long)donation.QuotaBytes);
        if (node.Donations.Count > 0)
            return Html.Of($"""<p class="done">You are donating {ByteSize.Format(bytes)}.</p>""");
        return Html.Of($"""
            {controls.Link("/donate", "Donate space", "weightswarm donate 500GB")}
            {(isUndecided
                ? controls.Button("decline-donation", "Not now, skip this step", "weightswarm setup --donate none")
                : Html.Of($"""<p class="small">You have skipped this step.</p>"""))}
            """);
    }
}
