using Google.Protobuf.Collections;
using Microsoft.AspNetCore.Builder;
using WeightSwarm.Control.Replies;
using WeightSwarm.Control.Settings;
using WeightSwarm.Control.Storage;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Adding;
using WeightSwarm.Web.Dashboard.Listing;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Dashboard.Sections;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard;

/// <summary>The data shown on the overview page. <c>Models</c> is empty if nothing is known yet.</summary>
internal sealed record OverviewPageData(StatusReply Node, IReadOnlyList<ModelRow> Models, DateTimeOffset Now)
{
    public IReadOnlyList<MemberSummary> Members { get; init; } = [];

    /// <summary>The total amount that this node has uploaded to peers.</summary>
    public UploadTotal Uploaded { get; init; } = new(0, 0);

    public IReadOnlyList<JobInfo> Jobs { get; init; } = [];

    /// <summary>The copies that are waiting to be handed over, by donated folder; null for none.</summary>
    public ILookup<string, ReleaseInfo>? Waiting { get; init; }

    public bool IsTestRestoreRunning { get; init; }

    /// <summary>Whether the owner has neither donated space nor declined to.</summary>
    public bool IsDonationUndecided { get; init; }
}

/// <summary>Serves the overview page at /.</summary>
internal sealed class OverviewPage(
    CataloguePage catalogue, SwarmHandle swarm, TrafficMeter traffic, TestRestoreRunner testRestore,
    AddModelPage addPage, DeclineDonationHandler donation, DonationReporter disks, Clock clock) : IHttpRouteProvider
{
    private const int MaxShown = 10;

    public void Map(WebApplication app) =>
        app.MapPage("/", async (context, controls) => Render(await ReadAsync(context.RequestAborted), controls));

    private async Task<OverviewPageData> ReadAsync(CancellationToken cancellation)
    {
        var (node, models) = await catalogue.ReadAsync(cancellation);
        return new OverviewPageData(node, models, clock.Time.GetLocalNow())
        {
            Members = NetworkStatusSection.ListMembers(await swarm.GetSnapshotAsync(cancellation)),
            Uploaded = await traffic.GetTotalUploadAsync(cancellation),
            Jobs = await addPage.ListJobsAsync(cancellation),
            Waiting = await disks.ListWaitingAsync(cancellation),
            IsTestRestoreRunning = testRestore.IsRunning,
            IsDonationUndecided = node.Donations.Count == 0 && !donation.IsDeclined,
        };
    }

    internal static DashboardPage Render(OverviewPageData data, DashboardActionControls controls)
    {
        var (node, now) = (data.Node, data.Now);
        var models = new HealthReply { Models = { data.Models.Select(row => row.Health).OfType<ModelHealth>() } };
        var hasModel = data.Models.Any(row => ModelList.IsCatalogued(row.Model));
        // The status lists jobs among the fetches.
        var jobs = data.Jobs.Where(job => job.EndedMs == 0).Select(job => (job.Model, job.Revision));
        var fetches = node.Fetches.Where(fetch => !jobs.Contains((fetch.Name, fetch.Revision))).ToList();
        return new DashboardPage(OverviewHeadlineSection.GetTitle(node), Html.Of($"""
            {(node.Network is null ? Html.None : QuickControlsSection.Render(node, controls))}
            {OverviewHeadlineSection.Render(node, controls, now)}
            {GettingStartedSection.Render(node, data.IsDonationUndecided, hasModel, controls)}
            {(node.Network is null ? DonatedSpaceSection.RenderWithoutNetwork(node.Donations, controls) : Html.Of($"""
                <div class="columns">
                {RenderModels(data, controls)}
                {NetworkStatusSection.Render(node, data.Members, controls)}
                </div>
                <div class="cards" id="controls">
                {DonatedSpaceSection.Render(node.Donations, data.Waiting, controls)}
                <section class="card adding" aria-labelledby="add"><h2 id="add">Add a model</h2>
                {AddModelForm.Render(controls, FormValues.None)}
                {DownloadJobsSection.RenderUnfinished(data.Jobs, controls)}
                {FollowPage.RenderSummary(node, now)}</section>
                {TransferActivitySection.Render(node, fetches, controls, now)}
                </div>
                <div class="cards" id="reports">
                {RenderContribution(node, data.Uploaded, now)}
                {VerificationSection.Render(models, node, data.IsTestRestoreRunning, controls, now)}
                </div>
                """))}{RenderUnlisted(node.Unlisted, node.Network is not null, controls, now)}
            """))
        { IsOwner = controls.IsOwner };
    }

    private static Html RenderModels(OverviewPageData data, DashboardActionControls controls)
    {
        var rows = new CatalogueQuery().Order(data.Models.Where(row => ModelList.IsCatalogued(row.Model))).ToList();
        // The sentence about a single model has no subject, and its row shows the same.
        var survival = rows.Count < 2 ? null
            : ModelStatusText.DescribeSurvival([.. rows.Select(row => row.Health).OfType<ModelHealth>()]);
        return Html.Of($"""
            <section class="models" aria-labelledby="models">
            <h2 id="models">Models <span class="small">{rows.Count} in the network,
                {ByteSize.Format(rows.Aggregate(0UL, (sum, row) => sum + row.Model.Bytes))}</span></h2>
            {(rows.Count == 0 ? Html.Of($"""
                {FollowPage.RenderOffer(data.Node, controls)}
                <p class="empty"><a href="/add">Add the first model</a></p>
                """) : Html.Of($"""
                {(survival is null ? Html.None : Html.Of($"<p>{survival}.</p>"))}
                {ModelList.RenderActions("/", controls)}
                {ModelList.Render([.. rows.Take(MaxShown)], controls, data.Now)}
                {ModelReplicaCountDiagram.RenderLegend()}
                """))}
            {(rows.Count <= MaxShown ? Html.None : Html.Of($"""
                <p class="more"><a href="/models">All {rows.Count} models</a></p>
                """))}
            </section>
            """);
    }

    private static Html RenderUnlisted(
        RepeatedField<ModelInfo> models, bool hasNetwork, DashboardActionControls controls, DateTimeOffset now) =>
        models.Count == 0 ? Html.None : Html.Of($"""
        <section class="models" aria-labelledby="unlisted">
        <h2 id="unlisted">On this node, but not in the catalogue</h2>
        {(hasNetwork && controls.IsOwner && models.Any(model => model.GetState() == ModelState.Local)
            ? Html.Of($"""<p class="more"><a href="/network#offers">Offer them to the network</a></p>""") : Html.None)}
        {ModelList.Render([.. models.Take(MaxShown).Select(model => new ModelRow(model, null, null))], controls, now)}
        {(models.Count <= MaxShown ? Html.None : Html.Of($"""
            <p class="more"><a href="/models?show=here">{models.Count - MaxShown} more among this node's models</a></p>
            """))}
        </section>
        """);

    private static Html RenderContribution(StatusReply node, UploadTotal uploaded, DateTimeOffset now)
    {
        var since = DateTimeOffset.FromUnixTimeMilliseconds(uploaded.SinceMs).ToOffset(now.Offset);
        var (models, bytes) = LocalHoldingFormatter.CountUsable(node);
        return Html.Card("given", "Your contribution", "given", $"""
            <p class="figure">{ByteSize.Format((ulong)Math.Max(0, uploaded.Bytes))} <span>uploaded</span></p>
            {(models == 0 ? Html.None : Html.Of($"""
                <p>You hold {Plural.Format(models, "model")} for the network ({ByteSize.Format(bytes)}).</p>
                """))}
            <p class="small">Counted since {since.ToString("d MMMM yyyy", CultureInfo.InvariantCulture)}.</p>
            """);
    }
}
