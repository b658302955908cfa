using Microsoft.AspNetCore.Builder;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.Api.Http;

namespace WeightSwarm.Node.Api.Dashboard.Adding;

/// <summary>Serves /add: the form that adds a model, and the downloads that it started.</summary>
internal sealed class AddModelPage(
    ModelDownloadHandler downloads, DownloadTimeEstimator estimator, DashboardAuthenticator auth) : IHttpRouteProvider
{
    public const string Path = "/add";

    public void Map(WebApplication app) => app.MapGet(Path, context => DashboardPageSender.SendAsync(
        context,
        async _ => await ReadAsync(new DashboardActionControls(auth.IsOwner(context.Request)), FormValues.None)));

    public Task<DashboardPage> ReadAsync(DashboardActionControls controls, FormValues form)
    {
        var jobs = estimator.Estimate(downloads.List().Jobs);
        return Task.FromResult(new DashboardPage("Add a model", Html.Of($"""
            <h1 class="title">Add a model</h1>
            <div class="stack">
            <section class="card" aria-labelledby="add">
            <h2 id="add">From Hugging Face</h2>
            <p>You see its size and licence before anything is downloaded.</p>
            {AddModelForm.Render(controls, form)}
            </section>
            {DownloadJobsSection.RenderAll(jobs, controls)}
            </div>
            """))
        { IsOwner = controls.IsOwner, RefreshSeconds = 2 });
    }
}
