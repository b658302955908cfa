using Grpc.Core;
using WeightSwarm.Control.Replies;
using WeightSwarm.Control.Restoring;
using WeightSwarm.Control.Server;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Anywhere.Jobs;
using WeightSwarm.Import.Dependencies;
using WeightSwarm.Import.Downloads;
using WeightSwarm.Import.Follow;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Adding;

/// <summary>Handles <c>add</c> and its preview, for a folder, a hub, a torrent or a search by name.</summary>
public sealed class AddHandler(
    ModelAdder adder, AddModelPlanner planner, HubAdder huggingFace, TorrentAddPlanner torrents,
    FollowSiteReader sites, DownloadJobManager jobs, AddReplyWriter replies, CatalogueService catalogue,
    DonationLedger ledger, FollowStore rules, AnywhereAdder anywhere, PublicOriginAdder origins) : IControlHandler
{
    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs =>
    [
        new("Add", (AddRequest request, IServerStreamWriter<AddEvent> events, ServerCallContext call) =>
            AddAsync(request, call.GetCaller(), events, call.CancellationToken)),
        new("Preview", (AddRequest request, ServerCallContext call) =>
            PreviewAsync(request, call.GetCaller(), call.CancellationToken)),
        new("CheckAdd", CheckAsync),
    ];

    internal Task AddAsync(
        AddRequest request, UnixUser caller, IServerStreamWriter<AddEvent> client, CancellationToken cancellation) =>
        request is { FromHub: null, FromTorrent: null, FromAnywhere: null }
            ? replies.RunAsync(
                client, progress => AddLocalAsync(request, caller, progress, cancellation), cancellation)
            : DownloadAsync(request, client, cancellation);

    private Task<AddModelResult> AddLocalAsync(
        AddRequest request, UnixUser caller, AddModelProgress progress, CancellationToken cancellation) =>
        request.Origin.Length > 0 && !Path.IsPathRooted(request.Path)
            ? origins.MarkByNameAsync(request.Path, request.Origin, cancellation)
            : origins.AddAsync(Map(request, caller), progress, cancellation);

    /// <summary>
    /// Downloads a model from Hugging Face or a torrent, and returns once it is added. Cancelling the call does not
    /// stop the download job.
    /// </summary>
    public async Task DownloadAsync(
        AddRequest request, IServerStreamWriter<AddEvent> client, CancellationToken cancellation)
    {
        var options = ToOptions(request);
        AddResult result;
        if (request.FromAnywhere is not null)
        {
            var (job, known, shortfall) = await anywhere.AddAsync(
                ToQuery(request.FromAnywhere), options, running => replies.WatchAsync(running, client, cancellation),
                cancellation);
            result = await replies.MapDownloadAsync(job, known, options, [], cancellation);
            if (shortfall is not null)
            {
                if (!request.FromAnywhere.ReadsMissing)
                    throw new CommandException(
                        ErrorCode.Incomplete, $"the available files were added; {shortfall.Note}");
                result.Missing.AddRange(shortfall.Paths);
                result.CanLoad = shortfall.CanLoad;
                result.Notes.Add(shortfall.Note);
            }
        }
        else if (request.FromTorrent is null)
        {
            var (plan, job) = await huggingFace.AddAsync(
                MapHubRequest(request), running => replies.WatchAsync(running, client, cancellation), cancellation);
            result = await replies.MapDownloadAsync(job, plan.Known, options, plan.Notes, cancellation);
            if (plan.IsNewCommit) result.Existing = false;
        }
        else
        {
            var plan = await PlanTorrentAsync(request, cancellation);
            var job = plan.Preserved is null
                ? await jobs.StartAsync(plan.ToDownload(options), lookup: null, cancellation) : null;
            if (job is not null) await replies.WatchAsync(job, client, cancellation);
            result = await replies.MapDownloadAsync(job, plan.Preserved?.FirstCommit, options, [], cancellation);
        }
        await client.WriteAsync(new AddEvent { Result = result }, cancellation);
    }

    internal async Task<PreviewReply> PreviewAsync(AddRequest request, UnixUser caller, CancellationToken cancellation)
    {
        var reply = request is { FromHub: null, FromTorrent: null, FromAnywhere: null }
            ? await PreviewPathAsync(Map(request, caller), cancellation)
            : await PreviewDownloadAsync(request, cancellation);
        if (request.NeededFrom is { } hub) reply.Needed = await PreviewNeededAsync(reply, hub, cancellation);
        var (bytes, proposals) = await catalogue.GetAllowanceAsync(
            reply.Models.FirstOrDefault(model => model.Name.Length > 0)?.Name ?? "", cancellation);
        if (bytes is not null) reply.BudgetBytes = (ulong)Math.Max(0, bytes.Value);
        if (proposals is not null) reply.ProposalsLeft = (uint)Math.Max(0, proposals.Value);
        return reply;
    }

    /// <summary>Previews the direct and indirect dependencies of previewed models that the network lacks.</summary>
    public async Task<NeededPreview> PreviewNeededAsync(
        PreviewReply preview, HubSource hub, CancellationToken cancellation)
    {
        var (found, states) = (new NeededPreview(), await replies.ReadDependenciesAsync(cancellation));
        var handled = preview.Models.Select(model => DependencyWalk.GetKey(model.Name)).ToHashSet();
        foreach (var model in preview.Models.Where(model => model.Problem is null))
        {
            var walk = new DependencyWalk(states.Catalogue);
            walk.Add(model.Name.Length > 0 ? model.Name : model.Path, model.Needed.Select(one => one.GetReference()));
            foreach (var (by, reference) in walk.Visit())
            {
                if (!states.IsMissing(reference) || !handled.Add(DependencyWalk.GetKey(reference))) continue;
                try
                {
                    var request = CreateNeededRequest(reference, hub, copies: 0);
                    var dependency = (await PreviewDownloadAsync(request, cancellation)).Models[0];
                    dependency.Reference = reference;
                    found.Models.Add(dependency);
                    walk.Add(reference, dependency.Needed.Select(one => one.GetReference()));
                }
                catch (CommandException e)
                {
                    found.Problems.Add($"{by} needs {reference}, which cannot be added: {e.Message}");
                }
            }
            found.Problems.AddRange(walk.Unvisited.Where(one => states.IsMissing(one.Reference)).Select(one =>
                $"{one.NeededBy} needs {one.Reference}, which is beyond the limit of {DependencyWalk.MaxModels} " +
                "dependencies: add it separately"));
            var pinnedBases = model.Needed.Where(one => one.Revision.Length > 0 && one.Parts.Contains("base-model"));
            found.Problems.AddRange(pinnedBases.Where(one => states.IsMissing(one.Model)).Select(one =>
                $"peft loads {one.GetReference()}, but transformers ignores that revision and asks for main: " +
                $"to keep both working, also add {one.Model}"));
        }
        return found;
    }

    /// <summary>Creates the request that adds all files of a dependency, under its name as written.</summary>
    public static AddRequest CreateNeededRequest(string reference, HubSource hub, uint copies)
    {
        var source = new HubSource(hub) { Model = reference };
        source.Files.Clear();
        return new AddRequest { Path = reference, FromHub = source, Copies = copies };
    }

    private async Task<CheckAddReply> CheckAsync(CheckAddRequest request, CancellationToken cancellation)
    {
        if (request.Add is null || request.Model is null)
            throw new CommandException(ErrorCode.Usage, "CheckAdd needs both 'add' and 'model'");
        var isNew = await adder.CheckScannedAsync(ToPathRequest(request.Add), request.Model, cancellation);
        return new CheckAddReply { IsNew = isNew };
    }

    private async Task<PreviewReply> PreviewPathAsync(AddModelRequest request, CancellationToken cancellation)
    {
        var previews = await planner.PreviewAsync(request, adder.CheckAsync, cancellation);
        return await replies.MapAsync(
            [.. previews.Select(preview => (AddModelPreviewMapper.Map(preview), preview.Related))], cancellation);
    }

    /// <summary>Previews <see cref="DownloadAsync"/>.</summary>
    public async Task<PreviewReply> PreviewDownloadAsync(AddRequest request, CancellationToken cancellation)
    {
        (PreviewInfo, RelatedModels?) preview;
        if (request.FromAnywhere is not null)
        {
            var found = await anywhere.PreviewAsync(ToQuery(request.FromAnywhere), ToOptions(request), cancellation);
            preview = (AddModelPreviewMapper.Map(found, request.Licence), null);
        }
        else if (request.FromTorrent is null)
        {
            var (plan, related) = await huggingFace.PreviewAsync(MapHubRequest(request), cancellation);
            preview = (AddModelPreviewMapper.Map(plan), related);
        }
        else preview = (AddModelPreviewMapper.Map(await PlanTorrentAsync(request, cancellation)), null);

        var reply = await replies.MapAsync([preview], cancellation);
        reply.HubExclude = true;
        reply.FreeBytes = (ulong)ledger.GetRecentStatus().Where(status => status.AcceptsSlices)
            .Sum(status => Math.Max(0, status.AvailableBytes));
        return reply;
    }

    private static NameQuery ToQuery(AnywhereSource source) =>
        NameQuery.ParseCommit(source.Model, [.. source.Files.Select(RestoreHandler.ParseGlob)]);

    private static AddOptions ToOptions(AddRequest request) => new()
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
        var (torrent, options) = (request.FromTorrent, ToOptions(request));
        return await torrents.PlanRepairAsync(torrent, options, sites.FindAsync, cancellation)
            ?? await torrents.PlanAsync(torrent, options, cancellation);
    }

    // The problem that a rule reports tells the curator to accept a new owner with a plain `add`.
    private HubAddRequest MapHubRequest(AddRequest request) =>
        ToHubRequest(request) with { ReportedOwners = rules.ListNewOwners() };

    /// <summary>Converts a request that has a <c>FromHub</c> source.</summary>
    public static HubAddRequest ToHubRequest(AddRequest request)
    {
        var source = request.FromHub;
        // A clone URL may contain a token. It is never used, and must not reach a stored job.
        return new HubAddRequest(UrlPasswordRedactor.Mask(source.Model), ToOptions(request))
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

    private static AddModelRequest Map(AddRequest request, UnixUser caller)
    {
        if (!Path.IsPathRooted(request.Path))
            throw new CommandException(ErrorCode.BadPath, $"{request.Path} is not an absolute path");
        if (ServiceSandbox.Detect().ExplainNotReadable(request.Path) is { } reason)
            throw new CommandException(ErrorCode.Unreadable, reason);
        return ToPathRequest(request) with { Caller = caller };
    }

    /// <summary>Converts a request for a folder or file.</summary>
    public static AddModelRequest ToPathRequest(AddRequest request) => new(request.Path, ToOptions(request))
    {
        Include = request.Include,
        Origin = request.Origin,
        IsNameUnconfirmed = request.NameUnconfirmed,
    };
}
