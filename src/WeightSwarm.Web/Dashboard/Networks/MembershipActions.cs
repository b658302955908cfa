using Microsoft.AspNetCore.Builder;
using WeightSwarm.Control.Networks;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Dashboard.Sections;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard.Networks;

/// <summary>Handles the forms that create, join and leave a network.</summary>
internal sealed class MembershipActions(
    JoinNetworkHandler joins, LeaveNetworkHandler departures, NodeLabelHandler labels, SwarmHandle swarm,
    NetworkPage page) : IHttpRouteProvider
{
    public void Map(WebApplication app)
    {
        app.MapAction("create", CreateAsync, RetryAsync);
        app.MapAction("join", JoinAsync, RetryAsync);
        app.MapAction("review-leave", async (form, stop) =>
            DashboardActionResult.Show(NetworkChangePages.RenderLeave(await departures.PreviewAsync(stop), form)));
        app.MapAction("leave", LeaveAsync, RetryAsync);
    }

    private Task<DashboardPage> RetryAsync(FormValues form, CancellationToken cancellation) =>
        page.ReadAsync(DashboardActionControls.Owner, form, cancellation);

    private async Task SetNodeNameAsync(FormValues form, CancellationToken cancellation)
    {
        // A form that was opened before the node had a network must not rename it.
        if (form.Has(NetworkForms.NodeNameField) && swarm.Network is null)
            await labels.SetLabelsAsync(new() { Name = form[NetworkForms.NodeNameField] }, cancellation);
    }

    private async Task<DashboardActionResult> CreateAsync(FormValues form, CancellationToken cancellation)
    {
        await SetNodeNameAsync(form, cancellation);
        await joins.CreateNetworkAsync(new() { Name = form["name"], Private = form.Has("private") }, cancellation);
        return DashboardActionResult.Overview;
    }

    private async Task<DashboardActionResult> JoinAsync(FormValues form, CancellationToken cancellation)
    {
        var (request, before) = (CreateRequest(form), swarm.Network);
        await SetNodeNameAsync(form, cancellation);
        try
        {
            var reply = await joins.JoinNetworkAsync(request, cancellation);
            var mayOfferModels = before is null && reply.HasLocalModels;
            var hasNothingToAdd = reply.Join.Reached && !mayOfferModels;
            // Scripts take the redirect to mean success.
            return hasNothingToAdd || form.IsFromLocalScript ? DashboardActionResult.Overview
                : DashboardActionResult.Show(NetworkChangePages.RenderJoined(reply, left: null, form));
        }
        catch (CommandException e) when (e.Code == ErrorCode.HasNetwork && form.Has(NetworkForms.ReviewField))
        {
            return DashboardActionResult.Show(await SwitchAsync(request, form, cancellation));
        }
    }

    private async Task<DashboardPage> SwitchAsync(
        JoinNetworkRequest request, FormValues form, CancellationToken cancellation)
    {
        var preview = await departures.PreviewAsync(cancellation);
        if (!NetworkChangePages.IsConfirmed(form, preview)) return NetworkChangePages.RenderSwitch(preview, form);
        request.LeaveCurrent = true;
        return NetworkChangePages.RenderJoined(await joins.JoinNetworkAsync(request, cancellation), preview, form);
    }

    private async Task<DashboardActionResult> LeaveAsync(FormValues form, CancellationToken cancellation)
    {
        var preview = await departures.PreviewAsync(cancellation);
        if (!NetworkChangePages.IsConfirmed(form, preview))
            return DashboardActionResult.Show(NetworkChangePages.RenderLeave(preview, form));
        await departures.LeaveAsync(cancellation);
        return DashboardActionResult.Show(NetworkChangePages.RenderLeft(preview));
    }

    private static JoinNetworkRequest CreateRequest(FormValues form)
    {
        var invite = form["invite"];
        var request = new JoinNetworkRequest { Invite = invite, At = { NetworkInvite.FindAtOptions(invite) } };
        if (form["at"].Length > 0) request.At.Add(InvitePage.ParseAddress(form["at"]).ToString());
        return request;
    }
}
