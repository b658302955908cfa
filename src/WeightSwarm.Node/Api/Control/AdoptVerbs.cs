using Grpc.Core;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Node.Import.Adopt;
using WeightSwarm.Node.Import.Downloads;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Handles <c>adopt</c>: reports the network's status for this machine's models, and shares them.</summary>
internal sealed class AdoptVerbs(
    CatalogueSurvey survey, ModelAdoption adoption, PrivacyCheck privacy, SwarmInbox inbox, HubJobs jobs, Clock clock)
{
    public async Task<SurveyReply> SurveyAsync(SurveyRequest request, CancellationToken cancellation)
    {
        await inbox.AskAsync(core => ModelLookup.Known(core).Length, cancellation);
        var models = request.Models.Select(Found).ToList();
        var standings = await survey.RunAsync(models, cancellation);
        var reasons = await privacy.ExplainAsync(
            [.. models.Zip(standings, (model, standing) => standing.Entry is null ? model : null)], request.Endpoint,
            request.Token, cancellation);
        var sandbox = ServiceSandbox.Look();
        var reply = new SurveyReply { PrivateNetwork = await inbox.IsPrivateAsync(cancellation) };
        reply.Models.AddRange(
            standings.Select((standing, i) => Of(standing, WhyNot(sandbox, request.Models[i]), reasons[i])));
        return reply;
    }

    public async Task AdoptAsync(
        AdoptRequest request, LocalUser caller, IServerStreamWriter<AddEvent> responseStream,
        CancellationToken cancellation)
    {
        var model = Found(request.Model);
        if (WhyNot(ServiceSandbox.Look(), request.Model) is { } unseen) throw ControlException.NotReadable(unseen);
        await AddStream.RunAsync(
            responseStream, inbox, jobs, clock,
            (progress, phase) => adoption.AdoptAsync(model, request.Licence, caller, progress, phase, cancellation),
            cancellation);
    }

    /// <summary>
    /// Explains why the service cannot read a model. The remedy covers the whole store, because later models will be
    /// stored there too.
    /// </summary>
    private static string? WhyNot(ServiceSandbox sandbox, FoundModelInfo model) =>
        sandbox.WhyNotReadable(model.Files.FirstOrDefault()?.Place ?? model.Path) is null
            ? null : sandbox.WhyNotReadable(model.Store);

    private static FoundModel Found(FoundModelInfo model)
    {
        foreach (var path in model.Files.Select(file => file.Place).Append(model.Path))
            if (!Path.IsPathRooted(path))
                throw ControlException.Usage("bad-path", $"'{path}' is not an absolute path");
        foreach (var file in model.Files)
            if (ModelPath.Fault(file.Path) is { } fault)
                throw ControlException.Usage("bad-path", $"the file '{file.Path}' of {model.Path} {fault}");
        return new FoundModel
        {
            Store = new ModelStore("", model.Store),
            Name = model.Name,
            Revision = model.Revision,
            Licence = model.Licence,
            Source = model.Source,
            Path = model.Path,
            IsPlain = model.Plain,
            IsWholeCommit = model.WholeCommit,
            Files =
            [
                .. model.Files.Select(file => new FoundFile(file.Path, file.Place, (long)file.Bytes, file.Sha256)),
            ],
        };
    }

    private static StandingInfo Of(ModelStanding standing, string? unreadable, string privateReason) => new()
    {
        PrivateReason = privateReason,
        Standing = standing.Standing.ToString().ToLowerInvariant(),
        Copies = (uint)standing.Copies,
        TargetCopies = (uint)standing.Target,
        Model = standing.Entry?.Model ?? "",
        Revision = standing.Entry?.Revision ?? "",
        InfoHashV2 = standing.Entry?.ModelId.ToString() ?? "",
        IsPart = standing.IsPart,
        IsTooSmall = standing.IsTooSmall,
        Unreadable = unreadable ?? "",
    };
}
