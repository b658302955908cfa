using Grpc.Core;
using WeightSwarm.Control.Lookup;
using WeightSwarm.Control.Replies;
using WeightSwarm.Control.Server;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Core.Replication.Planning.Forecasts;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Downloads;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Follow;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Adding;

/// <summary>Reports the preview, progress and result of <c>add</c> and <c>adopt</c> to a control client.</summary>
public sealed class AddReplyWriter(
    SwarmHandle swarm, ModelLookup lookup, DownloadJobManager jobs, ChosenHubs hubs, FindabilityReporter findability,
    SigningKeySelector keys, Clock clock)
{
    private static readonly TimeSpan _pollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Adds local files, and streams the progress and the result.</summary>
    internal async Task RunAsync(
        IServerStreamWriter<AddEvent> client, Func<AddModelProgress, Task<AddModelResult>> add,
        CancellationToken cancellation)
    {
        var stream = new ThrottledProgressStream<AddEvent>(client, clock.Time);
        var result = await add(new AddModelProgress((phase, hashed) =>
        {
            if (hashed is not null) stream.Offer(new AddEvent { Progress = Map(phase, hashed) });
        }));
        var isSeeded = result is { IsPreserved: false, IsPartial: false };
        var reply = await MapAsync(result, result.IsPreserved, isSeeded, cancellation);
        await stream.FinishAsync(new AddEvent { Result = reply });
    }

    /// <summary>Sends a job's progress until it ends, and throws its error if it fails.</summary>
    internal async Task WatchAsync(
        DownloadJob job, IServerStreamWriter<AddEvent> client, CancellationToken cancellation)
    {
        var done = job.Done;
        while (true)
        {
            var isDone = done.IsCompleted;
            await client.WriteAsync(new AddEvent { Job = DownloadJobMapper.Map(job) }, cancellation);
            if (isDone) break;
            await done.EndsWithinAsync(_pollInterval, clock.Time, cancellation);
        }
        await done;
    }

    /// <summary>Completes previews with the state of the models that each depends on.</summary>
    public async Task<PreviewReply> MapAsync(
        IReadOnlyList<(PreviewInfo Info, RelatedModels? Related)> previews, CancellationToken cancellation)
    {
        var reply = new PreviewReply
        {
            Models = { previews.Select(one => one.Info) },
            PrivateNetwork = swarm.Charter is { Policy.IsPrivate: true },
        };
        foreach (var model in reply.Models.Where(model => model is { Problem: null, Held: false, Alike: "" }))
            model.Proposal = keys.MustPropose(model.Name);
        if (previews.All(one => one.Related is null)) return reply;
        var dependencies = await ReadDependenciesAsync(cancellation);
        foreach (var (info, related) in previews) info.Needed.AddRange(dependencies.Map(related));
        return reply;
    }

    internal async Task<ModelDependencyMapper> ReadDependenciesAsync(CancellationToken cancellation) => new(
        (await swarm.GetSnapshotAsync(cancellation))?.GetReachability(clock.Now),
        await swarm.ListProposalsAsync(cancellation), jobs.Fetching);

    /// <summary>Maps a finished download or, without a job, the model that the network already preserves.</summary>
    internal async Task<AddResult> MapDownloadAsync(
        DownloadJob? job, ModelCommit? preserved, AddOptions options, IEnumerable<string> notes,
        CancellationToken cancellation)
    {
        var result = job?.Added ?? new AddModelResult(preserved!, Existing: true, Notes: [], Paths: []);
        var isSeeded = job is not null && !result.Commit.Entry.IsArriving;
        var reply = await MapAsync(result, isPreserved: job is null, isSeeded, cancellation);
        reply.Notes.AddRange(notes.Concat(job?.Notes.Except(notes) ?? []));
        // An earlier command may have started the job with a different number of copies.
        if (job?.Stored.Copies != options.Copies)
            reply.Notes.AddRange(IgnoredOptionMessages.Format(
                result.Commit, swarm.Charter?.Policy.Copies ?? 0, options.Copies, origin: ""));
        return reply;
    }

    /// <summary><paramref name="isSeeded"/> means that this node has all files, which the core may not know.</summary>
    private async Task<AddResult> MapAsync(
        AddModelResult result, bool isPreserved, bool isSeeded, CancellationToken cancellation)
    {
        var commit = result.Commit;
        var related = result.Inspection?.WeightMetadata.Related ?? commit.Related;
        var snapshot = await swarm.RequireSnapshotAsync(cancellation);
        var proposals = await swarm.ListProposalsAsync(cancellation);
        var isHolder = isSeeded || snapshot.Held.GetValueOrDefault(commit.ModelId)?.Count == commit.Entry.Slices;
        var isOnline = isHolder && !(isPreserved && (snapshot.View?.Find(commit.ModelId)?.Holders ?? [])
            .Any(holder => holder.Node == snapshot.Self && !holder.Unavailable.IsEmpty));
        var dependencies = new ModelDependencyMapper(snapshot.GetReachability(clock.Now), proposals, jobs.Fetching);
        var isProposedCommit = commit.IsAttached
            && snapshot.View?.Find(commit.ModelId)?.Entry.FindCommit(commit.Model, commit.Revision) is null;
        var reply = new AddResult
        {
            Model = (await lookup.MapAsync([commit], cancellation))[0],
            Existing = result.Existing,
            Preserved = isPreserved,
            Held = isPreserved ? isHolder : result.AlreadyHeld,
            LacksParts = !isHolder,
            Proposed = result.Proposed || isProposedCommit,
            Holders = (uint)(ModelSourceFinder.GetCompleteHolders(snapshot, commit.ModelId).Count + (isOnline ? 1 : 0)),
            Facts = result.Inspection is { } inspection
                ? ModelMetadataReplyMapper.Map(inspection) : ModelMetadataReplyMapper.Map(commit, result.Paths),
            Notes = { result.Notes },
            Needed = { dependencies.Map(related).WithHub(hubs, commit.Model) },
        };
        if (isHolder) reply.Model.Arriving = null;
        if (reply.Model.Arriving is not null) reply.Preserved = false;
        if (isProposedCommit) reply.Model.State = ModelState.Proposed.ToName();
        reply.Findable = await findability.DescribeAsync(commit, reply.Proposed, isSeeded, cancellation);
        if (result.IsHubPending)
            reply.Findable = FindabilityReporter.MarkPending(reply.Findable, $"{commit.Model}@{commit.Revision}");
        if (isSeeded && snapshot.View is { } view)
            reply.SpaceNeededBytes = (ulong)SpaceShortfallCalculator.Compute(view, clock.Now, commit.ModelId);
        if (reply.SpaceNeededBytes == 0 || snapshot.View is not { } members) return reply;
        reply.Obstacle = ObstacleFormatter.Describe(members, NetworkDiagnostics.ListObstacles(members, clock.Now));
        reply.SpaceForNextCopy = ModelVerdictMapper.MapShortfall(WithOwnCopy(members, commit.ModelId), clock.Now);
        return reply;
    }

    // The view may not yet show that this node holds the model that it has just added.
    private static SwarmView WithOwnCopy(SwarmView view, Hash256 id)
    {
        if (view.Find(id) is not { } model) return view;
        var own = new ModelSlicesOnNode(view.Self, SliceSet.All(model.Entry.Slices), SliceSet.Empty, InPlace: false);
        var holders = model.Holders.Where(holder => holder.Node != view.Self).Append(own).OrderBy(one => one.Node);
        return view with { Models = view.Models.Replace(model, model with { Holders = [.. holders] }) };
    }

    private static AddProgress Map(AddPhase phase, FileHashProgress hashed) => new()
    {
        Phase = phase.ToName(),
        File = hashed.File,
        BytesDone = (ulong)hashed.Bytes,
        BytesTotal = (ulong)hashed.TotalBytes,
    };
}
