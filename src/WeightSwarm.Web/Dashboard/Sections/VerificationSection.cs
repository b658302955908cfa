using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard.Sections;

/// <summary>Renders the results of local verification and of the last test restore.</summary>
internal static class VerificationSection
{
    public static Html Render(
        HealthReply models, StatusReply node, bool isTestRunning,
        DashboardActionControls controls, DateTimeOffset now) => Html.Card("checks", "Checks", "checks", $"""
        <dl>
        <div><dt>Files on your disk</dt><dd>{DescribeVerification(node, now)}</dd></div>
        <div><dt>Test restore</dt><dd>{(
            ShellCommandMarkup.Plain(DescribeTestRestore(models, isTestRunning, now)))}</dd></div>
        </dl>
        {(isTestRunning ? Html.None
            : controls.Button("try-restore", "Run a test restore", "weightswarm restore --drill"))}
        """);

    private static string DescribeVerification(StatusReply node, DateTimeOffset now)
    {
        var reads = node.Reads;
        var suspect = reads.Sum(read => read.SlicesDoubted);
        if (suspect > 0) return $"{Plural.Format(suspect, "part")} may be damaged; a check or repair is in progress.";
        if (node.Unusable is { Unavailable: > 0 }) return "The files on the missing disk cannot be checked.";
        if (reads.Count == 0) return "There is nothing to check.";
        var oldest = reads.Min(read => read.ReadMs);
        return oldest == 0 ? "Verification is in progress; some files have not been checked yet."
            : $"All verified; oldest check {DashboardTimeFormatter.FormatAge(oldest, now)}.";
    }

    private static string DescribeTestRestore(HealthReply models, bool isTestRunning, DateTimeOffset now)
    {
        if (isTestRunning) return "Running now.";
        var last = models.Models.Where(model => model.LastDrill is not null).MaxBy(model => model.LastDrill.AtMs);
        if (last is null)
            return "None yet. A test restore fetches a model from the network and verifies it, but keeps nothing.";
        var when = DashboardTimeFormatter.FormatAge(last.LastDrill.AtMs, now);
        var took = DurationFormatter.Format(TimeSpan.FromMilliseconds(Math.Max(1000, last.LastDrill.Milliseconds)));
        return last.LastDrill.Ok ? $"{last.Name} was restored successfully {when}, in {took}."
            : $"{last.Name} could not be restored {when}: {last.LastDrill.Outcome}.";
    }
}
