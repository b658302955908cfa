using Microsoft.AspNetCore.Builder;
using WeightSwarm.Control.Networks;
using WeightSwarm.Control.Replies;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard.Members;

/// <summary>The buttons that approve, block and separate nodes, and their handlers.</summary>
internal sealed class MemberActions(MemberHandler members, SwarmHandle swarm) : IHttpRouteProvider
{
    private const string RevokeLabel = "Revoke approval", BlockLabel = "Block", BlockHereLabel = "Block on this node";

    private delegate Task<MembersReply> MemberChange(ChangeMembersRequest request, CancellationToken cancellation);

    public void Map(WebApplication app)
    {
        app.MapAction("approve-node", ApproveAsync);
        MapBlock(app, "block-node", BlockLabel, members.BlockAsync);
        MapBlock(app, "block-node-here", BlockHereLabel, members.BlockHereAsync);
        app.MapAction("separate-node", (form, stop) => ChangeAsync(form, members.SeparateAsync, stop));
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
        var approval = !network.Curator ? Html.None
            : !member.Approved ? Button("approve-node", "Approve")
            : member.Revocable ? Button("approve-node", RevokeLabel, undo: true) : Html.None;
        return Html.Of($"""
            <details><summary>{(approval.IsEmpty ? "Block" : "Approve or block")}</summary>
            <p class="small">Anyone can choose any name, so confirm the node's id with its owner. A blocked node's
            copies do not count.</p>
            {approval}
            {(network.Founder ? Button("block-node", BlockLabel) : Button("block-node-here", BlockHereLabel))}
            </details>
            """);

        Html Button(string action, string label, bool undo = false) =>
            DashboardActionControls.Owner.Form(action, label, command: "", Html.Of($"""
                {DashboardActionControls.Hidden("node", member.NodeId)}
                {(undo ? DashboardActionControls.Hidden("undo", "1") : Html.None)}
                """));
    }

    private void MapReview(WebApplication app, string name, string action, string verb, Html effects) =>
        app.MapAction(name, (form, _) =>
        {
            var ids = ConfirmationPage.RequireSubjects(form);
            return Task.FromResult(DashboardActionResult.Show(ConfirmationPage.Render(
                $"{verb} {Describe(ids)}?", effects, action, verb, ConfirmationPage.RenderSubjects(ids, "node"))));
        });

    private async Task<DashboardActionResult> ApproveAsync(FormValues form, CancellationToken cancellation)
    {
        var request = ToRequest(form);
        var question = !request.Undo ? null : CopyLossPage.Ask(
            await members.PreviewRevocationAsync(request, cancellation), form,
            $"Revoke the approval of {Describe(request.Nodes)}?", "approve-node", RevokeLabel);
        return question ?? await ChangeAsync(form, members.ApproveAsync, cancellation);
    }

    private void MapBlock(WebApplication app, string action, string label, MemberChange block) =>
        app.MapAction(action, async (form, cancellation) =>
        {
            var request = ToRequest(form);
            var question = request.Undo ? null : CopyLossPage.Ask(
                await members.PreviewBlockAsync(request, cancellation), form, $"Block {Describe(request.Nodes)}?",
                action, label);
            return question ?? await ChangeAsync(form, block, cancellation);
        });

    private static async Task<DashboardActionResult> ChangeAsync(
        FormValues form, MemberChange change, CancellationToken cancellation) => DashboardActionResult.FromNotes(
        form, "Done", (await change(ToRequest(form), cancellation)).Notes, MembersPage.Path);

    private static ChangeMembersRequest ToRequest(FormValues form) =>
        new() { Nodes = { ConfirmationPage.RequireSubjects(form, "node") }, Undo = form.Has("undo") };

    private string Describe(IEnumerable<string> ids) => string.Join(", ", ids.Select(
        id => NodeName.Format(NodeId.TryParse(id, out var node) ? swarm.Current?.GetName(node) ?? "" : "", id)));
}
