using WeightSwarm.Import.Downloads;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Replies;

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
            Code = stored.CodeName,
            Preview = job.IsPreview,
            State = GetState(job, progress).ToName(),
            Reason = job.IsFinished ? stored.Problem : progress.WaitReason,
        };
        if (job.IsFinished) return info;
        info.Phase = progress.Phase.ToName();
        info.BytesDone = (ulong)Math.Max(0, progress.Done);
        info.BytesTotal = (ulong)progress.Total;
        info.BytesPerSecond = (ulong)job.Progress.BytesPerSecond;
        return info;
    }

    private static JobState GetState(DownloadJob job, DownloadProgressSnapshot progress)
    {
        if (job.Stored.Exit != 0) return JobState.Failed;
        if (job.IsFinished) return JobState.Done;
        return progress.WaitReason.Length > 0 ? JobState.Waiting : JobState.Running;
    }
}
