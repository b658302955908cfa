using Microsoft.AspNetCore.Builder;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.Api.Http;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Models;

/// <summary>Serves a model's page, at /models/ followed by its info-hash.</summary>
internal sealed class ModelPage(
    ModelCommandHandler models, ReplicationPlanHandler planning, ModelHealthHandler health,
    CommitFileVerificationCache proofs, StopSharingHandler unsharing, NodeStore store, SwarmHandle swarm,
    DashboardAuthenticator auth, Clock clock)
    : IHttpRouteProvider
{
    public void Map(WebApplication app) => app.MapGet("/models/{model}", context => DashboardPageSender.SendAsync(
        context, async cancellation => await ReadAsync(
            $"{context.Request.RouteValues["model"]}", new DashboardActionControls(auth.IsOwner(context.Request)),
            cancellation)));

    private async Task<DashboardPage> ReadAsync(
        string model, DashboardActionControls controls, CancellationToken cancellation)
    {
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        var found = ModelLookup.Find(snapshot, model);
        var (view, id, name) = (snapshot!.View!, found.Entry.ModelId.ToString(), found.Entry.Model);
        // Commands refer to the model by its name if that is unique.
        var handle = view.Models.Count(other => other.Entry.Model == name) == 1 ? name : id[..12];
        var places = FailureDomainNodeGroup.GroupNodes(
            view, found.Holders.Select(h => h.Node).Concat(found.Claims.Select(c => c.Node)));
        var show = await models.ShowAsync(new ShowRequest { Model = id }, cancellation);
        var why = await planning.WhyAsync(new WhyRequest { Model = id }, cancellation);
        var copies = (await health.ReadAsync(new HealthRequest { Model = id }, cancellation)).Models.FirstOrDefault();
        var now = clock.Time.GetLocalNow();
        return new DashboardPage(name, Html.Of($"""
            <link rel="stylesheet" href="{DashboardAssets.GetUrl("model.css")}">
            {ModelStatusHeadline.Render(show, copies)}
            {ModelHoldersSection.Render(why, show, places, view.Self.ToString(), copies)}
            <div class="cards">
            {LocalCopySection.Render(show.Model, handle, unsharing.FindRule(found.Entry), controls)}
            {RestoreInstructionsSection.Render(show, handle, controls)}
            {ModelFilesSection.Render(show, controls)}
            {(copies is null ? Html.None : ReplicaCountHistorySection.Render(
                [.. store.CopyHistory.GetHistory(found.Entry.ModelId)
                    .Where(row => row.SinceMs <= now.ToUnixTimeMilliseconds())],
                (int)copies.Counted, (int)copies.TargetCopies, now))}
            {ModelRequirementsSection.Render(show)}
            {ModelProvenanceSection.Render(
                show, show.ProofKept ? proofs.GetOrStartCheck(id) : null, copies?.Origin, now)}
            </div>
            """))
        { IsOwner = controls.IsOwner };
    }
}
