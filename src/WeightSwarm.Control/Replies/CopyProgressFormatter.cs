using WeightSwarm.Core.Replication.Planning.Forecasts;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Replies;

/// <summary>Describes the progress of copies and downloads, for the CLI and the dashboard.</summary>
public static class CopyProgressFormatter
{
    /// <summary>Formats a copy as "35 GB of 701 GB, about 3 days left".</summary>
    public static string Format(NextCopyInfo copy, DateTimeOffset now) =>
        FormatAmount(copy) + FormatTimeLeft(copy.ExpectedMs, now) + FormatTarget(copy, now);

    /// <summary>Formats a copy as "35 GB of 701 GB".</summary>
    public static string FormatAmount(NextCopyInfo copy) =>
        $"{ByteSize.FormatCompact(copy.BytesDone)} of {ByteSize.FormatCompact(copy.Bytes)}";

    /// <summary>Formats a time of completion in Unix milliseconds as ", about 3 days left"; empty for 0.</summary>
    public static string FormatTimeLeft(ulong expectedMs, DateTimeOffset now) =>
        expectedMs == 0 ? "" : $", about {FormatUntil(expectedMs, now)} left";

    /// <summary>Formats the rest of a job's phase as " at 5 MB/s, about 3 days left"; empty if unknown.</summary>
    public static string FormatTimeLeft(JobInfo job) => EstimateMs(job) is not { } ms ? ""
        : $" at {ByteSize.FormatCompact(job.BytesPerSecond)}/s, about {DurationFormatter.FormatApproximate(ms)} left";

    /// <summary>Returns "; all copies in about 5 days" if that is known and later than the next copy.</summary>
    public static string FormatTarget(NextCopyInfo copy, DateTimeOffset now) =>
        copy.TargetMs <= copy.ExpectedMs ? "" : $"; all copies in about {FormatUntil(copy.TargetMs, now)}";

    internal static long? EstimateMs(JobInfo job) => job.BytesDone >= job.BytesTotal ? null
        : ProgressRate.EstimateMs((long)(job.BytesTotal - job.BytesDone), (long)job.BytesPerSecond);

    internal static NextCopyInfo Map(NextReplicaTimeEstimate copy, Instant now) => new()
    {
        Bytes = (ulong)copy.Bytes,
        BytesDone = (ulong)copy.BytesDone,
        BeginsMs = copy.StartsInMs > 0 ? (ulong)(now.UnixMs + copy.StartsInMs) : 0,
        ExpectedMs = (ulong)(now.UnixMs + copy.EndsInMs ?? 0),
        TargetMs = (ulong)(now.UnixMs + copy.TargetInMs ?? 0),
        WaitsFor = copy.WaitReason,
        Running = copy.IsRunning,
    };

    private static string FormatUntil(ulong unixMs, DateTimeOffset now) =>
        DurationFormatter.FormatApproximate((long)unixMs - now.ToUnixTimeMilliseconds());
}
