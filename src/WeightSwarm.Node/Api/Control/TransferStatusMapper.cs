using WeightSwarm.Node.Import.Downloads;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Reports current transfers: the traffic rates and every model being downloaded to this node.</summary>
internal sealed class TransferStatusMapper(
    ReplicaTable replica, DownloadJobManager jobs, TorrentEngineHost engine, TrafficMeter traffic,
    RelayStatistics relay, MonthlyTrafficCounter monthly, LiveSettings settings, Clock clock)
{
    // Below this rate, no completion time is estimated.
    private const long MinBytesPerSecond = 1000;

    public async Task AddToAsync(StatusReply reply, CancellationToken cancellation)
    {
        var (up, down, relayed) = await traffic.GetRatesAsync(cancellation);
        reply.Traffic = new TrafficInfo { Up = (ulong)up, Down = (ulong)down, Relay = MapRelay(relayed) };
        foreach (var model in replica.Models.Values.Where(model => !model.Fetching.IsEmpty))
            reply.Fetches.Add(await MapFetchAsync(model, cancellation));
        reply.Fetches.AddRange(jobs.List().Where(job => !job.IsFinished).Select(DownloadJobMapper.Map).Select(MapJob));
    }

    private RelayInfo MapRelay(long rate) => new()
    {
        Offered = relay.IsOffered,
        Circuits = (uint)relay.Circuits,
        Rate = (ulong)rate,
        RateLimit = (ulong)settings.Latest.Get<int>(SettingTable.RelayRate),
        MonthBytes = (ulong)monthly.GetUsage().RelayedBytes,
    };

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
