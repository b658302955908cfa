using WeightSwarm.Control.Replies;
using WeightSwarm.Control.Storage;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard.Sections;

/// <summary>Renders the donated folders, their usage and the controls for changing them.</summary>
internal static class DonatedSpaceSection
{
    public static Html Render(IReadOnlyCollection<DonationInfo> donations, DashboardActionControls controls) =>
        Html.Card("disk", "Your disk", "disks", $"""
        {(donations.Count > 0 ? Html.Each(donations, donation => Render(donation, controls)) : Html.Of($"""
            <p>You have not donated any space yet. The network fills donated space with copies, and you can take
            it back at any time.</p>
            """))}
        {controls.Link("/donate", donations.Count > 0 ? "Donate more" : "Donate space",
            "weightswarm donate SIZE FOLDER")}
        """);

    public static Html RenderBar(ulong usedBytes, ulong quotaBytes) => Html.Of($"""
        <svg class="bar" width="100%" height="10" aria-hidden="true"><rect width="100%" height="10" rx="5"/><rect
            class="full" width="{(quotaBytes == 0 ? 100 : Math.Min(100, 100.0 * usedBytes / quotaBytes))}%" height="10"
            rx="5"/></svg>
        """);

    private static Html Render(DonationInfo donation, DashboardActionControls controls)
    {
        var (quota, used) = (donation.QuotaBytes, donation.UsedBytes);
        var isMissing = donation.GetState() == DonationState.Away;
        var usage = isMissing ? "unavailable" : $"{ByteSize.Format(used)} used";
        return Html.Of($"""
            <div class="disk" data-key="{donation.Path}">
            <p class="figure">{ByteSize.Format(quota)} <span>donated, {usage}</span></p>
            {(isMissing ? Html.None : RenderBar(used, quota))}
            <p class="path"><bdi>{donation.Path}</bdi></p>
            <p class="small">{DescribeState(donation)}</p>
            {RenderHandover(donation, controls)}
            {(donation.GetState() == DonationState.Returning ? Html.None : RenderActions(donation, controls))}
            </div>
            """);
    }

    private static Html RenderHandover(DonationInfo donation, DashboardActionControls controls)
    {
        if (Handover.From(donation)?.Cancel is not { } cancel) return Html.None;
        var subject = DashboardActionControls.Hidden(RemedyMarkup.SubjectField, donation.Path);
        var canForce = controls.IsOwner && donation.SlicesHeld > 0;
        return Html.Of($"""
            {controls.Form("cancel-handover", cancel.Label, cancel.Command, subject)}
            {(canForce ? controls.Form("review-handover", RiskyRemedy.ForceLabel, command: "", subject) : Html.None)}
            """);
    }

    private static Html RenderActions(DonationInfo donation, DashboardActionControls controls) => Html.Of($"""
        <details><summary>Change</summary>
        {controls.Form("donate", "Change", $"weightswarm donate SIZE {ShellQuoting.Quote(donation.Path)}", Html.Of($"""
            {DashboardActionControls.Hidden("path", donation.Path)}
            {DashboardActionControls.Field("size", "Total size", ByteSize.Format(donation.QuotaBytes), "500 GB")}
            """))}
        </details>
        <details><summary>Stop donating</summary>
        <p>The copies in this folder are handed over to other nodes, and are deleted here once those have been
        checked. If nobody can take them, they stay, and you choose what to do.</p>
        {controls.Form("take-back", "Stop donating", $"weightswarm donate 0 {ShellQuoting.Quote(donation.Path)}",
            DashboardActionControls.Hidden("path", donation.Path))}
        </details>
        """);

    private static string DescribeState(DonationInfo donation) => donation.GetState() switch
    {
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
