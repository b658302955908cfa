using Grpc.Core;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Import.Downloads;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;
using Entry = WeightSwarm.Core.Content.Models.Entry;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Handles <c>add</c> from a hub or a torrent, and <c>jobs</c>.</summary>
internal sealed class HubVerbs(
    HubJobs jobs, CommitEntries entries, LateProof proofs, LocalWebPort web, SwarmInbox inbox, Clock clock)
{
    private static readonly TimeSpan _lookAgain = TimeSpan.FromMilliseconds(200);

    public async Task<PreviewReply> PreviewAsync(AddRequest request, CancellationToken cancellation) => new()
    {
        Models =
        {
            request.FromTorrent is null
                ? await PreviewAsync(OrderOf(request), cancellation)
                : PreviewReplies.Of(await jobs.LookAsync(TorrentOf(request), cancellation)),
        },
        PrivateNetwork = await inbox.AskAsync(core => core?.Charter?.Policy.IsPrivate == true, cancellation),
    };

    private async Task<PreviewInfo> PreviewAsync(HubOrder order, CancellationToken cancellation)
    {
        var plan = await jobs.LookAsync(order, web.Number, cancellation);
        var related = await jobs.RelatedAsync(plan, order.Token, cancellation);
        var info = PreviewReplies.Of(plan);
        info.Needed.AddRange(await inbox.AskNetworkAsync(
            core => new NeededReplies(core, jobs.Fetching, clock.Now, related).Of(related).ToList(), cancellation));
        return info;
    }

    /// <summary>Returns once the model is added. Cancelling the call does not stop the job.</summary>
    public async Task AddAsync(
        AddRequest request, IServerStreamWriter<AddEvent> responseStream, CancellationToken cancellation)
    {
        if (request.FromTorrent is not null)
        {
            var torrent = TorrentOf(request);
            var found = await jobs.LookAsync(torrent, cancellation);
            if (found.Preserved is { } earlier)
            {
                var held = await inbox.AskNetworkAsync(core => Preserved(core, request, earlier, []), cancellation);
                await responseStream.WriteAsync(new AddEvent { Result = held }, cancellation);
                return;
            }
            await FollowAsync(
                await jobs.StartAsync(found, torrent, cancellation), request, [], responseStream, cancellation);
            return;
        }
        var order = OrderOf(request);
        var plan = await entries.RecordAsync(await jobs.LookAsync(order, web.Number, cancellation), cancellation);
        if (plan is { IsPreserved: true, Known: { } known })
        {
            var proof = await proofs.AddAsync(plan, plan.Asked.Guard(order.Token), cancellation);
            IEnumerable<string> notes = proof.Length > 0 ? [.. plan.Notes, proof] : plan.Notes;
            var result = await inbox.AskNetworkAsync(core => Preserved(core, request, known, notes), cancellation);
            await responseStream.WriteAsync(new AddEvent { Result = result }, cancellation);
            return;
        }
        await FollowAsync(
            await jobs.StartAsync(plan, order, cancellation), request, plan.Notes, responseStream, cancellation);
    }

    private async Task FollowAsync(
        Job job, AddRequest request, IEnumerable<string> notes, IServerStreamWriter<AddEvent> responseStream,
        CancellationToken cancellation)
    {
        await responseStream.WriteAsync(new AddEvent { Job = JobReplies.Of(job) }, cancellation);
        while (!job.Done.IsCompleted)
        {
            await Task.WhenAny(job.Done, Task.Delay(_lookAgain, clock.Time, cancellation));
            cancellation.ThrowIfCancellationRequested();
            await responseStream.WriteAsync(new AddEvent { Job = JobReplies.Of(job) }, cancellation);
        }
        var outcome = await job.Done;
        var added = await inbox.AskNetworkAsync(
            core => AddReplies.Of(core, outcome, jobs.Fetching, clock.Now), cancellation);
        added.Notes.AddRange(notes);
        // An earlier command may have started the job with a different number of copies.
        if (job.Stored.Copies != request.Copies)
            added.Notes.AddRange(
                await inbox.AskNetworkAsync(core => GetCopiesNotes(core, request, outcome.Entry), cancellation));
        await responseStream.WriteAsync(new AddEvent { Result = added }, cancellation);
    }

    public Task<JobsReply> ListAsync()
    {
        var reply = new JobsReply();
        reply.Jobs.AddRange(jobs.List().Select(JobReplies.Of));
        return Task.FromResult(reply);
    }

    public async Task<JobsReply> CancelAsync(CancelJobRequest request)
    {
        await jobs.CancelAsync(request.Job);
        return await ListAsync();
    }

    private static IReadOnlyList<string> GetCopiesNotes(SwarmCore core, AddRequest request, Entry entry) =>
        UnchangedNotes.Of(entry, core.Charter?.Policy.Copies ?? 0, (int)request.Copies, origin: "");

    private AddResult Preserved(SwarmCore core, AddRequest request, Entry entry, IEnumerable<string> notes)
    {
        var isHeld = core.Held.GetValueOrDefault(entry.ModelId)?.Count == entry.Slices;
        var result = new AddResult
        {
            Model = ModelReplies.Of(core, entry),
            Existing = true,
            Preserved = true,
            Held = isHeld,
            Holders = (uint)(SourcePeers.WholeHolders(core, entry.ModelId).Count + (isHeld ? 1 : 0)),
            Facts = FactsReplies.Of(entry, []),
        };
        result.Notes.AddRange([.. notes, .. GetCopiesNotes(core, request, entry)]);
        var related = entry.Facts?.Related;
        result.Needed.AddRange(new NeededReplies(core, jobs.Fetching, clock.Now, related).Of(related));
        return result;
    }

    private static TorrentOrder TorrentOf(AddRequest request) => new(
        request.Name, request.Licence, request.Revision, (int)request.Copies, request.Force,
        request.FromTorrent.Magnet, request.FromTorrent.Metainfo.ToByteArray());

    private static HubOrder OrderOf(AddRequest request)
    {
        var source = request.FromHub;
        return new HubOrder(
            source.Model, request.Revision, source.Hub, source.Endpoint, source.Files, request.Licence,
            (int)request.Copies, request.Force, source.Token);
    }
}
