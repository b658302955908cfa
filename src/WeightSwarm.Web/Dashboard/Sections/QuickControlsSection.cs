using WeightSwarm.Control.Replies;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard.Sections;

/// <summary>Renders disk usage, rates and the pause control, for the top of the overview.</summary>
internal static class QuickControlsSection
{
    private const uint Hour = 3600;

    public static Html Render(StatusReply node, DashboardActionControls controls)
    {
        var quota = (ulong)node.Donations.Sum(donation => (long)donation.QuotaBytes);
        var used = (ulong)node.Donations.Sum(donation => (long)donation.UsedBytes);
        return Html.Of($"""
            <section class="card now" aria-label="Disk and transfers">
            <div class="usage">{(node.Donations.Count == 0 ? Html.Of($"""
                <p><a href="/donate">No space is donated yet</a></p>
                """) : LocalHoldingFormatter.AreAllDisksMissing(node) ? Html.Of($"""
                <p><a href="#disk"><b>{ByteSize.Format(quota)}</b> donated, unavailable</a></p>
                """) : Html.Of($"""
                <p><a href="#disk"><b>{ByteSize.Format(used)}</b> of {ByteSize.Format(quota)} used</a></p>
                {DonatedSpaceSection.RenderBar(used, quota)}
                """))}</div>
            <p class="rates">{(node.Paused is [var paused, ..]
                ? Html.Of($"<b>Paused</b> {ShellCommandMarkup.Plain(paused.Text)}.") : Html.Of($"""
                <b>{ByteSize.Format(node.Traffic?.Up ?? 0)}/s</b> up,
                <b>{ByteSize.Format(node.Traffic?.Down ?? 0)}/s</b> down
                """))}</p>
            {RenderControl(node.Paused.FirstOrDefault(), controls)}
            </section>
            """);
    }

    private static Html RenderControl(PauseReasonInfo? paused, DashboardActionControls controls) =>
        paused is null ? controls.Form(
            "pause", "Pause for an hour", "weightswarm pause 1h", DashboardActionControls.Hidden("seconds", $"{Hour}"))
        : paused.Name == ManualPauseCondition.Name ? controls.Button("resume", "Resume now", "weightswarm resume")
        : Html.Of($"<p>{ShellCommandMarkup.Inline(SentenceFormatter.Capitalise(paused.Remedy))}.</p>");
}
