using Microsoft.AspNetCore.Builder;
using WeightSwarm.Control.Networks;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Dashboard.Sections;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard.Networks;

/// <summary>Serves /network, where the owner joins, creates or leaves a network, or corrects its address.</summary>
internal sealed class NetworkPage(NetworkCommandHandler network, NodeLabelHandler labels, OfferActions offers)
    : IHttpRouteProvider
{
    public void Map(WebApplication app) =>
        app.MapPage("/network", (context, controls) => ReadAsync(controls, FormValues.None, context.RequestAborted));

    public async Task<DashboardPage> ReadAsync(
        DashboardActionControls controls, FormValues typed, CancellationToken cancellation)
    {
        var current = await network.GetInfoAsync(cancellation);
        var offerable = current is { CharterKnown: true } && controls.IsOwner
            ? await offers.RenderCardAsync(current, cancellation) : Html.None;
        var forms = current is not null ? RenderMember(current, typed, controls)
            : RenderWithoutNetwork(typed, controls, (await labels.ShowLabelsAsync(cancellation)).Name);
        return new DashboardPage("Network", Html.Of($"""
            <h1 class="title">Network</h1>
            <div class="stack">
            {forms}
            {offerable}
            </div>
            """));
    }

    private static Html RenderWithoutNetwork(
        FormValues typed, DashboardActionControls controls, string nodeName) => Html.Of($"""
        {Html.Card("join", "Join a network", "", $"""
            <p>Paste an invite from someone in the network, or the link to its site.</p>
            {NetworkForms.RenderJoin(typed, controls, nodeName)}
            """)}
        {Html.Card("create", "Or create your own", "", $"{NetworkForms.RenderCreate(typed, controls, nodeName)}")}
        """);

    private static Html RenderMember(NetworkInfo current, FormValues typed, DashboardActionControls controls)
    {
        var hasInvite = typed.Has("invite");
        return Html.Of($"""
            <p>{Describe(current)}</p>
            {Html.Card("join", "Use another invite", "", $"""
                <p>A node belongs to one network. If the invite is for another one, you first see what leaving means.
                A new invite for this network only adds its addresses.</p>
                {NetworkForms.RenderJoin(hasInvite ? typed : FormValues.None, controls, nodeName: null)}
                """)}
            {Html.Card("address", "Correct the address", "", $"""
                <p>If the other nodes cannot be reached, ask one of their owners for a public address or host name.</p>
                {NetworkForms.RenderAddress(hasInvite ? FormValues.None : typed, controls)}
                """)}
            {Html.Card("leave", "Leave", "", $"""
                <p>This node keeps all its files. You can then join or create another network.</p>
                {controls.Button("review-leave", "Leave the network…", "weightswarm network leave")}
                """)}
            """);
    }

    private static string Describe(NetworkInfo current)
    {
        if (!current.CharterKnown) return "This node has accepted an invite, but no other node has answered yet.";
        var role = current.Founder ? "is the founder of" : "belongs to";
        return $"This node {role} the {(current.Private ? "private" : "public")} network {current.Name}.";
    }
}
