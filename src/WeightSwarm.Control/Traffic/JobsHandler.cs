using WeightSwarm.Control.Replies;
using WeightSwarm.Control.Server;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Forecasts;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Downloads;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Networking.Tunnels;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Traffic;

/// <summary>Handles <c>jobs</c>, and reports every model that is being copied to or from this node.</summary>
public sealed class JobsHandler(
    IReadOnlyReplicaTable table, DownloadJobManager jobs, TorrentEngineHost engine, TunnelDialer tunnels,
    TransferLimitExplainer limits, SwarmHandle swarm, Clock clock) : IControlHandler, IStatusSource
{
    // Below this rate, no completion time is estimated.
    private const long MinBytesPerSecond = 1000;

    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs => [new("Jobs", ListAsync), new("CancelJob", CancelAsync)];

    /// <inheritdoc/>
    public async Task AddStatusAsync(StatusReply reply, CancellationToken cancellation)
    {
        reply.Fetches.AddRange(await ListCopiesAsync(cancellation));
        reply.Fetches.AddRange(
            List().Jobs.Where(job => job.GetState() is JobState.Running or JobState.Waiting).Select(MapJob));
        // The pause and the rates come from sources that are registered earlier.
        if (reply.Paused.Count == 0) limits.Explain(reply.Traffic, reply.Fetches.Any(fetch => fetch.Path.Length > 0));
    }

    internal async Task<JobsReply> ListAsync(CancellationToken cancellation)
    {
        var reply = await ListJobsAsync(cancellation);
        reply.Copies.AddRange(await ListCopiesAsync(cancellation));
        reply.CopiesElsewhere.AddRange(ListCopiesElsewhere(await swarm.GetSnapshotAsync(cancellation)));
        return reply;
    }

    /// <summary>Lists the download jobs without the copies in progress.</summary>
    public JobsReply List() => new() { Jobs = { jobs.List().Select(DownloadJobMapper.Map) } };

    /// <summary>Like <see cref="List"/>, and says how much has arrived of the models that jobs have added.</summary>
    public async Task<JobsReply> ListJobsAsync(CancellationToken cancellation)
    {
        var reply = List();
        foreach (var model in (await swarm.GetViewAsync(cancellation))?.Models ?? [])
        {
            if (ModelReplyMapper.MapArrival(model) is not { } arrival) continue;
            foreach (var job in reply.Jobs.Where(job => job.GetState() == JobState.Done
                && job.Model == model.Entry.Model && job.Revision == model.Entry.Revision))
                job.Reason = $"arriving: {ModelStatusText.DescribeArrived(arrival)}";
        }
        return reply;
    }

    /// <summary>Cancels a job and deletes its download, or forgets a finished one.</summary>
    public async Task<JobsReply> CancelAsync(CancelJobRequest request)
    {
        await jobs.CancelAsync(request.Job);
        return await ListAsync(CancellationToken.None);
    }

    private async Task<List<FetchInfo>> ListCopiesAsync(CancellationToken cancellation)
    {
        var models = table.All.Where(model => !model.Fetching.IsEmpty).ToList();
        if (models.Count == 0) return [];
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        var counter = snapshot?.View is { } view ? new SliceReplicaCounter(view, clock.Now) : null;
        List<FetchInfo> copies = [];
        foreach (var model in models)
        {
            var isPinned = snapshot?.Pinned.Contains(model.Entry.ModelId) ?? false;
            var progress = CopyProgress.Measure(model.Entry, slice => GetPercent(model, slice), isPinned, counter);
            var fetch = await MapFetchAsync(model, progress, cancellation);
            fetch.Selection = snapshot?.View?.Labels.GetSelection(model.Entry) ?? "";
            copies.Add(fetch);
        }
        return copies;
    }

    private IEnumerable<CopyElsewhere> ListCopiesElsewhere(SwarmSnapshot? snapshot)
    {
        if (snapshot?.GetReachability(clock.Now) is not { View: var view, Now: var now }) yield break;
        var next = new NextReplicaTimeEstimator(view, now);
        foreach (var model in view.Models.Where(model => model.Claims.Any(claim => claim.Node != view.Self)))
            if (model.Holders.Any(holder => holder.Node == view.Self)
                && !snapshot.Fetching.ContainsKey(model.Entry.ModelId)
                && next.Estimate(model) is { IsRunning: true } copy)
                yield return new CopyElsewhere
                {
                    Name = model.Entry.Model,
                    Revision = model.Entry.Revision,
                    Selection = view.Labels.GetSelection(model.Entry),
                    NextCopy = CopyProgressFormatter.Map(copy, now),
                };
    }

    private static int? GetPercent(IReadOnlyReplica model, int slice) => model[slice] switch
    {
        SliceState.Held or SliceState.Flushing => 100,
        SliceState.Scanning or SliceState.Fetching => model.GetPercent(slice),
        _ => null,
    };

    private async Task<FetchInfo> MapFetchAsync(
        IReadOnlyReplica model, CopyProgress progress, CancellationToken cancellation)
    {
        var status = model.Key.Length == 0 ? null : await engine.Engine.GetStatusAsync(model.Key, cancellation);
        // The average is steadier and agrees with `health`, but is missing at first and outlasts a stall.
        var rate = status?.DownloadBytesPerSecond ?? 0;
        if (rate < MinBytesPerSecond) rate = 0;
        else if (progress.BytesPerSecond > 0) rate = progress.BytesPerSecond;
        var share = progress.BytesDone + progress.BytesLeft;
        return new FetchInfo
        {
            Name = model.Entry.Model,
            Revision = model.Entry.Revision,
            Bytes = (ulong)model.Entry.Bytes,
            BytesDone = (ulong)progress.BytesDone,
            Path = DescribePath(model, status?.Peers ?? 0)
                + (share < model.Entry.Bytes ? $"; this node takes about {ByteSize.FormatCompact(share)} of it" : ""),
            ExpectedMs = (ulong)(clock.Now.UnixMs + ProgressRate.EstimateMs(progress.BytesLeft, rate) ?? 0),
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

    private FetchInfo MapJob(JobInfo job) => new()
    {
        Name = job.Model,
        Revision = job.Revision,
        Bytes = job.BytesTotal,
        BytesDone = job.BytesDone,
        ExpectedMs = (ulong)(clock.Now.UnixMs + CopyProgressFormatter.EstimateMs(job) ?? 0),
        WaitsFor = job.Reason,
        Path = job.GetState() == JobState.Running && job.GetPhase() == AddPhase.Downloading
            ? $"from {GetHost(job.Hub)}" : "",
    };
}
