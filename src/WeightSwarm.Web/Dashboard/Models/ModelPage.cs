using Microsoft.AspNetCore.Builder;
using WeightSwarm.Control.Health;
using WeightSwarm.Control.Lookup;
using WeightSwarm.Control.Models;
using WeightSwarm.Control.Replies;
using WeightSwarm.Control.Storage;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Dashboard.Sections;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard.Models;

/// <summary>Serves a model's page, at /models/ followed by its info-hash.</summary>
internal sealed class ModelPage(
    ModelCommandHandler models, ReplicationPlanHandler plans, ModelHealthHandler health,
    CommitFileVerificationCache proofs, UnshareHandler stopSharing, NodeStore store, SwarmHandle swarm,
    ModelLookup lookup, Clock clock, WithdrawalActions withdrawals) : IHttpRouteProvider
{
    private const int MaxFiles = 300;

    public void Map(WebApplication app) => app.MapPage("/models/{model}", (context, controls) =>
        ReadAsync($"{context.Request.RouteValues["model"]}", controls, context.RequestAborted));

    private async Task<DashboardPage> ReadAsync(
        string model, DashboardActionControls controls, CancellationToken cancellation)
    {
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        var (named, shown) = await ModelDownloadEndpoint.FindAsync(lookup, model, cancellation);
        var found = ModelLookup.RequireView(snapshot, shown.Entry);
        var isLatest = shown == shown.Entry.GetLatestCommit();
        var link = isLatest ? $"{shown.ModelId}" : $"{shown.ModelId}@{shown.Id}";
        var (view, id, name) = (snapshot!.View!, found.Entry.ModelId.ToString(), found.Entry.Model);
        // Commands refer to the model by its name if that is unique.
        var handle = view.Models.Count(other => other.Entry.Model == name) == 1 ? name : id[..12];
        // An id alone would restore the first commit.
        var restorable = !isLatest ? link : shown.IsAttached && handle != name ? $"{handle}@{shown.Id[..12]}" : handle;
        var places = FailureDomainNodeGroup.GroupNodes(
            view, found.Holders.Select(h => h.Node).Concat(found.Claims.Select(c => c.Node)));
        var commit = shown.ExactName;
        var show = await models.ShowAsync(new ShowRequest { Model = commit }, cancellation);
        var why = await plans.WhyAsync(new WhyRequest { Model = id }, cancellation);
        var copies = await health.RateAsync(shown.ModelId, named: isLatest ? [] : [shown], cancellation);
        var now = clock.Time.GetLocalNow();
        var isLost = copies?.GetCondition() == ModelCondition.Lost;
        var hasSource = !isLost && copies?.GetCondition() != ModelCondition.DiskMissing;
        // Some files of a lost model may be within the parts that are left.
        var linksFiles = controls.IsOwner && (hasSource || show.Holders.Any(holder => holder.Online));
        var withdrawal = controls.IsOwner ? await withdrawals.RenderCardAsync(shown, cancellation) : Html.None;
        return new DashboardPage(view.Labels.GetLabel(found.Entry), Html.Of($"""
            <link rel="stylesheet" href="{DashboardAssets.GetUrl("model.css")}">
            {ModelStatusHeadline.Render(show, copies, controls, now)}
            {Html.Each(ModelWarnings.ListOthers(named.Others), other => Html.Of($"<p>Note: {other}.</p>"))}
            {ModelHoldersSection.Render(why, show, places, view.Self.ToString(), copies)}
            <div class="cards">
            {RenderLocalCopy(show.Model, handle, stopSharing.FindRule(found.Entry), hasSource, controls)}
            {(hasSource ? RenderDownload(show, shown, restorable, link, controls) : Html.None)}
            {RenderFiles(show, link, linksFiles)}
            {(copies is null ? Html.None : ReplicaCountHistorySection.Render(
                [.. store.CopyHistory.GetHistory(found.Entry.ModelId)
                    .Where(row => row.SinceMs <= now.ToUnixTimeMilliseconds())],
                (int)copies.Counted, (int)copies.TargetCopies, now))}
            {(isLost ? Html.None : ModelRequirementsSection.Render(show, controls))}
            {ModelProvenanceSection.Render(
                show, show.ProofKept ? proofs.GetOrStartCheck(commit) : null, copies?.Origin, now)}
            {withdrawal}
            </div>
            """));
    }

    /// <summary>
    /// <paramref name="name"/> identifies the model in suggested commands. If the user has removed the model,
    /// <paramref name="removalRule"/> is the number of the rule that stops this node from fetching it again.
    /// </summary>
    private static Html RenderLocalCopy(
        ModelInfo model, string name, int? removalRule, bool canPin, DashboardActionControls controls)
    {
        var canRemove = model.SlicesHeld > 0 || model.Pinned;
        if (!canPin && !canRemove && removalRule is null) return Html.None;
        var id = DashboardActionControls.Hidden("model", model.InfoHashV2);
        return Html.Card("local", "On this node", "local", $"""
            {(removalRule is { } rule ? Html.Of($"""
                <p>You removed this model, so this node does not fetch it.{(model.SlicesHeld == 0 ? ""
                    : " It stays here until other nodes have enough checked copies.")}</p>
                {controls.Form("allow", "Allow it again", $"weightswarm accept {rule}", id)}
                """) : model.Pinned ? Html.Of($"""
                <p>Pinned: this node keeps a complete copy. Unpinning deletes nothing.</p>
                {controls.Form("unpin", "Unpin", $"weightswarm unpin {ShellQuoting.Quote(name)}", id)}
                """) : !canPin ? Html.None : Html.Of($"""
                <p>Pin it to keep a whole copy here, however many other nodes have one.</p>
                {controls.Form("pin", "Pin", $"weightswarm pin {ShellQuoting.Quote(name)}", id)}
                """))}
            {(canRemove ? ModelList.RenderRemoveButton(model, controls) : Html.None)}
            """);
    }

    /// <summary>Renders the ways to get a model, given by name or id, as plain files.</summary>
    private static Html RenderDownload(
        ShowReply show, ModelCommit commit, string name, string link, DashboardActionControls controls) =>
        Html.Card("restore", "Download", "restore", $"""
        {(!controls.IsOwner ? Html.None : Html.Of($"""
            <p class="go"><a class="button" href="{ModelDownloadEndpoint.GetArchiveUrl(link)}"
                >Download as ZIP, {ByteSize.Format(show.Model.Bytes)}</a></p>
            <p class="small">Single files are under Files; their downloads can be resumed.</p>
            """))}
        <p>Restore the model as plain, verified files on the node:</p>
        {ShellCommandMarkup.Line($"weightswarm restore {ShellQuoting.Quote(name)} FOLDER")}
        {(show.Magnet.Length == 0 ? Html.None : Html.Of($"""
            <p class="small">Without WeightSwarm: <a href="{show.Magnet}">open it in another BitTorrent client</a>{(
                commit.IsAttached ? $", which gives you its first commit, {commit.Entry.FirstCommit.Id[..8]}" : "")}</p>
            """))}
        """);

    private static Html RenderFiles(ShowReply show, string link, bool linksFiles) =>
        Html.Card("files", "Files", "", $"""
        <p class="small">{Plural.Format(show.Model.Files, "file")}, {ByteSize.Format(show.Model.Bytes)}</p>
        {(show.Files.Count == 0 ? Html.Of($"<p>No reachable node currently has the file list.</p>") : Html.Of($"""
            <details id="list"><summary>Show files</summary>
            <table><thead><tr><th scope="col">File</th><th scope="col">Size</th></tr></thead><tbody>{Html.Each(
                show.Files.OrderByDescending(file => file.Bytes).Take(MaxFiles),
                file => Html.Of($"""
                    <tr><td><bdi>{(!linksFiles ? Html.Of($"{file.Path}") : Html.Of($"""
                        <a href="{ModelDownloadEndpoint.GetFileUrl(link, file.Path)}">{file.Path}</a>
                        """))}</bdi></td><td>{ByteSize.Format(file.Bytes)}</td></tr>
                    """))}</tbody></table>
            {(show.Files.Count <= MaxFiles ? Html.None
                : Html.Of($"<p>And {Plural.Format(show.Files.Count - MaxFiles, "smaller file")}.</p>"))}
            </details>
            """))}
        """);
}
