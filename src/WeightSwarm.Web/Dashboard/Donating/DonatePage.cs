using Microsoft.AspNetCore.Builder;
using WeightSwarm.Control.Replies;
using WeightSwarm.Control.Storage;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard.Donating;

/// <summary>Serves /donate, and handles the forms that donate disk space or take it back.</summary>
internal sealed class DonatePage(
    DonatedSpaceHandler donations, DonationLedger ledger, DonatableFolderFinder folders, HandoverDiagnostics handovers,
    DiagnosticCollector diagnostics, SwarmHandle swarm, FormerCopyActions formerCopies, DonationReporter reporter)
    : IHttpRouteProvider
{
    public void Map(WebApplication app)
    {
        app.MapPage("/donate", (_, controls) => ReadAsync(controls, FormValues.None));
        app.MapAction("donate", DonateAsync, (form, _) => ReadAsync(DashboardActionControls.Owner, form));
        app.MapAction("take-back", TakeBackAsync);
        app.MapAction("forget-disk", ForgetAsync);
        app.MapAction("take-over", TakeOverAsync, (form, _) =>
            Task.FromResult(DonationReviewPage.RenderTakeOver(form.GetExact("path"), form["size"])));
        MapReview(app, "review-donation", DonationReviewPage.RenderDonation);
        MapReview(app, "review-take-over", DonationReviewPage.RenderTakeOver);
        app.MapAction("review-take-back", ReviewTakeBackAsync);
    }

    /// <summary>Registers a page about a remedy's folder and size. Without a folder, the owner chooses one.</summary>
    private static void MapReview(WebApplication app, string route, Func<string, string, DashboardPage> render) =>
        app.MapAction(route, (form, _) => Task.FromResult(form.GetExact(RemedyMarkup.SubjectField) is [_, ..] path
            ? DashboardActionResult.Show(render(path, form[RemedyMarkup.ValueField]))
            : DashboardActionResult.Redirect("/donate")));

    private async Task<DashboardPage> ReadAsync(DashboardActionControls controls, FormValues form)
    {
        var permitted = controls.IsOwner ? await folders.ListAsync() : [];
        var chosen = permitted.Count == 1 ? permitted[0].Path : form.GetExact("path");
        return new DashboardPage("Donate space", Html.Of($"""
            <h1 class="title">Donate space</h1>
            <div class="stack">
            <section class="card" aria-label="Folder and size">
            <p>The network fills donated space with copies. You can stop donating at any time.</p>
            {controls.Form("donate", "Donate", "weightswarm donate SIZE FOLDER", Html.Of($"""
                <fieldset><legend>Folder</legend>
                {Html.Each(permitted, folder => RenderChoice(folder, folder.Path == chosen))}</fieldset>
                {DashboardActionControls.Field("size", "Total size in this folder", form["size"], "500 GB")}
                """))}
            <p class="small">Only disks that the node may write to are listed. To use another folder, run
            {ShellCommandMarkup.Inline("`weightswarm donate SIZE FOLDER`")} on the node. In a container, mount it as a
            volume.</p>
            </section>
            {Html.Each(permitted, RenderSurvivor)}
            </div>
            """))
        // Polling would keep idle disks from spinning down.
        { RefreshSeconds = 0 };
    }

    private static Html RenderChoice(DonatableFolder folder, bool isChosen) => Html.Of($"""
        <label class="choice"><input type="radio" name="path" value="{folder.Path}" required{(
            isChosen ? Html.Of($" checked") : Html.None)}>
        <span><bdi class="path">{folder.Path}</bdi><span class="small">Space for {ByteSize.Format(folder.MaxBytes)}{(
            folder.QuotaBytes > 0 ? $"; {ByteSize.Format(folder.QuotaBytes)} donated now" : "")}</span></span></label>
        """);

    private static Html RenderSurvivor(DonatableFolder folder)
    {
        if (folder.Survivor is not { } marker) return Html.None;
        var choices = DiagnosticMapper.Map(DonationActions.TakeOver(marker.QuotaBytes, folder.Path).AsButton());
        return Html.Of($"""
            <div class="card"><p><bdi class="path">{folder.Path}</bdi> was donated before, and may hold models.</p>
            {RemedyMarkup.Render(choices, DashboardActionControls.Owner)}</div>
            """);
    }

    private async Task<DashboardActionResult> DonateAsync(FormValues form, CancellationToken cancellation)
    {
        if (form.Has("size") && !form.IsEdited("size")) return DashboardActionResult.Overview;
        var request = ReadRequest(form);
        if (!form.IsFromLocalScript && ReviewShrinking(form, request) is { } question)
            return DashboardActionResult.Show(question);
        try
        {
            return await ChangeAsync(form, request, cancellation);
        }
        catch (CommandException e) when (e.Code == ErrorCode.Refused && !form.IsFromLocalScript)
        {
            var path = request.Path.Length == 0 ? ledger.DefaultPath : request.Path;
            if (!DonationStructure.IsDonation(ExistingDonation.Locate(path))) throw;
            return DashboardActionResult.Show(DonationReviewPage.RenderTakeOver(path, form["size"]) with
            {
                Problem = new CommandException(
                    e, "this folder was donated before, and may hold the last copy of a model"),
            });
        }
    }

    /// <summary>Asks about a size below the folder's; null for any other size, or once it is confirmed.</summary>
    private DashboardPage? ReviewShrinking(FormValues form, DonateRequest request)
    {
        var donation = reporter.ListDonations().FirstOrDefault(one => one.Path == request.Path);
        if (donation is null || form[DonationReviewPage.ShrinkField] == $"{donation.QuotaBytes}") return null;
        var bytes = request.Share > 0 ? (ulong)donations.ComputeShareBytes(request) : request.Bytes;
        return bytes < donation.QuotaBytes ? DonationReviewPage.RenderShrinking(donation, (long)bytes) : null;
    }

    private Task<DashboardActionResult> TakeOverAsync(FormValues form, CancellationToken cancellation) =>
        ChangeAsync(form, new DonateRequest(ReadRequest(form)) { TakeOver = true }, cancellation);

    private async Task<DashboardActionResult> ReviewTakeBackAsync(FormValues form, CancellationToken cancellation)
    {
        var path = form.GetExact(RemedyMarkup.SubjectField);
        if (path.Length == 0) return DashboardActionResult.Redirect("/donate");
        return IsAway(path) ? await ReviewForgetAsync(path, cancellation)
            : await formerCopies.ReviewAsync([path], cancellation)
                ?? DashboardActionResult.Show(DonationReviewPage.RenderStop(path));
    }

    private async Task<DashboardActionResult> ReviewForgetAsync(string path, CancellationToken cancellation)
    {
        List<string> lost = [];
        // The view does not say which of several missing disks a slice is on.
        var isOnlyMissingDisk = ledger.GetStatus().Count(status => status.State == DonationState.Away) == 1;
        if (isOnlyMissingDisk && await swarm.GetSnapshotAsync(cancellation) is { View: { } view })
            lost.AddRange(view.Models.Where(model => NeedsMissingDisk(model, view.Self))
                .Select(model => model.Entry.Model).Distinct().Order(StringComparer.Ordinal));
        return DashboardActionResult.Show(DonationReviewPage.RenderForget(path, lost));
    }

    private static bool NeedsMissingDisk(ModelView model, NodeId self) =>
        model.Holders.Where(holder => holder.Node == self).SelectMany(holder => holder.Unavailable.Slices)
            .Any(slice => !model.Holders.Any(holder => holder.Node != self && holder.Verified.Contains(slice)));

    private async Task<DashboardActionResult> TakeBackAsync(FormValues form, CancellationToken cancellation)
    {
        var path = form.GetExact("path");
        // The owner has not been asked about forgetting a missing disk, or about copies that nobody can take.
        var question = form.IsFromLocalScript ? null
            : IsAway(path) ? await ReviewForgetAsync(path, cancellation)
            : await formerCopies.ReviewAsync([path], cancellation);
        return question ?? await ChangeAsync(form, new DonateRequest { Path = path }, cancellation);
    }

    private Task<DashboardActionResult> ForgetAsync(FormValues form, CancellationToken cancellation)
    {
        var path = form.GetExact("path");
        return IsAway(path) ? ChangeAsync(form, new DonateRequest { Path = path }, cancellation)
            : throw new CommandException(
                ErrorCode.NotConfirmed, "nothing was changed, because that disk is back or has already been forgotten");
    }

    private bool IsAway(string path) =>
        ledger.GetStatus().Any(status => status.Donation.Path == path && status.State == DonationState.Away);

    private static DonateRequest ReadRequest(FormValues form)
    {
        var size = DonationSize.Parse(form["size"], out var problem)
            ?? throw new CommandException(ErrorCode.BadSize, problem);
        if (size.Bytes == 0)
            throw new CommandException(ErrorCode.BadSize, "to donate nothing, choose Stop donating on the overview");
        var path = form.IsFromLocalScript ? form["path"] : form.GetExact("path");
        return new DonateRequest { Bytes = size.Bytes, Share = size.Share, Path = path };
    }

    /// <summary>
    /// Browsers and remote users may choose only folders that the dashboard offers. A local script may name any: one
    /// that can sign in has access to the control socket, and so could run <c>donate</c> itself.
    /// </summary>
    private async Task<DashboardActionResult> ChangeAsync(
        FormValues form, DonateRequest request, CancellationToken cancellation)
    {
        if (!form.IsFromLocalScript && !await IsOfferedAsync(request.Path, cancellation))
            throw new CommandException(
                ErrorCode.NotPermitted,
                $"'{request.Path}' is not one of the folders that the dashboard may donate: choose a listed one, or " +
                "run `weightswarm donate SIZE FOLDER` on the node");
        var reply = await donations.DonateAsync(request, cancellation);
        var folder = request.Path.Length == 0 ? reply.DefaultPath : request.Path;
        return !form.IsFromLocalScript && await handovers.FindAsync(folder, cancellation) is { } blocked
            ? DashboardActionResult.Show(RenderBlocked(blocked))
            : DashboardActionResult.FromNotes(form, "Done, with a warning", [.. reply.Warnings]);
    }

    private async Task<bool> IsOfferedAsync(string path, CancellationToken cancellation)
    {
        if (path.Length == 0 || ledger.GetRecentStatus().Any(status => status.Donation.Path == path)
            || (await folders.ListAsync()).Any(folder => folder.Path == path)) return true;
        return (await diagnostics.CheckAsync(cancellation)).SelectMany(problem => problem.Remedies.Choices).Any(
            choice => choice.Action is { Kind: RemedyActionKind.Donate or RemedyActionKind.TakeOver } action
                && action.Subjects.Contains(path));
    }

    private static DashboardPage RenderBlocked(Diagnostic problem) => new("Handover", Html.Of($"""
        <h1 class="title">No other node can take the copies now</h1>
        <div class="stack">
        <div class="card"><p>{problem.Text}. The copies stay here meanwhile.</p>
        {RemedyMarkup.Render(DiagnosticMapper.Map(problem.Remedies), DashboardActionControls.Owner)}</div>
        <p><a href="/">Back to the overview</a></p>
        </div>
        """))
    { RefreshSeconds = 0 };
}
