using Grpc.Core;
using WeightSwarm.Control.Server;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Adopt;
using WeightSwarm.Import.Anywhere.Jobs;
using WeightSwarm.Import.Downloads;
using WeightSwarm.Import.Downloads.Hub;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Downloads.Torrent;
using WeightSwarm.Import.Follow;
using WeightSwarm.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Adding;

/// <summary>Handles <c>add</c>, for a folder, a hub, a torrent or a search by name.</summary>
/// <remarks>
/// The steps of <c>add ORG/MODEL</c>, which the CLI's <c>AddCommand</c> sends here as an <see cref="AddRequest"/>:
/// <list type="number">
/// <item>Choose the source. A folder goes straight to step 5.</item>
/// <item>Plan. <see cref="HubAdder"/> has <see cref="HubAddPlanner"/> list the commit's files and compare them with the
/// catalogue. If the network has the weights, it goes on to step 6. A torrent has <see cref="TorrentAddPlanner"/>
/// instead, and a search <see cref="AnywhereAdder"/>.</item>
/// <item>Start a job. <see cref="DownloadJobManager"/> stores it, so that it outlives this call and the daemon.</item>
/// <item>Download. <see cref="DownloadJobRunner"/> waits for donated space, and the job's <see cref="IDownloader"/>
/// fetches and verifies the files. This call only watches.</item>
/// <item>Add the folder. <see cref="ModelAdder"/> hashes, seeds and catalogues it, and lists its own steps.</item>
/// <item>Reply. <see cref="AddReplyWriter"/> describes the model and its copies.</item>
/// </list>
/// <see cref="AddPreviewHandler"/> stops after the plan.
/// </remarks>
public sealed class AddHandler(
    PublicOriginAdder folders, HubAdder hubs, TorrentAddPlanner torrents, AnywhereAdder anywhere,
    DownloadJobManager jobs, FollowSiteReader sites, FollowStore rules, AddReplyWriter replies,
    DiscoveredModelSharer sharer) : IControlHandler
{
    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs =>
    [
        new("Add", (AddRequest request, IServerStreamWriter<AddEvent> events, ServerCallContext call) =>
            AddAsync(request, call.GetCaller(), events, call.CancellationToken)),
    ];

    /// <summary>Downloads a model, and returns once it is added. Cancelling the call does not stop the job.</summary>
    public async Task DownloadAsync(
        AddRequest request, IServerStreamWriter<AddEvent> client, CancellationToken cancellation)
    {
        Task WatchAsync(DownloadJob job) => replies.WatchAsync(job, client, cancellation);

        // 2 to 5. Plan, start a job, and watch it download and add the files.
        var result = await (request switch
        {
            { FromAnywhere: not null } => AddFromAnywhereAsync(request, WatchAsync, cancellation),
            { FromTorrent: not null } => AddFromTorrentAsync(request, WatchAsync, cancellation),
            _ => AddFromHubAsync(request, WatchAsync, cancellation),
        });

        // 6. Reply.
        await client.WriteAsync(new AddEvent { Result = result }, cancellation);
    }

    internal Task AddAsync(
        AddRequest request, UnixUser caller, IServerStreamWriter<AddEvent> client, CancellationToken cancellation)
    {
        // 1. Choose the source.
        if (!AddRequestMapper.IsLocal(request)) return DownloadAsync(request, client, cancellation);

        // 5 and 6. Add the folder, and reply.
        return replies.RunAsync(
            client, progress => AddFolderAsync(request, caller, progress, cancellation), cancellation);
    }

    private async Task<AddModelResult> AddFolderAsync(
        AddRequest request, UnixUser caller, AddModelProgress progress, CancellationToken cancellation)
    {
        // With --origin, a name stands for a catalogued commit whose folder is not needed.
        var isName = request.Origin.Length > 0 && !Path.IsPathRooted(request.Path);
        if (isName) return await folders.MarkByNameAsync(request.Path, request.Origin, cancellation);
        var folder = AddRequestMapper.ToPathRequest(request, caller);
        var added = await folders.AddAsync(folder, progress, cancellation);
        return await sharer.ShareAttachedAsync(folder, added, progress, cancellation);
    }

    private async Task<AddResult> AddFromHubAsync(
        AddRequest request, Func<DownloadJob, Task> watch, CancellationToken cancellation)
    {
        var wanted = AddRequestMapper.ToHubRequest(request, rules);
        var (plan, job) = await hubs.AddAsync(wanted, watch, cancellation);
        var result = await replies.MapDownloadAsync(job, plan.Known, wanted.Options, plan.Notes, cancellation);
        if (plan.IsNewCommit) result.Existing = false;
        return result;
    }

    private async Task<AddResult> AddFromTorrentAsync(
        AddRequest request, Func<DownloadJob, Task> watch, CancellationToken cancellation)
    {
        var options = AddRequestMapper.ToOptions(request);
        var plan = await torrents.PlanAsync(request.FromTorrent, options, sites.FindAsync, cancellation);
        if (plan.Preserved is { } preserved)
            return await replies.MapDownloadAsync(job: null, preserved.FirstCommit, options, [], cancellation);
        var job = await jobs.StartAsync(plan.ToDownload(options), lookup: null, cancellation);
        await watch(job);
        return await replies.MapDownloadAsync(job, preserved: null, options, [], cancellation);
    }

    private async Task<AddResult> AddFromAnywhereAsync(
        AddRequest request, Func<DownloadJob, Task> watch, CancellationToken cancellation)
    {
        var (query, options) = (AddRequestMapper.ToQuery(request.FromAnywhere), AddRequestMapper.ToOptions(request));
        var (job, known, shortfall) = await anywhere.AddAsync(query, options, watch, cancellation);
        var result = await replies.MapDownloadAsync(job, known, options, [], cancellation);
        if (shortfall is null) return result;
        result.Missing.AddRange(shortfall.Paths);
        result.CanLoad = shortfall.CanLoad;
        result.Notes.Add(shortfall.Note);
        return result;
    }
}
