using WeightSwarm.Node.Import.Downloads;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Maps download jobs to control API replies.</summary>
internal static class JobReplies
{
    public static JobInfo Of(Job job)
    {
        var (stored, now) = (job.Stored, job.Progress.Now);
        var info = new JobInfo
        {
            Number = (uint)stored.Number,
            Model = stored.Model,
            Revision = stored.Revision,
            Hub = stored.Hub,
            Bytes = (ulong)stored.Bytes,
            StartedMs = (ulong)stored.StartedMs,
            EndedMs = (ulong)stored.EndedMs,
            Code = stored.Code,
            State = stored.Exit != 0 ? "failed" : job.IsOver ? "done" : now.Trouble.Length > 0 ? "waiting" : "running",
            Reason = job.IsOver ? stored.Problem : now.Trouble,
        };
        if (job.IsOver) return info;
        info.Phase = now.Phase;
        info.BytesDone = (ulong)Math.Max(0, now.Done);
        info.BytesTotal = (ulong)now.Total;
        return info;
    }
}
