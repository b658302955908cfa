using Microsoft.AspNetCore.Builder;
using WeightSwarm.Control.Storage;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;
using WeightSwarm.Web.Dashboard.Sections;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Web.Dashboard.Donating;

/// <summary>Handles the buttons that cancel a handover, or end its wait.</summary>
internal sealed class HandoverActions(
    DonatedSpaceHandler donations, DrainHandler drain, ModelDeclineRuleHandler rules, DonationReporter reporter,
    IReplicaOperations operations, NodeStore store) : IHttpRouteProvider
{
    private const ulong DeadlineS = 1;
    private const string LossField = "accept-loss";

    public void Map(WebApplication app)
    {
        app.MapAction("cancel-handover", CancelAsync);
        app.MapAction("leave-one-copy", LeaveOneCopyAsync);
        app.MapAction("review-handover", ReviewAsync);
        app.MapAction("force-handover", ForceAsync);
    }

    private async Task<DashboardActionResult> CancelAsync(FormValues form, CancellationToken cancellation)
    {
        var subject = form.GetExact(RemedyMarkup.SubjectField);
        if (subject.Length == 0) await drain.DrainAsync(new DrainRequest { Action = DrainAction.Cancel }, cancellation);
        else if (Hash256.TryParseHex(subject, out var model))
        {
            var rule = store.Unshared.GetRule(model) ?? throw CreateEndedError();
            await rules.AcceptAsync(new AcceptRequest { Number = (uint)rule }, cancellation);
        }
        else
        {
            var donation = GetDonation(subject);
            // An old page must not put a disk that has since failed back into use.
            if (Handover.From(donation)?.Cancel is null) throw CreateEndedError();
            var quota = DonationActions.GetKeptQuota(donation);
            await donations.DonateAsync(new DonateRequest { Path = subject, Bytes = (ulong)quota }, cancellation);
        }
        return DashboardActionResult.Overview;
    }

    private async Task<DashboardActionResult> LeaveOneCopyAsync(FormValues form, CancellationToken cancellation)
    {
        await drain.LeaveOneCopyAsync(new() { Models = { form.GetAll(RemedyMarkup.SubjectField) } }, cancellation);
        return DashboardActionResult.Overview;
    }

    private async Task<DashboardActionResult> ReviewAsync(FormValues form, CancellationToken cancellation)
    {
        var handover = GetHandover(form);
        var effects = await PreviewAsync(handover, cancellation);
        return DashboardActionResult.Show(await ReadReviewAsync(handover, effects, cancellation));
    }

    private async Task<DashboardActionResult> ForceAsync(FormValues form, CancellationToken cancellation)
    {
        var handover = GetHandover(form);
        // Other copies may have gone since the preview was shown.
        var effects = await PreviewAsync(handover, cancellation);
        if (effects.Lost.Select(FormatId).Except(form[LossField].Split(' ')).Any())
            return DashboardActionResult.Show(await ReadReviewAsync(handover, effects, cancellation) with
            {
                Problem = new CommandException(
                    ErrorCode.NotConfirmed, "nothing was deleted, because that could lose a last copy"),
            });

        if (handover == Handover.Drain)
            await drain.DrainAsync(new() { Action = DrainAction.Start, DeadlineS = DeadlineS }, cancellation);
        else
            await donations.DonateAsync(
                new() { Path = handover.Folder, Bytes = handover.QuotaBytes, DeadlineS = DeadlineS }, cancellation);
        return DashboardActionResult.Overview;
    }

    private Task<DeadlineEffects> PreviewAsync(Handover handover, CancellationToken cancellation) => operations
        .PreviewDeadlineAsync(
            handover == Handover.Drain ? [.. reporter.ListDonations().Select(each => each.Path)] : [handover.Folder])
        .WaitAsync(cancellation);

    private async Task<DashboardPage> ReadReviewAsync(
        Handover handover, DeadlineEffects effects, CancellationToken cancellation)
    {
        var waiting = (await reporter.ListWaitingAsync(cancellation))
            .Where(folder => handover == Handover.Drain || folder.Key == handover.Folder).SelectMany(folder => folder);
        var place = handover == Handover.Drain ? "all donated folders" : handover.Folder;
        var lost = string.Join(' ', effects.Lost.Select(FormatId));
        var consent = effects.Lost.IsEmpty ? Html.Of($"""<p class="safe">No model loses its last copy.</p>""")
            : Html.Of($"""
                <label class="choice loss"><input type="checkbox" name="{LossField}" value="{lost}" required>
                I accept that {Plural.Format(effects.Lost.Length, "model")} may be lost permanently</label>
                """);
        return DonationReviewPage.Render(
            "Finish the handover now?", "force-handover", RiskyRemedy.ForceLabel, Html.Of($"""
            {DashboardActionControls.Hidden(RemedyMarkup.SubjectField, handover.Folder)}
            <p>This sets the handover's deadline to now. This node then gives up the copies that are waiting in
            <bdi>{place}</bdi>, even if no other node has replaced them. They may stay in the trash, and use space, for
            up to seven days.</p>
            {DonatedSpaceSection.RenderWaiting(waiting)}
            {Html.Each(effects.Warnings, warning => Html.Of($"<p>{warning}.</p>"))}
            {consent}
            """));
    }

    // An old page must not restart a handover that has been cancelled.
    private Handover GetHandover(FormValues form)
    {
        var folder = form.GetExact(RemedyMarkup.SubjectField);
        if (folder.Length > 0) return Handover.From(GetDonation(folder)) ?? throw CreateEndedError();
        return store.Values.Drain.Get() is null ? throw CreateEndedError() : Handover.Drain;
    }

    private DonationInfo GetDonation(string folder) =>
        reporter.ListDonations().FirstOrDefault(donation => donation.Path == folder) ?? throw CreateEndedError();

    // Short, because the size of a form is limited.
    private static string FormatId(Hash256 model) => model.ToString()[..16];

    private static CommandException CreateEndedError() => new(
        ErrorCode.NoSuchDonation, "that handover is no longer running; nothing was changed");
}
