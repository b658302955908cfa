using Grpc.Core;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Handles <c>add</c>. A model that must be downloaded goes to <see cref="ModelDownloadHandler"/>.</summary>
internal sealed class AddHandler(
    ModelAdder adder, AddModelPlanner planner, ModelDownloadHandler downloads, AddReplyWriter replies) : IControlHandler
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
        if (request is not { FromHub: null, FromTorrent: null })
            return await downloads.PreviewAsync(request, cancellation);
        var previews = await planner.PreviewAsync(Map(request, caller), cancellation);
        return await replies.MapAsync(
            [.. previews.Select(preview => (AddModelPreviewMapper.Map(preview), preview.Related))], cancellation);
    }

    private static AddModelRequest Map(AddRequest request, UnixUser caller)
    {
        if (!Path.IsPathRooted(request.Path))
            throw CommandException.Usage("bad-path", $"{request.Path} is not an absolute path");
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
