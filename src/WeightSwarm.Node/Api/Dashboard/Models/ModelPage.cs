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
    ModelCommandHandler models, PlanCommandHandler planning, ModelHealthHandler health, GitCommitCheckCache proofs,
    NodeStore store, SwarmCoreWorkQueue inbox, DashboardAuthenticator pass, Clock clock) : IHttpRouteProvider
{
    /// <summary>
    /// The data for a model's page that must be read on the swarm event loop's thread. <c>Handle</c> is how commands
    /// refer to the model: its name (ORG/MODEL) if unique, otherwise a prefix of its info-hash. <c>Places</c> has all
    /// nodes that hold or are fetching the model.
    /// </summary>
    private sealed record ModelPageSnapshot(
        Hash256 Id, string Name, string Handle, string Self, IReadOnlyList<FailureDomainNodeGroup> Places);

    public void Map(WebApplication app) => app.MapGet("/models/{model}", context => DashboardPageSender.SendAsync(
        context, async cancellation => await ReadAsync($"{context.Request.RouteValues["model"]}", cancellation) with
        {
            IsOwner = pass.IsOwner(context.Request),
        }));

    private async Task<DashboardPage> ReadAsync(string model, CancellationToken cancellation)
    {
        var found = await inbox.QueryNetworkAsync(core =>
        {
            var view = ModelLookup.Find(core, model);
            var (id, name) = (view.Entry.ModelId, view.Entry.Model);
            var isUnique = ModelLookup.GetModels(core).Count(other => other.Entry.Model == name) == 1;
            return new ModelPageSnapshot(
                id, name, isUnique ? name : id.ToString()[..12], core.Self.ToString(),
                FailureDomainNodeGroup.GroupNodes(
                    core.View!, view.Holders.Select(h => h.Node).Concat(view.Claims.Select(c => c.Node))));
        }, cancellation);
        var id = found.Id.ToString();
        var show = await models.ShowAsync(new ShowRequest { Model = id }, cancellation);
        var why = await planning.WhyAsync(new WhyRequest { Model = id }, cancellation);
        var copies = (await health.ReadAsync(new HealthRequest { Model = id }, cancellation)).Models.FirstOrDefault();
        var now = clock.Time.GetLocalNow();
        return new DashboardPage(found.Name, Html.Of($"""
            <link rel="stylesheet" href="{DashboardAssets.GetUrl("model.css")}">
            {ModelStatusHeadline.Render(show, copies)}
            {ModelHoldersSection.Render(why, show, found.Places, found.Self, copies)}
            <div class="cards">
            {RestoreInstructionsSection.Render(show, found.Handle)}
            {(copies is null ? Html.None : ReplicaCountHistorySection.Render(
                [.. store.CopyHistory.GetHistory(found.Id).Where(row => row.SinceMs <= now.ToUnixTimeMilliseconds())],
                (int)copies.Counted, (int)copies.TargetCopies, now))}
            {ModelOriginSection.Render(show, show.ProofKept ? proofs.GetOrStartCheck(id) : null, copies?.Origin, now)}
            {ModelRequirementsSection.Render(show)}
            {ModelFilesSection.Render(show)}
            </div>
            """));
    }
}
