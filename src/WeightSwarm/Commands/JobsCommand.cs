using WeightSwarm.Cli.Output;
using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>jobs</c>: lists and cancels the daemon's downloads.</summary>
internal static class JobsCommand
{
    public static Command Create(CommandLine commandLine)
    {
        var job = Syntax.Argument("JOB", "Job number or model name");
        var cancel = new Command("cancel", "Cancel a job and delete its partial download") { job };
        commandLine.BindCall(
            cancel,
            (daemon, parsed) => daemon.Client.CancelJobAsync(
                new() { Job = parsed.GetRequiredValue(job) }, daemon.Unary()),
            WriteText);
        var command = new Command("jobs", "List copies in progress and the past week's downloads") { cancel };
        return commandLine.BindCall(command, (daemon, _) => daemon.Client.JobsAsync(new(), daemon.Unary()), WriteText);
    }

    private static void WriteText(TextOutput text, JobsReply reply)
    {
        var copies = reply.Copies.Count + reply.CopiesElsewhere.Count;
        if (reply.Jobs.Count > 0) WriteJobs(text, reply);
        else if (copies == 0) text.Line("No downloads in progress.");
        if (reply.Jobs.Count > 0 && copies > 0) text.Line();
        foreach (var copy in reply.Copies) text.Field("Copying", StatusSummaryPrinter.FormatFetch(copy, text.Clock));
        foreach (var copy in reply.CopiesElsewhere.Where(copy => copy.NextCopy is not null))
            text.Field("Copying", $"{ModelLabels.Format(copy.Name, copy.Selection)} to other nodes, "
                + CopyProgressFormatter.Format(copy.NextCopy, text.Clock.GetUtcNow()));
    }

    private static void WriteJobs(TextOutput text, JobsReply reply)
    {
        // Scripts read the state as the rest of the line, so piped output has no place for another column.
        string[] dates = text.IsTerminal ? ["STARTED", "?ENDED"] : [];
        var table = new Table([">JOB", "MODEL", "?REVISION", "?>SIZE", .. dates, "STATE"]);
        foreach (var job in reply.Jobs)
            table.Add([
                FormattableString.Invariant($"{job.Number}"), job.Model, DisplayFormatter.Abbreviate(job.Revision),
                ByteSize.FormatCompact(job.Bytes),
                .. dates.Zip([job.StartedMs, job.EndedMs], (_, ms) => FriendlyTime.FormatDate(ms, text.Clock)),
                FormatState(job)]);
        text.Table(table);
    }

    private static string FormatState(JobInfo job)
    {
        var share = job.BytesTotal == 0 ? ""
            : FormattableString.Invariant($", {100 * job.BytesDone / job.BytesTotal} %");
        return job.GetState() switch
        {
            JobState.Running => job.Phase + share + CopyProgressFormatter.FormatTimeLeft(job),
            JobState.Waiting => $"waits{share}: {job.Reason}",
            JobState.Failed => $"failed: {job.Reason}",
            JobState.Done when job.Reason.Length > 0 => $"{job.State}; {job.Reason}",
            _ => job.State,
        };
    }
}
