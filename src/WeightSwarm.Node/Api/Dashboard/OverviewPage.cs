using Google.Protobuf.Collections;
using Microsoft.AspNetCore.Builder;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Api.Dashboard.Adding;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.Api.Dashboard.Sections;
using WeightSwarm.Node.Api.Http;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard;

/// <summary>The data shown on the overview page. <c>Models</c> is empty if nothing is known yet.</summary>
internal sealed record OverviewPageData(StatusReply Node, HealthReply Models, DateTimeOffset Now)
{
    /// <summary>The total amount that this node has uploaded to peers.</summary>
    public UploadTotal Uploaded { get; init; } = new(0, 0);

    public IReadOnlyList<JobWithTransferRate> Jobs { get; init; } = [];

    public bool IsTestRestoreRunning { get; init; }
}

/// <summary>Serves the overview page at /.</summary>
internal sealed class OverviewPage(
    StatusHandler status, ModelHealthHandler health, TrafficMeter traffic, TestRestoreRunner testRestore,
    AddModelPage addPage, Clock clock) : IHttpRouteProvider
{
    private const int MaxShown = 5;

    public void Map(WebApplication app) =>
        app.MapPage("/", async (context, controls) => Render(await ReadAsync(context.RequestAborted), controls));

    private async Task<OverviewPageData> ReadAsync(CancellationToken cancellation)
    {
        var node = await status.StatusAsync(cancellation);
        // A node that has just joined has no charter yet, and therefore no models.
        var models = node.Network?.CharterKnown != true ? new HealthReply()
            : await health.ReadAsync(new HealthRequest(), cancellation);
        return new OverviewPageData(node, models, clock.Time.GetLocalNow())
        {
            Uploaded = await traffic.GetTotalUploadAsync(cancellation),
            Jobs = addPage.ListJobs(),
            IsTestRestoreRunning = testRestore.IsRunning,
        };
    }

    internal static DashboardPage Render(OverviewPageData data, DashboardActionControls controls)
    {
        var (node, models, now) = (data.Node, data.Models, data.Now);
        var held = ModelRow.ListHeld(models, node);
        // The status lists jobs among the fetches.
        var jobs = data.Jobs.Where(timed => timed.Job.EndedMs == 0)
            .Select(timed => (timed.Job.Model, timed.Job.Revision));
        var fetches = node.Fetches.Where(fetch => !jobs.Contains((fetch.Name, fetch.Revision))).ToList();
        return new DashboardPage(OverviewHeadlineSection.GetTitle(node), Html.Of($"""
            {(node.Network is null ? Html.None : QuickControlsSection.Render(node, controls))}
            {OverviewHeadlineSection.Render(node, held, controls, now)}
            {(node.Network is null ? GettingStartedSection.Render(node.Donations, controls) : Html.Of($"""
                <div class="cards" id="controls">
                {DonatedSpaceSection.Render(node.Donations, controls)}
                <section class="card adding" aria-labelledby="add"><h2 id="add">Add a model</h2>
                {AddModelForm.Render(controls, FormValues.None)}
                {DownloadJobsSection.RenderUnfinished(data.Jobs, controls)}
                {FollowPage.RenderSummary(node, now)}</section>
                {TransferActivitySection.Render(node, fetches, controls, now)}
                </div>
                {RenderHeld(held, controls, now)}
                <div class="cards" id="reports">
                {RenderContribution(node, data.Uploaded, now)}
                {NetworkStatusSection.Render(node, controls)}
                {VerificationSection.Render(models, node.Reads, data.IsTestRestoreRunning, controls, now)}
                </div>
                """))}{RenderUnlisted(node.Unlisted, controls, now)}
            """))
        { IsOwner = controls.IsOwner };
    }

    /// <summary><paramref name="held"/> must list the models most at risk first.</summary>
    private static Html RenderHeld(
        List<ModelRow> held, DashboardActionControls controls, DateTimeOffset now) =>
        held.Count == 0 ? Html.None : Html.Of($"""
            <section class="models" aria-labelledby="models">
            <h2 id="models">Models you keep alive</h2>
            {ModelList.Render([.. held.Take(MaxShown)], controls, now)}
            {(held.Count <= MaxShown ? Html.None : Html.Of($"""
                <p class="more"><a href="/models?show=here">{held.Count - MaxShown} more at equal or lower risk</a></p>
                """))}
            {ModelReplicaCountDiagram.RenderLegend()}
            </section>
            """);

    private static Html RenderUnlisted(
        RepeatedField<ModelInfo> models, DashboardActionControls controls, DateTimeOffset now) =>
        models.Count == 0 ? Html.None : Html.Of($"""
        <section class="models" aria-labelledby="unlisted">
        <h2 id="unlisted">On this node, but not in the catalogue</h2>
        {ModelList.Render([.. models.Take(MaxShown).Select(model => new ModelRow(model, null, null))], controls, now)}
        {(models.Count <= MaxShown ? Html.None : Html.Of($"""
            <p class="more"><a href="/models?show=here">{models.Count - MaxShown} more among this node's models</a></p>
            """))}
        </section>
        """);

    private static Html RenderContribution(StatusReply node, UploadTotal uploaded, DateTimeOffset now)
    {
        var since = DateTimeOffset.FromUnixTimeMilliseconds(uploaded.SinceMs).ToOffset(now.Offset);
        return Html.Card("given", "Your contribution", "given", $"""
            <p class="figure">{ByteSize.Format((ulong)Math.Max(0, uploaded.Bytes))} <span>uploaded</span></p>
            <p>You hold {Plural.Format(node.ModelsHeld, "model")} for the network
            ({ByteSize.Format(node.BytesHeld)}).</p>
            <p class="small">Counted since {since.ToString("d MMMM yyyy", CultureInfo.InvariantCulture)}.</p>
            """);
    }
}
