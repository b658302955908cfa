using Grpc.Core;
using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Import.Downloads;
using WeightSwarm.Node.Import.Follow;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Handles <c>jobs</c>, and <c>add</c> for models downloaded from Hugging Face or a torrent.</summary>
internal sealed class ModelDownloadHandler(
    DownloadJobManager jobs, HuggingFaceAdder huggingFace, TorrentAddPlanner torrents, AddReplyWriter replies,
    FollowSiteReader sites, TransferStatusMapper transfers) : IControlHandler
{
    public IEnumerable<Rpc> Rpcs => [new("Jobs", ListAsync), new("CancelJob", CancelAsync)];

    public async Task<PreviewReply> PreviewAsync(AddRequest request, CancellationToken cancellation)
    {
        var reply = await replies.MapAsync([await PlanAsync()], cancellation);
        reply.HubExclude = true;
        return reply;

        async Task<(PreviewInfo, RelatedModels?)> PlanAsync()
        {
            if (request.FromTorrent is not null)
                return (AddModelPreviewMapper.Map(await PlanTorrentAsync(request, cancellation)), null);
            var (plan, related) = await huggingFace.PreviewAsync(ToHubRequest(request), cancellation);
            return (AddModelPreviewMapper.Map(plan), related);
        }
    }

    /// <summary>
    /// Downloads a model from Hugging Face or a torrent, and returns once it is added. Cancelling the call does not
    /// stop the download job.
    /// </summary>
    public async Task AddAsync(AddRequest request, IServerStreamWriter<AddEvent> client, CancellationToken cancellation)
    {
        var options = ToOptions(request);
        AddResult result;
        if (request.FromTorrent is null)
        {
            var (plan, job) = await huggingFace.AddAsync(
                ToHubRequest(request), running => replies.WatchAsync(running, client, cancellation), cancellation);
            result = await replies.MapDownloadAsync(job, plan.Known, options, plan.Notes, cancellation);
        }
        else
        {
            var plan = await PlanTorrentAsync(request, cancellation);
            var job = plan.Preserved is null
                ? await jobs.StartAsync(plan.ToDownload(options), lookup: null, cancellation) : null;
            if (job is not null) await replies.WatchAsync(job, client, cancellation);
            result = await replies.MapDownloadAsync(job, plan.Preserved, options, [], cancellation);
        }
        await client.WriteAsync(new AddEvent { Result = result }, cancellation);
    }

    /// <summary>Lists the jobs and the copies in progress.</summary>
    public Task<JobsReply> ListAsync(CancellationToken cancellation) => transfers.ListAsync(cancellation);

    public JobsReply List() => new() { Jobs = { jobs.List().Select(DownloadJobMapper.Map) } };

    public async Task<JobsReply> CancelAsync(CancelJobRequest request)
    {
        await jobs.CancelAsync(request.Job);
        return await ListAsync(CancellationToken.None);
    }

    public static AddOptions ToOptions(AddRequest request) => new()
    {
        Name = request.Name,
        Licence = request.Licence,
        Revision = request.Revision,
        Copies = (int)request.Copies,
        Force = request.Force,
        Exclude = request.Exclude,
    };

    private async Task<TorrentAddPlan> PlanTorrentAsync(AddRequest request, CancellationToken cancellation)
    {
        var torrent = new TorrentAddRequest(
            request.FromTorrent.Magnet, request.FromTorrent.Metainfo.ToByteArray(), ToOptions(request));
        return await torrents.PlanRepairAsync(torrent, sites.FindAsync, cancellation)
            ?? await torrents.PlanAsync(torrent, cancellation);
    }

    public static HuggingFaceAddRequest ToHubRequest(AddRequest request)
    {
        var source = request.FromHub;
        // A clone URL may contain a token. It is never used, and must not reach a stored job.
        return new HuggingFaceAddRequest(UrlPasswordRedactor.Mask(source.Model), ToOptions(request))
        {
            Hub = source.Hub,
            Endpoint = source.Endpoint,
            Files = source.Files,
            Token = source.Token,
            Proxy = source.Proxy is { } proxy
                ? new ProxyEnvironmentVariables(proxy.Https, proxy.Http, proxy.NoProxy)
                : ProxyEnvironmentVariables.None,
        };
    }
}
