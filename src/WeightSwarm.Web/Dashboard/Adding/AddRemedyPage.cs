using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using WeightSwarm.Control.Adding;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Dashboard.Remedies;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard.Adding;

/// <summary>
/// Handles remedies that add a model: a repository on the dashboard's hub, or the torrent of a catalogued model.
/// A form can name no other server, tracker or peer.
/// </summary>
internal sealed class AddRemedyPage(
    AddModelPage page, AddPreviewHandler previews, RepositoryLookup lookup, CurrentRemedies remedies,
    SwarmHandle swarm, TimeProvider time) : IHttpRouteProvider
{
    private const string Subject = RemedyMarkup.SubjectField;

    // Reverse proxies time out after one minute.
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(50);

    public void Map(WebApplication app)
    {
        app.MapAction("review-add", (form, stop) =>
            form[Subject].StartsWith(LostModelRemedy.MagnetPrefix, StringComparison.Ordinal)
                ? ReviewTorrentAsync(form, stop) : ReviewRepositoryAsync(form, stop));
        app.MapAction("bring-back", async (form, stop) =>
        {
            await SendTorrentAsync<AddEvent>(form, page.StartAsync, stop);
            return DashboardActionResult.Redirect(AddModelPage.Path);
        });
    }

    private async Task<DashboardActionResult> ReviewRepositoryAsync(FormValues form, CancellationToken cancellation)
    {
        // A model's page also offers commits that no problem names.
        var action = await remedies.FindAsync(RemedyActionKind.Add, form, cancellation);
        var hub = form[RemedyMarkup.ValueField].TrimEnd('/');
        if (hub.Length > 0 && hub != lookup.Hub.AbsoluteUri.TrimEnd('/'))
            throw new CommandException(
                ErrorCode.AddressRefused,
                $"this model is on another server, and the dashboard downloads only from {lookup.Hub.Authority}: " +
                $"run `{action?.Command ?? "weightswarm add"}` on the node");
        var fields = new Dictionary<string, StringValues>
        {
            ["model"] = form[Subject],
            ["licence"] = action?.Licence ?? "",
            ["copies"] = $"{action?.Copies}",
        };
        return await page.LookUpAsync(form with { Fields = new FormCollection(fields) }, cancellation);
    }

    private async Task<DashboardActionResult> ReviewTorrentAsync(FormValues form, CancellationToken cancellation)
    {
        var (name, preview) = await SendTorrentAsync<PreviewReply>(form, previews.PreviewDownloadAsync, cancellation);
        var model = preview.Models[0];
        if (model.Alike.Length > 0)
            return DashboardActionResult.FromNotes(form, "Nothing to download", [$"The network has all of {name}"]);
        return DashboardActionResult.Show(new DashboardPage($"Bring back {name}", Html.Of($"""
            <h1 class="title">Bring <bdi>{name}</bdi> back?</h1>
            <div class="stack"><section class="card" aria-label="Summary">
            <p>This node looks for someone outside the network who still shares the model, and downloads
            {ByteSize.Format(model.Bytes)} in {Plural.Format(model.Files, "file")}.</p>
            {ShellCommandMarkup.Notes(model.Notes)}
            {DashboardActionControls.Owner.Form(
                "bring-back", "Bring it back", "", DashboardActionControls.Hidden(Subject, form[Subject]))}
            <p><a href="/">Cancel</a></p></section></div>
            """))
        { RefreshSeconds = 0 });
    }

    /// <summary>Sends a handler the request for the form's magnet link, which must hold only a catalogued id.</summary>
    private async Task<(string Name, T Reply)> SendTorrentAsync<T>(
        FormValues form, Func<AddRequest, CancellationToken, Task<T>> handler, CancellationToken cancellation)
    {
        var (magnet, view) = (form[Subject], await swarm.GetViewAsync(cancellation));
        var entry = view?.Models.Select(model => model.Entry)
            .FirstOrDefault(one => magnet == $"{LostModelRemedy.MagnetPrefix}{one.ModelId}")
            ?? throw new CommandException(ErrorCode.NoSuchModel, "that model is not in the catalogue");
        using var timeout = new CancellationTokenSource(_timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        try
        {
            var request = new AddRequest { FromTorrent = new TorrentSource { Magnet = magnet } };
            return (entry.Model, await handler(request, either.Token));
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            throw new CommandException(
                ErrorCode.Timeout, $"nobody who shares {entry.Model} has answered: try again later");
        }
    }
}
