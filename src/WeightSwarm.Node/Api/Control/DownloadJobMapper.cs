using WeightSwarm.Node.Import.Downloads;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

internal static class DownloadJobMapper
{
    public static JobInfo Map(DownloadJob job)
    {
        var (stored, progress) = (job.Stored, job.Progress.Current);
        var info = new JobInfo
        {
            Number = (uint)stored.Number,
            Model = stored.Model,
            Revision = stored.Revision,
            Hub = stored.Source,
            Bytes = (ulong)stored.Bytes,
            StartedMs = (ulong)stored.StartedMs,
            EndedMs = (ulong)stored.EndedMs,
            Code = stored.Code,
            Preview = job.IsPreview,
            State = stored.Exit != 0 ? "failed" : job.IsFinished ? "done" : progress.WaitReason.Length > 0
                ? "waiting" : "running",
            Reason = job.IsFinished ? stored.Problem : progress.WaitReason,
        };
        if (job.IsFinished) return info;
        info.Phase = progress.Phase;
        info.BytesDone = (ulong)Math.Max(0, progress.Done);
        info.BytesTotal = (ulong)progress.Total;
        return info;
    }
}
