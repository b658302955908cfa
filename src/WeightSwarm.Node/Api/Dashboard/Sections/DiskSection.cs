using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Sections;

/// <summary>What the owner lends to the network, how full it is, and how to change that.</summary>
internal static class DiskSection
{
    /// <param name="donations">Every folder that is given.</param>
    /// <param name="change">What the reader may do.</param>
    public static Html Of(IReadOnlyCollection<DonationInfo> donations, Change change) => Html.Of($"""
        <section class="card disks" aria-labelledby="disk">
        <h2 id="disk">Your disk</h2>
        {(donations.Count > 0 ? Html.Each(donations, donation => Of(donation, change)) : Html.Of($"""
            <p>You give nothing yet. What you give the others fill with copies, and you take it back whenever you
            like.</p>
            {change.Form(
                "donate", "Give it", "weightswarm donate 500GB", Change.Field("size", "How much", "", "500 GB"))}
            """))}
        </section>
        """);

    private static Html Of(DonationInfo donation, Change change)
    {
        var (given, used) = (donation.QuotaBytes, donation.UsedBytes);
        var percent = given == 0 ? 100 : Math.Min(100, 100.0 * used / given);
        return Html.Of($"""
            <div class="disk" data-key="{donation.Path}">
            <p class="figure">{ByteSize.Format(given)} <span>given, {ByteSize.Format(used)} used</span></p>
            <svg class="bar" width="100%" height="10" aria-hidden="true"><rect width="100%" height="10" rx="5"/><rect
                class="full" width="{percent}%" height="10" rx="5"/></svg>
            <p class="path"><bdi>{donation.Path}</bdi></p>
            <p class="small">{State(donation)}</p>
            {(donation.State == "returning" ? Html.None : Actions(donation, change))}
            </div>
            """);
    }

    private static Html Actions(DonationInfo donation, Change change) => Html.Of($"""
        <details><summary>Change</summary>
        {change.Form("donate", "Change", $"weightswarm donate SIZE {ShellText.Word(donation.Path)}", Html.Of($"""
            {Change.Hidden("path", donation.Path)}
            {Change.Field("size", "Give in all", ByteSize.Format(donation.QuotaBytes), "500 GB")}
            """))}
        </details>
        <details><summary>Take back</summary>
        <p>The copies in it go to other nodes first, and are deleted here when those have proved theirs. That takes as
        long as they need.</p>
        {change.Form("take-back", "Take all of it back", $"weightswarm donate 0 {ShellText.Word(donation.Path)}",
            Change.Hidden("path", donation.Path))}
        </details>
        """);

    private static string State(DonationInfo donation) => donation.State switch
    {
        "present" => $"{ByteSize.Format(donation.VolumeFreeBytes)} are free on this disk, and "
            + $"{ByteSize.Format(donation.ReserveBytes)} of them always stay free for you.",
        "returning" => "You take this back: its copies go to other nodes first.",
        "draining" => $"This disk fails: its copies go to other nodes. {donation.Reason}",
        _ => $"This folder is not there now. {donation.Reason}",
    };
}
