using WeightSwarm.Cli.Output;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>jobs</c>: lists and cancels the daemon's downloads.</summary>
internal static class JobsCommand
{
    public static Command Create(CommandLine commandLine)
    {
        var job = new Argument<string>("JOB") { Description = "Job number or model name" };
        var cancel = new Command("cancel", "Cancel a job and delete its partial download") { job };
        commandLine.Bind(cancel, parsed => parsed.GetRequiredValue(job), CancelAsync);
        var command = new Command("jobs", "List current downloads and those of the past week") { cancel };
        return commandLine.Bind(command, ListAsync);
    }

    private static async Task<ExitCode> ListAsync(CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        return Print(session, await daemon.Client.JobsAsync(new JobsRequest(), daemon.Unary()));
    }

    private static async Task<ExitCode> CancelAsync(string job, CliSession session)
    {
        using var daemon = await session.ConnectAsync();
        return Print(session, await daemon.Client.CancelJobAsync(
            new CancelJobRequest { Job = job }, daemon.Unary()));
    }

    private static ExitCode Print(CliSession session, JobsReply reply)
    {
        session.Print("jobs", json => json.WriteObjects("jobs", reply.Jobs, Write), text => WriteText(text, reply));
        return ExitCode.Ok;
    }

    private static void Write(Utf8JsonWriter json, JobInfo job)
    {
        json.WriteNumber("number", job.Number);
        json.WriteString("model", job.Model);
        json.WriteString("revision", job.Revision);
        json.WriteString("hub", job.Hub);
        json.WriteString("state", job.State);
        json.WriteOptional("phase", job.Phase);
        json.WriteOptional("reason", job.Reason);
        json.WriteOptional("code", job.Code);
        json.WriteNumber("bytes", job.Bytes);
        json.WriteNumber("phase_bytes_done", job.BytesDone);
        json.WriteNumber("phase_bytes", job.BytesTotal);
        json.WriteTime("started_at", job.StartedMs);
        json.WriteTime("ended_at", job.EndedMs);
    }

    private static void WriteText(TextOutput text, JobsReply reply)
    {
        if (reply.Jobs.Count == 0)
        {
            text.Line("No downloads in progress.");
            return;
        }
        var table = new Table(">JOB", "MODEL", "?REVISION", "?>SIZE", "STATE");
        foreach (var job in reply.Jobs)
            table.Add(
                FormattableString.Invariant($"{job.Number}"), job.Model, DisplayFormatter.Abbreviate(job.Revision),
                ByteSize.FormatCompact(job.Bytes), FormatState(job));
        text.Table(table);
    }

    private static string FormatState(JobInfo job)
    {
        var share = job.BytesTotal == 0 ? ""
            : FormattableString.Invariant($", {100 * job.BytesDone / job.BytesTotal} %");
        return job.State switch
        {
            "running" => job.Phase + share,
            "waiting" => $"waits{share}: {job.Reason}",
            "failed" => $"failed: {job.Reason}",
            _ => job.State,
        };
    }
}
