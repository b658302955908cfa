using Microsoft.AspNetCore.Builder;
using WeightSwarm.Control.Networks;
using WeightSwarm.Control.Replies;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard.Members;

/// <summary>The buttons that approve and block nodes, and their handlers.</summary>
internal sealed class MemberActions(MemberHandler members) : IHttpRouteProvider
{
    public void Map(WebApplication app)
    {
        Map(app, "approve-node", members.ApproveAsync);
        Map(app, "block-node", members.BlockAsync);
        Map(app, "block-node-here", members.BlockHereAsync);
    }

    /// <summary>Renders what this node's role in its network lets the owner do about another node.</summary>
    public static Html Render(MemberInfo member, NetworkInfo network)
    {
        switch (member.GetStanding())
        {
            case ReportedStanding.BlockedHere: return Button("block-node-here", "Unblock", undo: true);
            case ReportedStanding.Blocked when network.Founder: return Button("block-node", "Unblock", undo: true);
            case ReportedStanding.Blocked: return Html.None;
        }
        return Html.Of($"""
            <details><summary>{(network.Curator ? "Approve or block" : "Block")}</summary>
            <p class="small">Anyone can choose any name, so confirm the node's id with its owner. A blocked node's
            copies do not count.</p>
            {(!network.Curator ? Html.None
                : Button("approve-node", member.Approved ? "Revoke approval" : "Approve", undo: member.Approved))}
            {(network.Founder ? Button("block-node", "Block") : Button("block-node-here", "Block on this node"))}
            </details>
            """);

        Html Button(string action, string label, bool undo = false) =>
            DashboardActionControls.Owner.Form(action, label, command: "", Html.Of($"""
                {DashboardActionControls.Hidden("node", member.NodeId)}
                {(undo ? DashboardActionControls.Hidden("undo", "1") : Html.None)}
                """));
    }

    private static void Map(
        WebApplication app, string name, Func<ChangeMembersRequest, CancellationToken, Task<MembersReply>> change) =>
        app.MapAction(name, async (form, cancellation) =>
        {
            var reply = await change(new() { Nodes = { form["node"] }, Undo = form.Has("undo") }, cancellation);
            return DashboardActionResult.FromNotes(form, "Done", reply.Notes, "/members");
        });
}
