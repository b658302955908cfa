using WeightSwarm.Control.Replies;
using WeightSwarm.Control.Storage;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard.Sections;

/// <summary>Renders the donated folders, their usage and the controls for changing them.</summary>
internal static class DonatedSpaceSection
{
    private const int MaxWaiting = 5;

    /// <summary>Renders the card. <paramref name="waiting"/> has each folder's handovers, or is null.</summary>
    public static Html Render(
        IReadOnlyCollection<DonationInfo> donations, ILookup<string, ReleaseInfo>? waiting,
        DashboardActionControls controls) =>
        Html.Card("disk", "Your disk", "disks", $"""
        {(donations.Count > 0
            ? Html.Each(donations, one => Render(one, waiting?[one.Path] ?? [], hasNetwork: true, controls))
            : Html.Of($"""
            <p>You have not donated any space yet. The network fills donated space with copies, and you can take
            it back at any time.</p>
            """))}
        {controls.Link("/donate", donations.Count > 0 ? "Donate more" : "Donate space",
            "weightswarm donate SIZE FOLDER")}
        """);

    public static Html RenderWithoutNetwork(
        IReadOnlyCollection<DonationInfo> donations, DashboardActionControls controls) =>
        donations.Count == 0 ? Html.None : Html.Of($"""
        <div class="cards" id="controls">{Html.Card("disk", "Your disk", "disks",
            $"{Html.Each(donations, donation => Render(donation, [], hasNetwork: false, controls))}")}</div>
        """);

    public static Html RenderBar(ulong usedBytes, ulong quotaBytes) => Html.Of($"""
        <svg class="bar" width="100%" height="10" aria-hidden="true"><rect width="100%" height="10" rx="5"/><rect
            class="full" width="{(quotaBytes == 0 ? 100 : Math.Min(100, 100.0 * usedBytes / quotaBytes))}%" height="10"
            rx="5"/></svg>
        """);

    /// <summary>Lists the models that wait to be handed over and what each waits for, the scarcest first.</summary>
    public static Html RenderWaiting(IEnumerable<ReleaseInfo> releases)
    {
        var models = releases.OrderBy(release => release.Copies)
            .GroupBy(release => ModelLabels.Format(release.Model, release.Selection)).ToList();
        return models.Count == 0 ? Html.None : Html.Of($"""
            <p>Waiting to be handed over:</p>
            <ul class="jobs">{Html.Each(models.Take(MaxWaiting), model => Html.Of($"""
                <li class="job"><b><bdi>{model.Key}</bdi></b>
                <p class="small">{ByteSize.Format(model.Sum(release => (decimal)release.Bytes))} · {(
                    ShellCommandMarkup.Plain(model.First().WaitsFor))}</p></li>
                """))}</ul>
            {(models.Count <= MaxWaiting ? Html.None
                : Html.Of($"<p class=\"small\">And {Plural.Format(models.Count - MaxWaiting, "more model")}.</p>"))}
            """);
    }

    private static Html Render(
        DonationInfo donation, IEnumerable<ReleaseInfo> waiting, bool hasNetwork, DashboardActionControls controls)
    {
        var (quota, used) = (donation.QuotaBytes, donation.UsedBytes);
        var isMissing = donation.GetState() == DonationState.Away;
        var isReturning = donation.GetState() == DonationState.Returning;
        var usage = isMissing ? "unavailable" : $"{ByteSize.Format(used)} used";
        return Html.Of($"""
            <div class="disk" data-key="{donation.Path}">
            <p class="figure">{ByteSize.Format(quota)} <span>donated, {usage}</span></p>
            {(isMissing ? Html.None : RenderBar(used, quota))}
            <p class="path"><bdi>{donation.Path}</bdi></p>
            <p class="small">{DescribeState(donation)}</p>
            {RenderWaiting(waiting)}
            {RenderHandover(donation, hasNetwork, controls)}
            {(isReturning ? Html.None : RenderChange(donation, controls))}
            {(isReturning && hasNetwork ? Html.None : RenderStop(donation, hasNetwork, controls))}
            </div>
            """);
    }

    private static Html RenderHandover(DonationInfo donation, bool hasNetwork, DashboardActionControls controls)
    {
        if (Handover.From(donation)?.Cancel is not { } cancel) return Html.None;
        var subject = DashboardActionControls.Hidden(RemedyMarkup.SubjectField, donation.Path);
        var canForce = hasNetwork && controls.IsOwner && donation.SlicesHeld > 0;
        return Html.Of($"""
            {controls.Form("cancel-handover", cancel.Label, cancel.Command, subject)}
            {(canForce ? controls.Form("review-handover", RiskyRemedy.ForceLabel, command: "", subject) : Html.None)}
            """);
    }

    private static Html RenderChange(DonationInfo donation, DashboardActionControls controls) => Html.Of($"""
        <details><summary>Change</summary>
        {controls.Form("donate", "Change", $"weightswarm donate SIZE {ShellQuoting.Quote(donation.Path)}", Html.Of($"""
            {DashboardActionControls.Hidden("path", donation.Path)}
            {DashboardActionControls.SavedField(
                "size", "Total size", ByteSize.FormatExact((long)donation.QuotaBytes), FormValues.None, "500 GB")}
            """))}
        </details>
        """);

    private static Html RenderStop(DonationInfo donation, bool hasNetwork, DashboardActionControls controls) =>
        Html.Of($"""
        <details><summary>Stop donating</summary>
        <p>{(hasNetwork
            ? "The copies in this folder are handed over to other nodes, and are deleted here once those have been " +
                "checked. If nobody can take them, they stay, and you choose what to do."
            : "If this folder has copies of a network that this node has left, you are asked before they are erased.")}
        </p>
        {controls.Form("take-back", "Stop donating", $"weightswarm donate 0 {ShellQuoting.Quote(donation.Path)}",
            DashboardActionControls.Hidden("path", donation.Path))}
        </details>
        """);

    private static string DescribeState(DonationInfo donation) => donation.GetState() switch
    {
        DonationState.Present when Handover.From(donation) is not null =>
            $"{ByteSize.Format(donation.UsedBytes - donation.QuotaBytes)} is over the donated size, and is freed " +
            "once its copies have been handed over.",
        DonationState.Present => $"This disk has {ByteSize.Format(donation.VolumeFreeBytes)} free; " +
            $"{ByteSize.Format(donation.ReserveBytes)} is always kept free for you.",
        DonationState.Returning when donation is { SlicesHeld: 0, SlicesTrash: > 0 } =>
            "Its copies are erased once other nodes have proved theirs, or seven days after a deadline.",
        DonationState.Returning when donation.DeadlineMs > 0 =>
            "Its copies are given up at the deadline, even if no other node has taken them.",
        DonationState.Returning => "You get this space back once its copies have been handed over.",
        DonationState.Draining => $"This disk is failing; its copies are moving to other nodes: {donation.Fault}.",
        _ => $"This folder is currently unavailable: {donation.Fault}.",
    };
}
