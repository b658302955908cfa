using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Replies;

internal static class DownloadJobMapper
{
    public static JobInfo Map(DownloadJob job)
    {
        var stored = job.Stored;
        var (state, progress) = job.ReadState();
        var info = new JobInfo
        {
            Number = (uint)stored.Number,
            Model = stored.Model,
            Revision = stored.Revision,
            Hub = stored.Url,
            Bytes = (ulong)stored.Bytes,
            StartedMs = (ulong)stored.StartedMs,
            EndedMs = (ulong)stored.EndedMs,
            Code = stored.CodeName,
            Preview = job.IsPreview,
            State = state.ToName(),
            Reason = job.IsFinished ? stored.Problem : progress.WaitReason,
        };
        if (job.IsFinished) return info;
        info.Phase = progress.Phase.ToName();
        info.BytesDone = (ulong)Math.Max(0, progress.Done);
        info.BytesTotal = (ulong)progress.Total;
        info.BytesPerSecond = (ulong)job.Progress.BytesPerSecond;
        return info;
    }
}
