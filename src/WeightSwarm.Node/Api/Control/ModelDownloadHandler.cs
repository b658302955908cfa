using Grpc.Core;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Import.Downloads;
using WeightSwarm.Node.Networking.HuggingFace;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Handles <c>jobs</c>, and <c>add</c> for models downloaded from Hugging Face or a torrent.</summary>
internal sealed class ModelDownloadHandler(
    DownloadJobManager jobs, GitCommitCatalogueMatcher entries, GitCommitProofBackfiller proofs,
    SwarmHandle swarm, Clock clock)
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
        HubExclude = true,
        PrivateNetwork = swarm.Charter is { Policy.IsPrivate: true },
    };

    private async Task<PreviewInfo> PreviewAsync(HuggingFaceAddRequest hubRequest, CancellationToken cancellation)
    {
        var (plan, related) = await jobs.Lookups.PreviewAsync(hubRequest, cancellation);
        var info = AddModelPreviewMapper.Map(plan);
        info.Needed.AddRange(await swarm.QueryNetworkAsync(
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
        if (request.FromTorrent is null)
        {
            await AddFromHubAsync(request, responseStream, cancellation);
            return;
        }

        var torrent = ToTorrentRequest(request);
        var plan = await jobs.PlanAsync(torrent, cancellation);
        if (plan.Preserved is { } entry) await SendPreservedAsync(entry, request, [], responseStream, cancellation);
        else
            await FollowAsync(
                await jobs.StartAsync(plan, torrent, cancellation), request, [], responseStream, cancellation);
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
            await SendPreservedAsync(plan.Known!, request, notes, responseStream, cancellation);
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
        var added = await AddModelReplyMapper.MapAsync(swarm, outcome, jobs.Fetching, clock.Now, cancellation);
        added.Notes.AddRange(
            job.IsTokenRejected ? notes.Union([HuggingFaceErrors.FormatRejectedTokenNote(job.Stored.Hub)]) : notes);
        // An earlier command may have started the job with a different number of copies.
        if (job.Stored.Copies != request.Copies)
            added.Notes.AddRange(
                await swarm.QueryNetworkAsync(core => GetCopiesNotes(core, request, outcome.Entry), cancellation));
        await responseStream.WriteAsync(new AddEvent { Result = added }, cancellation);
    }

    public JobsReply List() => new() { Jobs = { jobs.List().Select(DownloadJobMapper.Map) } };

    public async Task<JobsReply> CancelAsync(CancelJobRequest request)
    {
        await jobs.CancelAsync(request.Job);
        return List();
    }

    private static IReadOnlyList<string> GetCopiesNotes(SwarmCore core, AddRequest request, CatalogueEntry entry) =>
        IgnoredOptionMessages.Format(entry, core.Charter?.Policy.Copies ?? 0, (int)request.Copies, origin: "");

    /// <summary>Sends the result for a model that needs no download, because the network has it.</summary>
    private async Task SendPreservedAsync(
        CatalogueEntry entry, AddRequest request, IEnumerable<string> notes,
        IServerStreamWriter<AddEvent> responseStream, CancellationToken cancellation)
    {
        var related = entry.WeightMetadata?.Related;
        var result = await swarm.QueryNetworkAsync(core =>
        {
            var isHeld = core.Held.GetValueOrDefault(entry.ModelId)?.Count == entry.Slices;
            return new AddResult
            {
                Model = ModelReplyMapper.Map(core, entry),
                Existing = true,
                Preserved = true,
                Held = isHeld,
                Holders = (uint)(ModelSourceFinder.GetCompleteHolders(core.Snapshot, entry.ModelId)
                    .Count + (isHeld ? 1 : 0)),
                Facts = ModelMetadataReplyMapper.Map(entry, []),
                Notes = { notes, GetCopiesNotes(core, request, entry) },
                Needed = { new ModelDependencyMapper(core, jobs.Fetching, clock.Now, related).Map(related) },
            };
        }, cancellation);
        await responseStream.WriteAsync(new AddEvent { Result = result }, cancellation);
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
            Exclude = request.Exclude,
            Proxy = source.Proxy is { } proxy
                ? new ProxyEnvironmentVariables(proxy.Https, proxy.Http, proxy.NoProxy)
                : ProxyEnvironmentVariables.None,
        };
    }
}
