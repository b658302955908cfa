using WeightSwarm.Control.Replies;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Listing;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard.Adding;

/// <summary>Renders the jobs that download and add models, with their progress and a way to cancel them.</summary>
internal static class DownloadJobsSection
{
    private const int MaxListed = 50, MaxOnOverview = 3;

    /// <summary>Renders the unfinished jobs, then the failed and the completed ones, newest first.</summary>
    public static Html RenderAll(IReadOnlyList<JobInfo> jobs, DashboardActionControls controls) =>
        jobs.Count == 0 ? Html.None : Html.Card("jobs", "Downloads", "", $"""
            {RenderList(jobs, MaxListed, controls, ShellCommandMarkup.Inline("`weightswarm jobs`"))}
            """);

    public static Html RenderUnfinished(IReadOnlyList<JobInfo> jobs, DashboardActionControls controls) =>
        RenderList(
            [.. jobs.Where(job => job.EndedMs == 0)], MaxOnOverview, controls,
            Html.Of($"<a href=\"/add\">all downloads</a>"));

    private static Html RenderList(
        IReadOnlyList<JobInfo> jobs, int max, DashboardActionControls controls, Html all)
    {
        var shown = jobs.OrderBy(job => job.EndedMs > 0).ThenBy(job => job.GetState() == JobState.Done)
            .ThenByDescending(job => job.EndedMs).Take(max);
        return jobs.Count == 0 ? Html.None : Html.Of($"""
            <ul class="jobs">{Html.Each(shown, job => Render(job, controls))}</ul>
            {(jobs.Count <= max ? Html.None : Html.Of($"<p class=\"small\">And {jobs.Count - max} more: {all}</p>"))}
            """);
    }

    private static Html Render(JobInfo job, DashboardActionControls controls)
    {
        Html RenderButton(string label) => controls.Form(
            "cancel", label, $"weightswarm jobs cancel {job.Number}", Html.Of($"""
            {DashboardActionControls.Hidden("job", $"{job.Number}")}{DashboardActionControls.Hidden("model", job.Model)}
            """));
        var shortfall = job.Reason.Length > 0 ? $"; {job.Reason}" : "";
        var details = job.GetState() switch
        {
            JobState.Done => Html.Of($"""
                <p class="small">Downloaded, {ByteSize.Format(job.Bytes)}{shortfall}.
                <a href="{new CatalogueQuery(job.Model).ToUrl()}">Show in the catalogue</a></p>
                """),
            JobState.Failed => Html.Of($"""
                <p class="why">Failed: {ShellCommandMarkup.Inline(FieldLabels.ReplaceOptions(job.Reason))}</p>
                <p class="small">Add it again to continue where it stopped.</p>
                {RenderButton("Discard the download")}
                """),
            _ => Html.Of($"""
                <progress max="100" value="{(job.BytesTotal == 0 ? 0 : 100.0 * job.BytesDone / job.BytesTotal)}"
                    aria-label="{job.Model}"></progress>
                <p class="small">{ShellCommandMarkup.Inline(DescribeProgress(job))}</p>
                <details><summary>Cancel</summary><p>This deletes what has been downloaded so far.</p>
                {RenderButton("Cancel the download")}</details>
                """),
        };
        return Html.Of($"""
            <li class="job {job.State}" data-key="{job.Number} {job.Model}"><b><bdi>{job.Model}</bdi></b>
            {details}
            </li>
            """);
    }

    private static string DescribeProgress(JobInfo job)
    {
        var amount = job.BytesTotal == 0 ? ""
            : $"{ByteSize.Format(job.BytesDone)} of {ByteSize.Format(job.BytesTotal)}";
        if (job.Reason.Length > 0) return $"Waiting{(amount.Length > 0 ? $" at {amount}" : "")}: {job.Reason}";
        var left = CopyProgressFormatter.FormatTimeLeft(job);
        return $"{SentenceFormatter.Capitalise(job.Phase)}{(amount.Length > 0 ? $": {amount}" : "")}{left}";
    }
}
