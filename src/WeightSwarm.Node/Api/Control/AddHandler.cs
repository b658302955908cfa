using Grpc.Core;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Handles <c>add</c>. A model that must be downloaded goes to <see cref="ModelDownloadHandler"/>.</summary>
internal sealed class AddHandler(
    ModelAdder adder, AddModelPlanner planner, ModelDownloadHandler downloads, AddReplyWriter replies,
    CatalogueService catalogue, DonationLedger ledger) : IControlHandler
{
    public IEnumerable<Rpc> Rpcs =>
    [
        new("Add", (AddRequest request, IServerStreamWriter<AddEvent> events, ServerCallContext call) =>
            AddAsync(request, call.GetCaller(), events, call.CancellationToken)),
        new("Preview", (AddRequest request, ServerCallContext call) =>
            PreviewAsync(request, call.GetCaller(), call.CancellationToken)),
    ];

    public Task AddAsync(
        AddRequest request, UnixUser caller, IServerStreamWriter<AddEvent> client, CancellationToken cancellation) =>
        request is { FromHub: null, FromTorrent: null }
            ? replies.RunAsync(
                client, progress => adder.AddAsync(Map(request, caller), progress, cancellation), cancellation)
            : downloads.AddAsync(request, client, cancellation);

    public async Task<PreviewReply> PreviewAsync(AddRequest request, UnixUser caller, CancellationToken cancellation)
    {
        var isLocal = request is { FromHub: null, FromTorrent: null };
        var reply = await (isLocal
            ? PreviewPathAsync(Map(request, caller), cancellation) : downloads.PreviewAsync(request, cancellation));
        if (!isLocal)
            reply.FreeBytes = (ulong)ledger.GetRecentStatus().Where(status => status.AcceptsSlices)
                .Sum(status => Math.Max(0, status.AvailableBytes));
        var (bytes, proposals) = await catalogue.GetAllowanceAsync(
            reply.Models.FirstOrDefault(model => model.Name.Length > 0)?.Name ?? "", cancellation);
        if (bytes is not null) reply.BudgetBytes = (ulong)Math.Max(0, bytes.Value);
        if (proposals is not null) reply.ProposalsLeft = (uint)Math.Max(0, proposals.Value);
        return reply;
    }

    private async Task<PreviewReply> PreviewPathAsync(AddModelRequest request, CancellationToken cancellation)
    {
        var previews = await planner.PreviewAsync(request, adder.CheckAsync, cancellation);
        return await replies.MapAsync(
            [.. previews.Select(preview => (AddModelPreviewMapper.Map(preview), preview.Related))], cancellation);
    }

    private static AddModelRequest Map(AddRequest request, UnixUser caller)
    {
        if (!Path.IsPathRooted(request.Path))
            throw CommandException.Usage(ErrorCode.BadPath, $"{request.Path} is not an absolute path");
        if (ServiceSandbox.Detect().ExplainNotReadable(request.Path) is { } reason)
            throw CommandException.NotReadable(reason);
        return new AddModelRequest(request.Path, ModelDownloadHandler.ToOptions(request))
        {
            Include = request.Include,
            Origin = request.Origin,
            Caller = caller,
            IsNameUnconfirmed = request.NameUnconfirmed,
        };
    }
}
