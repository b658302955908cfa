using WeightSwarm.Node.Import.Downloads;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Reports every model that is being downloaded to this node.</summary>
internal sealed class TransferStatusMapper(
    ReplicaTable table, DownloadJobManager jobs, TorrentEngineHost engine, Clock clock) : IStatusSource
{
    // Below this rate, no completion time is estimated.
    private const long MinBytesPerSecond = 1000;

    public async Task AddStatusAsync(StatusReply reply, CancellationToken cancellation)
    {
        foreach (var model in table.Models.Values.Where(model => !model.Fetching.IsEmpty))
            reply.Fetches.Add(await MapFetchAsync(model, cancellation));
        reply.Fetches.AddRange(jobs.List().Where(job => !job.IsFinished).Select(DownloadJobMapper.Map).Select(MapJob));
    }

    private async Task<FetchInfo> MapFetchAsync(LocalReplica model, CancellationToken cancellation)
    {
        var slices = model.Fetching.Slices.ToList();
        var bytes = slices.Sum(model.Entry.GetSliceBytes);
        var done = slices.Sum(slice => model.Entry.GetSliceBytes(slice) * model.Pieces.GetPercent(slice) / 100);
        var status = model.Key.Length == 0 ? null : await engine.Engine.GetStatusAsync(model.Key, cancellation);
        var rate = status?.DownloadBytesPerSecond ?? 0;
        return new FetchInfo
        {
            Name = model.Entry.Model,
            Revision = model.Entry.Revision,
            Bytes = (ulong)bytes,
            BytesDone = (ulong)done,
            ExpectedMs = rate < MinBytesPerSecond ? 0
                : (ulong)(clock.Now.UnixMs + 1000 * (bytes - done) / rate),
        };
    }

    private static FetchInfo MapJob(JobInfo job) => new()
    {
        Name = job.Model,
        Revision = job.Revision,
        Bytes = job.BytesTotal,
        BytesDone = job.BytesDone,
        WaitsFor = job.Reason,
    };
}
