using WeightSwarm.Control.Replies;
using WeightSwarm.Control.Server;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Downloads;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Networking.Tunnels;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Traffic;

/// <summary>Handles <c>jobs</c>, and reports every model that is being downloaded to this node.</summary>
public sealed class JobsHandler(
    IReadOnlyReplicaTable table, DownloadJobManager jobs, TorrentEngineHost engine, TunnelDialer tunnels,
    TransferLimitExplainer limits, Clock clock) : IControlHandler, IStatusSource
{
    // Below this rate, no completion time is estimated.
    private const long MinBytesPerSecond = 1000;

    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs => [new("Jobs", ListAsync), new("CancelJob", CancelAsync)];

    /// <inheritdoc/>
    public async Task AddStatusAsync(StatusReply reply, CancellationToken cancellation)
    {
        var current = await ListAsync(cancellation);
        reply.Fetches.AddRange(current.Copies);
        reply.Fetches.AddRange(
            current.Jobs.Where(job => job.GetState() is JobState.Running or JobState.Waiting).Select(MapJob));
        // The pause and the rates come from sources that are registered earlier.
        if (reply.Paused.Count == 0) limits.Explain(reply.Traffic, reply.Fetches.Any(fetch => fetch.Path.Length > 0));
    }

    internal async Task<JobsReply> ListAsync(CancellationToken cancellation)
    {
        var reply = List();
        foreach (var model in table.All.Where(model => !model.Fetching.IsEmpty))
            reply.Copies.Add(await MapFetchAsync(model, cancellation));
        return reply;
    }

    /// <summary>Lists the download jobs without the copies in progress.</summary>
    public JobsReply List() => new() { Jobs = { jobs.List().Select(DownloadJobMapper.Map) } };

    /// <summary>Cancels a job and deletes its download, or forgets a finished one.</summary>
    public async Task<JobsReply> CancelAsync(CancelJobRequest request)
    {
        await jobs.CancelAsync(request.Job);
        return await ListAsync(CancellationToken.None);
    }

    private async Task<FetchInfo> MapFetchAsync(IReadOnlyReplica model, CancellationToken cancellation)
    {
        var slices = model.Fetching.Slices.ToList();
        var bytes = slices.Sum(model.Entry.GetSliceBytes);
        var done = slices.Sum(slice => model.Entry.GetSliceBytes(slice) * model.GetPercent(slice) / 100);
        var status = model.Key.Length == 0 ? null : await engine.Engine.GetStatusAsync(model.Key, cancellation);
        var rate = status?.DownloadBytesPerSecond ?? 0;
        return new FetchInfo
        {
            Name = model.Entry.Model,
            Revision = model.Entry.Revision,
            Bytes = (ulong)bytes,
            BytesDone = (ulong)done,
            Path = DescribePath(model, status?.Peers ?? 0),
            ExpectedMs = rate < MinBytesPerSecond ? 0
                : (ulong)(clock.Now.UnixMs + 1000 * (bytes - done) / rate),
        };
    }

    private string DescribePath(IReadOnlyReplica model, int connections)
    {
        if (model.Folders.FirstOrDefault(folder => folder.Disk.IsHung) is { } hung)
            return $"the disk of {hung.Disk} is not responding";
        if (model.Stopped) return "stopped by a disk error";
        if (connections == 0) return "no source is connected";
        var relays = tunnels.DescribeRelays(model.Entry.ModelId);
        return Plural.Format(connections, "connection")
            + (relays.Length > 0 ? $", using the relay {relays}" : ", no relay")
            + (model.UsesOrigin ? $", asking the origin {GetHost(model.Entry.Origin)}" : "");
    }

    private static string GetHost(string url) =>
        Uri.TryCreate(url, UriKind.Absolute, out var uri) && uri.Host.Length > 0 ? uri.Host : "BitTorrent peers";

    private static FetchInfo MapJob(JobInfo job) => new()
    {
        Name = job.Model,
        Revision = job.Revision,
        Bytes = job.BytesTotal,
        BytesDone = job.BytesDone,
        WaitsFor = job.Reason,
        Path = job.GetState() == JobState.Running && job.GetPhase() == AddPhase.Downloading
            ? $"from {GetHost(job.Hub)}" : "",
    };
}
