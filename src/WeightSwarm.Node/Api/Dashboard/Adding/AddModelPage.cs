using Microsoft.AspNetCore.Builder;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.Api.Http;

namespace WeightSwarm.Node.Api.Dashboard.Adding;

/// <summary>Serves /add: the form that adds a model, and the downloads that it started.</summary>
internal sealed class AddModelPage(
    ModelDownloadHandler downloads, DownloadTimeEstimator estimator, DashboardAuthenticator pass) : IHttpRouteProvider
{
    public const string Path = "/add";

    public void Map(WebApplication app) => app.MapGet(Path, context => DashboardPageSender.SendAsync(
        context, async _ =>
            await ReadAsync(new DashboardActionControls(pass.IsOwner(context.Request)), FormValues.None)));

    public async Task<DashboardPage> ReadAsync(DashboardActionControls change, FormValues typed)
    {
        var jobs = estimator.Estimate((await downloads.ListAsync()).Jobs);
        return new DashboardPage("Add a model", Html.Of($"""
            <h1 class="title">Add a model</h1>
            <div class="stack">
            <section class="card" aria-labelledby="add">
            <h2 id="add">From Hugging Face</h2>
            <p>You see its size and licence before anything is downloaded.</p>
            {AddModelForm.Render(change, typed)}
            </section>
            {DownloadJobsSection.RenderAll(jobs, change)}
            </div>
            """))
        { IsOwner = change.IsOwner, RefreshSeconds = 2 };
    }
}
