using WeightSwarm.Platform.Linux;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard.Sections;

/// <summary>Renders the getting-started steps for a node without a network.</summary>
internal static class GettingStartedSection
{
    public static Html Render(IReadOnlyCollection<DonationInfo> donations, DashboardActionControls controls) =>
        Html.Of($"""
        <section class="begin" aria-label="Getting started">
        <ol class="cards">
        <li class="card"><h2>1. Join a network</h2>
        <p>Ask someone in the network for an invite.</p>
        {controls.Form("join", "Join", "weightswarm network join INVITE", Html.Of($"""
            {DashboardActionControls.Field("invite", "Invite")}
            {DashboardActionControls.OptionalField("at", "Address, if you were given one", "", "HOST:PORT")}
            """))}
        <details id="create"><summary>Or create your own</summary>
        <p>Anyone on the internet can download a network's models, and see its nodes' addresses, unless it is private.
        You cannot change that later.</p>
        {controls.Form("create", "Create a network", "weightswarm network create NAME", Html.Of($"""
            {DashboardActionControls.Field("name", "Network name")}
            {DashboardActionControls.Checkbox("private", "Private")}
            """))}
        </details>
        <p class="small">In a public network, anyone can find a new node by the name of a public model that it holds.
        The setting <code>network.findable</code> turns that off.</p></li>
        <li class="card"><h2>2. Donate disk space</h2>
        <p>The network stores copies in it. You can stop donating at any time.</p>
        {(donations.Count == 0
            ? controls.Link("/donate", "Donate space", "weightswarm donate 500GB")
            : Html.Of($"""
                <p class="done">You are donating {ByteSize.Format((ulong)donations.Sum(d => (long)d.QuotaBytes))}.</p>
                """))}
        </li>
        <li class="card"><h2>3. Add a model</h2>
        <p>Any openly released model, from Hugging Face or from a local folder.</p>
        {(controls.IsOwner ? Html.Of($"<p class=\"small\">The form appears here once the node has a network.</p>")
            : ShellCommandMarkup.Line("weightswarm add ORG/MODEL"))}
        </li>
        </ol>
        <p class="more">In a terminal, {ShellCommandMarkup.Inline(
            $"`{(ServiceSandbox.IsService ? "sudo " : "")}weightswarm setup`")} takes you through steps 1 and 2.</p>
        </section>
        """);
}
