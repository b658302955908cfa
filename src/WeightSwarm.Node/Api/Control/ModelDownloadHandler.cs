using Grpc.Core;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Import.Downloads;
using WeightSwarm.Node.Networking.HuggingFace;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;
using Entry = WeightSwarm.Core.Content.Models.Entry;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Handles <c>jobs</c>, and <c>add</c> for models downloaded from Hugging Face or a torrent.</summary>
internal sealed class ModelDownloadHandler(
    DownloadJobManager jobs, GitCommitCatalogueMatcher entries, GitCommitProofBackfiller proofs,
    SwarmCoreWorkQueue inbox, Clock clock)
{
    private static readonly TimeSpan _pollInterval = TimeSpan.FromMilliseconds(200);

    public async Task<PreviewReply> PreviewAsync(AddRequest request, CancellationToken cancellation) => new()
    {
        Models =
        {
            request.FromTorrent is null
                ? await PreviewAsync(ToHubRequest(request), cancellation)
                : AddModelPreviewMapper.Map(await jobs.PlanAsync(ToTorrentRequest(request), cancellation)),
        },
        PrivateNetwork = await inbox.GetCharterAsync(cancellation) is { Policy.IsPrivate: true },
    };

    private async Task<PreviewInfo> PreviewAsync(HuggingFaceAddRequest hubRequest, CancellationToken cancellation)
    {
        var (plan, related) = await jobs.Lookups.PreviewAsync(hubRequest, cancellation);
        var info = AddModelPreviewMapper.Map(plan);
        info.Needed.AddRange(await inbox.QueryNetworkAsync(
            core => new ModelDependencyMapper(core, jobs.Fetching, clock.Now, related).Map(related).ToList(),
            cancellation));
        return info;
    }

    /// <summary>
    /// Downloads a model from Hugging Face or a torrent, and returns once it is added. Cancelling the call does not
    /// stop the download job.
    /// </summary>
    public async Task AddAsync(
        AddRequest request, IServerStreamWriter<AddEvent> responseStream, CancellationToken cancellation)
    {
        if (request.FromTorrent is not null)
        {
            var torrent = ToTorrentRequest(request);
            var found = await jobs.PlanAsync(torrent, cancellation);
            if (found.Preserved is { } earlier)
            {
                var held = await inbox.QueryNetworkAsync(
                    core => BuildPreservedResult(core, request, earlier, []), cancellation);
                await responseStream.WriteAsync(new AddEvent { Result = held }, cancellation);
                return;
            }
            await FollowAsync(
                await jobs.StartAsync(found, torrent, cancellation), request, [], responseStream, cancellation);
            return;
        }
        await AddFromHubAsync(request, responseStream, cancellation);
    }

    private async Task AddFromHubAsync(
        AddRequest request, IServerStreamWriter<AddEvent> responseStream, CancellationToken cancellation)
    {
        var found = await jobs.Lookups.AddAsync(
            ToHubRequest(request), lookup => WatchAsync(lookup, responseStream, cancellation), cancellation);
        var plan = found.Plan;
        if (found.Download is not { } job)
        {
            var proof = await proofs.AddAsync(plan, found.Access, cancellation);
            IEnumerable<string> notes = proof.Length > 0 ? [.. plan.Notes, proof] : plan.Notes;
            var result = await inbox.QueryNetworkAsync(
                core => BuildPreservedResult(core, request, plan.Known!, notes), cancellation);
            await responseStream.WriteAsync(new AddEvent { Result = result }, cancellation);
            return;
        }
        await FollowAsync(job, request, plan.Notes, responseStream, cancellation);
        // The job may have been started by another command, under another branch or tag.
        await entries.RecordAliasesAsync(plan, cancellation, job.Added?.Entry);
    }

    /// <summary>Sends a job's progress until it ends.</summary>
    private async Task WatchAsync(
        DownloadJob job, IServerStreamWriter<AddEvent> responseStream, CancellationToken cancellation)
    {
        await responseStream.WriteAsync(new AddEvent { Job = DownloadJobMapper.Map(job) }, cancellation);
        while (!job.Done.IsCompleted)
        {
            await Task.WhenAny(job.Done, Task.Delay(_pollInterval, clock.Time, cancellation));
            cancellation.ThrowIfCancellationRequested();
            await responseStream.WriteAsync(new AddEvent { Job = DownloadJobMapper.Map(job) }, cancellation);
        }
    }

    private async Task FollowAsync(
        DownloadJob job, AddRequest request, IEnumerable<string> notes, IServerStreamWriter<AddEvent> responseStream,
        CancellationToken cancellation)
    {
        await WatchAsync(job, responseStream, cancellation);
        await job.Done;
        var outcome = job.Added!;
        var added = await AddModelReplyMapper.MapAsync(inbox, outcome, jobs.Fetching, clock.Now, cancellation);
        added.Notes.AddRange(
            job.IsTokenRejected ? notes.Union([HuggingFaceErrors.FormatRejectedTokenNote(job.Stored.Hub)]) : notes);
        // An earlier command may have started the job with a different number of copies.
        if (job.Stored.Copies != request.Copies)
            added.Notes.AddRange(
                await inbox.QueryNetworkAsync(core => GetCopiesNotes(core, request, outcome.Entry), cancellation));
        await responseStream.WriteAsync(new AddEvent { Result = added }, cancellation);
    }

    public Task<JobsReply> ListAsync()
    {
        var reply = new JobsReply();
        reply.Jobs.AddRange(jobs.List().Select(DownloadJobMapper.Map));
        return Task.FromResult(reply);
    }

    public async Task<JobsReply> CancelAsync(CancelJobRequest request)
    {
        await jobs.CancelAsync(request.Job);
        return await ListAsync();
    }

    private static IReadOnlyList<string> GetCopiesNotes(SwarmCore core, AddRequest request, Entry entry) =>
        IgnoredOptionNotes.Format(entry, core.Charter?.Policy.Copies ?? 0, (int)request.Copies, origin: "");

    private AddResult BuildPreservedResult(SwarmCore core, AddRequest request, Entry entry, IEnumerable<string> notes)
    {
        var isHeld = core.Held.GetValueOrDefault(entry.ModelId)?.Count == entry.Slices;
        var result = new AddResult
        {
            Model = ModelReplyMapper.Map(core, entry),
            Existing = true,
            Preserved = true,
            Held = isHeld,
            Holders = (uint)(ModelSourceFinder.GetCompleteHolders(core, entry.ModelId).Count + (isHeld ? 1 : 0)),
            Facts = ModelMetadataReplyMapper.Map(entry, []),
        };
        result.Notes.AddRange([.. notes, .. GetCopiesNotes(core, request, entry)]);
        var related = entry.WeightMetadata?.Related;
        result.Needed.AddRange(new ModelDependencyMapper(core, jobs.Fetching, clock.Now, related).Map(related));
        return result;
    }

    private static TorrentAddRequest ToTorrentRequest(AddRequest request) => new(
        request.Name, request.Licence, request.Revision, (int)request.Copies, request.Force,
        request.FromTorrent.Magnet, request.FromTorrent.Metainfo.ToByteArray());

    private static HuggingFaceAddRequest ToHubRequest(AddRequest request)
    {
        var source = request.FromHub;
        // A clone URL may contain a token. It is never used, and must not reach a stored job.
        return new HuggingFaceAddRequest(
            UrlPasswordRedactor.Mask(source.Model), request.Revision, source.Hub, source.Endpoint, source.Files,
            request.Licence, (int)request.Copies, request.Force, source.Token)
        {
            Proxy = source.Proxy is { } proxy
                ? new ProxyEnvironmentVariables(proxy.Https, proxy.Http, proxy.NoProxy)
                : ProxyEnvironmentVariables.None,
        };
    }
}
