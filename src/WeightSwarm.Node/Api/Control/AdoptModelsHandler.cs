using Grpc.Core;
using WeightSwarm.Node.Import.Adopt;
using WeightSwarm.Node.Import.Downloads;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Handles <c>adopt</c>: reports whether the network has this machine's models, and shares them.</summary>
internal sealed class AdoptModelsHandler(
    LocalModelCatalogueMatcher survey, DiscoveredModelSharer adopter, KnownPrivateModelCheck privacy,
    SwarmCoreWorkQueue inbox, DownloadJobManager jobs, Clock clock)
{
    public async Task<SurveyReply> SurveyAsync(SurveyRequest request, CancellationToken cancellation)
    {
        _ = ModelLookup.RequireModels(await inbox.GetSnapshotAsync(cancellation));
        var models = request.Models.Select(ToFoundModel).ToList();
        var statuses = await survey.RunAsync(models, cancellation);
        var reasons = await privacy.ExplainAsync(
            [.. models.Zip(statuses, (model, status) => status.Entry is null ? model : null)], request.Endpoint,
            request.Token, cancellation);
        var sandbox = ServiceSandbox.Detect();
        var reply = new SurveyReply { PrivateNetwork = await inbox.IsPrivateAsync(cancellation) };
        reply.Models.AddRange(
            statuses.Select(
                (status, i) => MapStatus(status, ExplainUnreadable(sandbox, request.Models[i]), reasons[i])));
        return reply;
    }

    public async Task AdoptAsync(
        AdoptRequest request, UnixUser caller, IServerStreamWriter<AddEvent> responseStream,
        CancellationToken cancellation)
    {
        var model = ToFoundModel(request.Model);
        if (ExplainUnreadable(ServiceSandbox.Detect(), request.Model) is { } reason)
            throw ControlException.NotReadable(reason);
        await AddModelProgressStream.RunAsync(
            responseStream, inbox, jobs, clock,
            (progress, phase) => adopter.AdoptAsync(model, request.Licence, caller, progress, phase, cancellation),
            cancellation);
    }

    /// <summary>
    /// Explains why the service cannot read a model. The suggested fix covers the whole cache folder that contains it,
    /// because later models will be stored there too.
    /// </summary>
    private static string? ExplainUnreadable(ServiceSandbox sandbox, FoundModelInfo model) =>
        sandbox.ExplainNotReadable(model.Files.FirstOrDefault()?.Place ?? model.Path) is null
            ? null : sandbox.ExplainNotReadable(model.Store);

    private static DiscoveredModel ToFoundModel(FoundModelInfo model)
    {
        foreach (var path in model.Files.Select(file => file.Place).Append(model.Path))
            if (!Path.IsPathRooted(path))
                throw ControlException.Usage("bad-path", $"'{path}' is not an absolute path");
        foreach (var file in model.Files)
            if (ModelPath.Validate(file.Path) is { } fault)
                throw ControlException.Usage("bad-path", $"the file '{file.Path}' of {model.Path} {fault}");
        return new DiscoveredModel
        {
            Store = new ExternalToolModelFolder("", model.Store),
            Name = model.Name,
            Revision = model.Revision,
            Licence = model.Licence,
            Source = model.Source,
            Path = model.Path,
            IsPlain = model.Plain,
            IsCompleteCommit = model.WholeCommit,
            Files =
            [
                .. model.Files.Select(
                    file => new DiscoveredModelFile(file.Path, file.Place, (long)file.Bytes, file.Sha256)),
            ],
        };
    }

    private static StandingInfo MapStatus(DiscoveredModelStatus status, string? unreadable, string privateReason) =>
        new()
        {
            PrivateReason = privateReason,
            Standing = status.Sharing.ToString().ToLowerInvariant(),
            Copies = (uint)status.Copies,
            TargetCopies = (uint)status.Target,
            Model = status.Entry?.Model ?? "",
            Revision = status.Entry?.Revision ?? "",
            InfoHashV2 = status.Entry?.ModelId.ToString() ?? "",
            IsPart = status.IsPartial,
            IsTooSmall = status.IsTooSmall,
            Unreadable = unreadable ?? "",
        };
}
