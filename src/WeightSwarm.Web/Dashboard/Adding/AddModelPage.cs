using Microsoft.AspNetCore.Builder;
using WeightSwarm.Control.Adding;
using WeightSwarm.Control.Replies;
using WeightSwarm.Control.Traffic;
using WeightSwarm.Import.Downloads.Hub;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Follow;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Listing;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard.Adding;

/// <summary>Serves /add, whose forms look up a model, add it and cancel its download.</summary>
internal sealed class AddModelPage(AddHandler adder, JobsHandler downloads, RepositoryLookup lookup)
    : IHttpRouteProvider
{
    public const string Path = "/add";

    public void Map(WebApplication app)
    {
        app.MapPage(Path, (context, controls) => ReadAsync(controls, FormValues.None, context.RequestAborted));
        app.MapAction("look-up", LookUpAsync, ReadAgainAsync);
        app.MapAction("add", AddAsync, ReadAgainAsync);
        app.MapAction("cancel", (form, _) => CancelAsync(form));
    }

    public async Task<IReadOnlyList<JobInfo>> ListJobsAsync(CancellationToken cancellation) =>
        [.. (await downloads.ListJobsAsync(cancellation)).Jobs.Where(job => !job.Preview)];

    private Task<DashboardPage> ReadAgainAsync(FormValues form, CancellationToken cancellation) =>
        ReadAsync(DashboardActionControls.Owner, form, cancellation);

    private async Task<DashboardPage> ReadAsync(
        DashboardActionControls controls, FormValues form, CancellationToken cancellation)
    {
        var jobs = await ListJobsAsync(cancellation);
        return new DashboardPage("Add a model", Html.Of($"""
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
        { RefreshSeconds = 2 };
    }

    public async Task<DashboardActionResult> LookUpAsync(FormValues form, CancellationToken cancellation)
    {
        var group = FollowSource.FindGroup(form["model"], lookup.Hub.AbsoluteUri);
        try
        {
            var selection = await lookup.LookUpAsync(form, cancellation);
            return DashboardActionResult.Show(AddModelPreviewPage.Render(selection, form));
        }
        // Only the hub can tell a lab from a model without an organisation.
        catch (CommandException) when (group is not null)
        {
            return DashboardActionResult.Redirect(FollowPage.GetPath(group));
        }
    }

    /// <summary>Starts the download, unless the model differs from the one that the owner was shown.</summary>
    private async Task<DashboardActionResult> AddAsync(FormValues form, CancellationToken cancellation)
    {
        var selection = await lookup.LookUpAsync(form, cancellation);
        var page = AddModelPreviewPage.Render(selection, form);
        if (selection.Preview is not { } preview) return DashboardActionResult.Show(page);
        // The page showed a problem instead of the terms.
        if (form.Has("commit") && form["terms"].Length == 0) return DashboardActionResult.Show(page);
        var isAsShown = form["terms"] == AddModelPreviewPage.GetTerms(preview);
        var areOnlyFilesNew = form["commit"] == selection.Repository.Commit
            && form["terms"].EndsWith(AddModelPreviewPage.GetConditions(preview), StringComparison.Ordinal);
        // Publishing is permanent, so the owner first sees any notes on the new selection, such as a missing shard.
        var hasNotesOnFiles = preview.Models[0].Notes.Any(
            note => note != HistoryRequests.Note && !note.StartsWith(NetworkRoom.RoomNote, StringComparison.Ordinal));
        if (!isAsShown && areOnlyFilesNew && hasNotesOnFiles)
            return DashboardActionResult.Show(AddModelPreviewPage.Render(
                selection, form, "Nothing was added yet. Check the notes on your selection, then confirm it."));
        var ticked = form.GetAll("needed").ToHashSet();
        var needed = preview.Needed.Models
            .Where(model => ticked.Contains(AddModelPreviewPage.GetNeededTerms(model))).ToList();
        if (needed.Count < ticked.Count)
            return DashboardActionResult.Show(AddModelPreviewPage.Render(
                selection, form, "Nothing was added yet, because the models that it needs have changed. Check them."));
        if (!isAsShown && !areOnlyFilesNew)
            return DashboardActionResult.Show(page with
            {
                Problem = new CommandException(
                    ErrorCode.Changed,
                    "nothing was added, because the model has changed since you looked it up, or the network has "
                        + "changed between public and private: check again"),
            });
        var request = selection.Request;
        var first = await StartAsync(request, cancellation);
        foreach (var model in needed)
            await StartAsync(
                AddRequestMapper.CreateNeededRequest(model.Reference, request.FromHub, request.Copies), cancellation);
        return DashboardActionResult.Redirect(
            first.Result is { } existing && needed.Count == 0 ? new CatalogueQuery(existing.Model.Name).ToUrl() : Path);
    }

    /// <summary>Starts a download, and returns its first event.</summary>
    public async Task<AddEvent> StartAsync(AddRequest request, CancellationToken cancellation)
    {
        using var call = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var events = new FirstEventWriter<AddEvent>();
        var adding = adder.DownloadAsync(request, events, call.Token);
        await await Task.WhenAny(adding, events.First);
        // The job belongs to the daemon, and continues without the call.
        await call.CancelAsync();
        await adding.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return await events.First;
    }

    private async Task<DashboardActionResult> CancelAsync(FormValues form)
    {
        // Job numbers are reused, and the page may be old.
        if (downloads.List().Jobs.Any(
            job => job.GetState() != JobState.Done && $"{job.Number}" == form["job"] && job.Model == form["model"]))
        {
            await downloads.CancelAsync(new CancelJobRequest { Job = form["job"] });
            return DashboardActionResult.Redirect(Path);
        }
        throw new CommandException(ErrorCode.NoSuchJob, $"the download of {form["model"]} has already ended");
    }
}
