using Grpc.Core;
using WeightSwarm.Control.Replies;
using WeightSwarm.Control.Server;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Anywhere.Jobs;
using WeightSwarm.Import.Dependencies;
using WeightSwarm.Import.Downloads.Hub;
using WeightSwarm.Import.Downloads.Torrent;
using WeightSwarm.Import.Follow;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Adding;

/// <summary>Predicts the result of an <c>add</c> from the same plans, without hashing or downloading weights.</summary>
public sealed class AddPreviewHandler(
    ModelAdder adder, AddModelPlanner planner, HubAdder hubs, TorrentAddPlanner torrents, AnywhereAdder anywhere,
    FollowSiteReader sites, FollowStore rules, AddReplyWriter replies, CatalogueService catalogue,
    DonationLedger ledger, NetworkRoom room, SwarmHandle swarm) : IControlHandler
{
    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs =>
    [
        new("Preview", (AddRequest request, ServerCallContext call) =>
            PreviewAsync(request, call.GetCaller(), call.CancellationToken)),
        new("CheckAdd", CheckAsync),
    ];

    internal async Task<PreviewReply> PreviewAsync(AddRequest request, UnixUser caller, CancellationToken cancellation)
    {
        var reply = AddRequestMapper.IsLocal(request)
            ? await PreviewPathAsync(AddRequestMapper.ToPathRequest(request, caller), cancellation)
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
                    var request = AddRequestMapper.CreateNeededRequest(reference, hub, copies: 0);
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

    private async Task<CheckAddReply> CheckAsync(CheckAddRequest request, CancellationToken cancellation)
    {
        if (request.Add is null || request.Model is null)
            throw new CommandException(ErrorCode.Usage, "CheckAdd needs both 'add' and 'model'");
        var isNew = await adder.CheckScannedAsync(
            AddRequestMapper.ToPathRequest(request.Add), request.Model, cancellation);
        return new CheckAddReply { IsNew = isNew };
    }

    private async Task<PreviewReply> PreviewPathAsync(AddModelRequest request, CancellationToken cancellation)
    {
        var previews = await planner.PreviewAsync(request, adder.CheckAsync, cancellation);
        return await replies.MapAsync(
            [.. previews.Select(preview => (AddModelPreviewMapper.Map(preview), preview.Related))], cancellation);
    }

    /// <summary>Previews <see cref="AddHandler.DownloadAsync"/>.</summary>
    public async Task<PreviewReply> PreviewDownloadAsync(AddRequest request, CancellationToken cancellation)
    {
        var reply = await replies.MapAsync([await PlanDownloadAsync(request, cancellation)], cancellation);
        reply.FreeBytes = (ulong)ledger.GetRecentStatus().Where(status => status.AcceptsSlices)
            .Sum(status => Math.Max(0, status.AvailableBytes));
        if (request is { FromAnywhere: null, FromTorrent: null }
            && await swarm.GetSnapshotAsync(cancellation) is { View: { } view } snapshot)
            reply.FreeBytes = Math.Max(reply.FreeBytes, (ulong)room.GetFreeBytes(view, snapshot.Now));
        return reply;
    }

    private async Task<(PreviewInfo, RelatedModels?)> PlanDownloadAsync(
        AddRequest request, CancellationToken cancellation)
    {
        var options = AddRequestMapper.ToOptions(request);
        if (request.FromAnywhere is { } search)
        {
            var found = await anywhere.PreviewAsync(AddRequestMapper.ToQuery(search), options, cancellation);
            return (AddModelPreviewMapper.Map(found, request.Licence), null);
        }
        if (request.FromTorrent is { } link)
        {
            var torrent = await torrents.PlanAsync(link, options, sites.FindAsync, cancellation);
            return (AddModelPreviewMapper.Map(torrent, options.Include), null);
        }
        var (plan, related) = await hubs.PreviewAsync(AddRequestMapper.ToHubRequest(request, rules), cancellation);
        return (AddModelPreviewMapper.Map(plan), related);
    }
}
