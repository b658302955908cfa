using Grpc.Core;
using WeightSwarm.Control.Lookup;
using WeightSwarm.Control.Server;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Import.Adopt;
using WeightSwarm.Import.Downloads.Hub;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Adding;

/// <summary>
/// Handles <c>adopt</c>: matches the models found on this machine against the catalogue, and shares them.
/// </summary>
internal sealed class AdoptLocalModelsHandler(
    LocalModelCatalogueMatcher matcher, DiscoveredModelSharer sharer, ModelVisibilityChecker visibility,
    SwarmHandle swarm, StateFolder state, AddReplyWriter replies, ProofHubSelector proofHubs,
    SigningKeySelector keys) : IControlHandler
{
    public IEnumerable<Rpc> Rpcs =>
    [
        new("Survey", SurveyAsync),
        new("Adopt", (AdoptRequest request, IServerStreamWriter<AddEvent> events, ServerCallContext call) =>
            AdoptAsync(request, call.GetCaller(), events, call.CancellationToken)),
    ];

    public async Task<SurveyReply> SurveyAsync(SurveyRequest request, CancellationToken cancellation)
    {
        var catalogue = ModelLookup.RequireModels(await swarm.GetSnapshotAsync(cancellation));
        var models = request.Models.Select(ToFoundModel).ToList();
        var statuses = await matcher.RunAsync(models, cancellation);
        // The command skips models that are already shared, so their Ollama settings must be saved here.
        foreach (var (model, status) in request.Models.Zip(statuses))
            if (model.OllamaSetup is { } setup && status.Sharing is SharingStatus.Shared or SharingStatus.Proposed)
                SavedOllamaSettings.Save(state, setup);
        var queries = models.Select((model, i) => new VisibilityQuery(
            model, request.Models[i].Named, IsCatalogued: statuses[i].Entry is not null, NeedsLicence(model)));
        var access = await visibility.PredictAsync([.. queries], request.Hub, cancellation);
        var sandbox = ServiceSandbox.Detect();
        var reply = new SurveyReply { PrivateNetwork = swarm.IsPrivate };
        reply.Models.AddRange(
            statuses.Select(
                (status, i) => MapStatus(status, ExplainUnreadable(sandbox, request.Models[i]), access[i])));
        var names = catalogue.Select(listed => listed.Entry.Model).ToHashSet();
        foreach (var (model, status) in models.Zip(reply.Models))
        {
            status.NameConfirmed |= names.Contains(model.Name);
            status.Proposal = status.Model.Length == 0 && keys.MustPropose(model.Name);
        }
        return reply;

        // Files that differ from their catalogued commit may be damaged, and a licence would make them a new revision.
        bool NeedsLicence(DiscoveredModel model) => request.WantsLicences && model.Licence.Length == 0
            && !catalogue.Any(listed => listed.Entry.Model == model.Name
                && GitCommitProofVerifier.GetCommitId(listed.Entry.Revision)
                    == GitCommitProofVerifier.GetCommitId(model.Revision));
    }

    public async Task AdoptAsync(
        AdoptRequest request, UnixUser caller, IServerStreamWriter<AddEvent> responseStream,
        CancellationToken cancellation)
    {
        var model = ToFoundModel(request.Model);
        if (ExplainUnreadable(ServiceSandbox.Detect(), request.Model) is { } reason)
            throw new CommandException(ErrorCode.Unreadable, reason);
        await replies.RunAsync(
            responseStream,
            async progress =>
            {
                var adoption = new Adoption(model, request.Licence, caller, request.Model.Named, request.Hub);
                var result = await sharer.AdoptAsync(adoption, progress, cancellation);
                if (request.Model.OllamaSetup is { } setup) SavedOllamaSettings.Save(state, setup);
                return proofHubs.OnAdopted(result, request);
            },
            cancellation);
    }

    /// <summary>
    /// Explains why the service cannot read a model. The suggested fix covers the whole cache folder that contains it,
    /// because later models will be stored there too.
    /// </summary>
    private static string? ExplainUnreadable(ServiceSandbox sandbox, FoundModelInfo model) =>
        model.Files.Select(file => file.Place).DefaultIfEmpty(model.Path).Select(sandbox.ExplainNotReadable)
            .FirstOrDefault(reason => reason is not null) is { } first
            ? sandbox.ExplainNotReadable(model.Store) ?? first : null;

    private static DiscoveredModel ToFoundModel(FoundModelInfo model)
    {
        foreach (var path in model.Files.Select(file => file.Place).Append(model.Path))
            if (!Path.IsPathRooted(path))
                throw new CommandException(ErrorCode.BadPath, $"'{path}' is not an absolute path");
        foreach (var file in model.Files)
            if (ModelPath.Validate(file.Path) is { } fault)
                throw new CommandException(ErrorCode.BadPath, $"the file '{file.Path}' of {model.Path} {fault}");
        return new DiscoveredModel
        {
            Store = new ToolCacheFolder("", model.Store),
            Name = model.Name,
            IsNameGuessed = model.CheckName,
            PrivateReason = model.PrivateReason,
            Revision = model.Revision,
            Licence = model.Licence,
            OllamaName = model.Source,
            OllamaLayers = [.. model.OllamaLayers],
            Path = model.Path,
            Tags = [.. model.Tags],
            IsPlain = model.Plain,
            IsCompleteCommit = model.WholeCommit,
            Files =
            [
                .. model.Files.Select(
                    file => new DiscoveredModelFile(file.Path, file.Place, (long)file.Bytes, file.Sha256)),
            ],
        };
    }

    private static StandingInfo MapStatus(
        DiscoveredModelStatus status, string? unreadable, ModelVisibility access) =>
        new()
        {
            IsPublic = access.IsPublic,
            PrivateReason = access.PrivateReason,
            Licence = access.Licence,
            NameConfirmed = access.Exists,
            Standing = status.Sharing.ToName(),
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
