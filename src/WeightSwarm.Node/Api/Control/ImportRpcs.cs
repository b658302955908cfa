using Grpc.Core;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Binds <c>add</c>, <c>adopt</c> and <c>jobs</c>. Local files are read with the caller's rights.</summary>
internal sealed class ImportRpcs(AddHandler adds, AdoptLocalModelsHandler adoptions, ModelDownloadHandler downloads)
    : IControlHandler
{
    public IEnumerable<Rpc> Rpcs =>
    [
        new("Add", (AddRequest request, IServerStreamWriter<AddEvent> events, ServerCallContext call) =>
            adds.AddAsync(request, GetCaller(call), events, call.CancellationToken)),
        new("Preview", (AddRequest request, ServerCallContext call) =>
            adds.PreviewAsync(request, GetCaller(call), call.CancellationToken)),
        new("Adopt", (AdoptRequest request, IServerStreamWriter<AddEvent> events, ServerCallContext call) =>
            adoptions.AdoptAsync(request, GetCaller(call), events, call.CancellationToken)),
        new("Survey", adoptions.SurveyAsync),
        new("Jobs", downloads.List),
        new("CancelJob", downloads.CancelAsync),
    ];

    private static UnixUser GetCaller(ServerCallContext call) =>
        CallingUnixUserResolver.FromContext(call) ?? UnixUser.Nobody;
}
