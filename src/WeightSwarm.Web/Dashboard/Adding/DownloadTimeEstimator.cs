using WeightSwarm.Control.Replies;
using WeightSwarm.V1;

namespace WeightSwarm.Web.Dashboard.Adding;

/// <summary>A job with its recent rate in bytes per second; 0 if that is not known yet or the job is stalled.</summary>
internal sealed record JobWithTransferRate(JobInfo Job, double Rate)
{
    /// <summary>Milliseconds until the job's current phase ends; null without a rate.</summary>
    public long? LeftMs => Rate < 1 || Job.BytesDone >= Job.BytesTotal ? null
        : (long)Math.Min((Job.BytesTotal - Job.BytesDone) / Rate * 1000, long.MaxValue / 2);
}

/// <summary>Measures the rates of jobs from their progress between page views. Thread-safe.</summary>
internal sealed class DownloadTimeEstimator(TimeProvider time)
{
    private static readonly TimeSpan _window = TimeSpan.FromSeconds(30), _resolution = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private Dictionary<(uint Number, ulong StartedMs, string Phase), List<(long At, ulong Bytes)>> _samples = [];

    /// <summary>Samples download progress and returns each job with its transfer rate. Omits preview jobs.</summary>
    public IReadOnlyList<JobWithTransferRate> Estimate(IEnumerable<JobInfo> jobs)
    {
        var timed = new List<JobWithTransferRate>();
        lock (_lock)
        {
            var earlier = _samples;
            _samples = [];
            foreach (var job in jobs.Where(job => !job.Preview))
            {
                var key = (job.Number, job.StartedMs, job.Phase);
                timed.Add(new JobWithTransferRate(job, job.GetState() != JobState.Running ? 0
                    : AddSample(_samples[key] = earlier.GetValueOrDefault(key) ?? [], job.BytesDone)));
            }
        }
        return timed;
    }

    private double AddSample(List<(long At, ulong Bytes)> samples, ulong bytes)
    {
        var now = time.GetTimestamp();
        // Progress goes back when a file has to be downloaded again.
        if (samples is [.., var last] && bytes < last.Bytes) samples.Clear();
        if (samples is [] || time.GetElapsedTime(samples[^1].At, now) >= _resolution) samples.Add((now, bytes));
        while (samples.Count > 2 && time.GetElapsedTime(samples[1].At, now) >= _window) samples.RemoveAt(0);
        var elapsed = time.GetElapsedTime(samples[0].At, now);
        return elapsed < _resolution ? 0 : (bytes - samples[0].Bytes) / elapsed.TotalSeconds;
    }
}
