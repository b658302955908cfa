using Microsoft.AspNetCore.Builder;
using WeightSwarm.Control.Networks;
using WeightSwarm.Control.Replies;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard.Members;

/// <summary>The buttons that approve, block and separate nodes, and their handlers.</summary>
internal sealed class MemberActions(MemberHandler members) : IHttpRouteProvider
{
    public void Map(WebApplication app)
    {
        Map(app, "approve-node", members.ApproveAsync);
        Map(app, "block-node", members.BlockAsync);
        Map(app, "block-node-here", members.BlockHereAsync);
        Map(app, "separate-node", members.SeparateAsync);
        MapReview(app, "review-approval", "approve-node", "Approve", Html.Of($"""
            <p>Copies on an approved node count towards the target, so other nodes may give up theirs.</p>
            <p>Anyone can choose any name, so confirm the node's id with its owner first.</p>
            """));
        MapReview(app, "review-separation", "separate-node", "Separate", Html.Of($"""
            <p>A separated node counts as another location than this one. Do this only if one of them has moved
            permanently, or was only visiting.</p>
            <p class="loss">If they still share a home, its copies count as several, although they can be lost
            together.</p>
            """));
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

    private void MapReview(WebApplication app, string name, string action, string verb, Html effects) =>
        app.MapAction(name, async (form, cancellation) =>
        {
            var ids = ConfirmationPage.RequireSubjects(form);
            var names = (await members.ListAsync(cancellation)).Members
                .ToDictionary(member => member.NodeId, member => member.NodeName);
            var nodes = string.Join(", ", ids.Select(id => NodeName.Format(names.GetValueOrDefault(id, ""), id)));
            return DashboardActionResult.Show(ConfirmationPage.Render(
                $"{verb} {nodes}?", effects, action, verb, ConfirmationPage.RenderSubjects(ids, "node")));
        });

    private static void Map(
        WebApplication app, string name, Func<ChangeMembersRequest, CancellationToken, Task<MembersReply>> change) =>
        app.MapAction(name, async (form, cancellation) =>
        {
            var nodes = ConfirmationPage.RequireSubjects(form, "node");
            var reply = await change(new() { Nodes = { nodes }, Undo = form.Has("undo") }, cancellation);
            return DashboardActionResult.FromNotes(form, "Done", reply.Notes, "/members");
        });
}
