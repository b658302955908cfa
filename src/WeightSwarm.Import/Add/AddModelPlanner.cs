using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Formats.Files;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Add;

/// <summary>
/// Decides what adding a folder means, by scanning it and comparing it with the catalogue. Both <c>add</c> and its
/// preview start from this decision. Hashes, changes and announces nothing.
/// </summary>
public sealed class AddModelPlanner(
    SwarmHandle swarm, CatalogueMatcher matcher, FilePublishPermissionCheck permissions,
    OriginRegistry origins, LicenceInheritance licences, IPublicModelGuard visibility, Clock clock)
{
    /// <summary>Plans the <c>add</c> of one model.</summary>
    /// <exception cref="CommandException">The request or the folder is invalid, or the node has no network.</exception>
    internal async Task<PendingModelAdd> StartAsync(
        AddModelRequest request, AddModelProgress progress, CancellationToken cancellation)
    {
        request = NameDataset(request);
        var network = swarm.Network;
        var policy = Validate(request).Policy;
        request = request with { Origin = ParseOrigin(request) };
        progress.Start(AddPhase.Scanning);
        return new PendingModelAdd(request, await PlanAsync(request, cancellation), policy, network);
    }

    /// <summary>Plans an <c>add</c> from the client's scan. The result can be checked, but not added.</summary>
    /// <exception cref="CommandException">The request is invalid, or the node has no network.</exception>
    internal async Task<PendingModelAdd> PlanScannedAsync(
        AddModelRequest request, V1.ClientScan model, CancellationToken cancellation)
    {
        request = NameDataset(request);
        var policy = Validate(request).Policy;
        _ = ParseOrigin(request);
        var plan = await CompareWithCatalogueAsync(request, ClientModelScan.ToPlan(request.Path, model), cancellation);
        return new PendingModelAdd(request, plan, policy, swarm.Network);
    }

    /// <summary>Previews an <c>add</c> for each model at the path, and runs <c>check</c> on it.</summary>
    /// <exception cref="CommandException">The request is invalid, or the node has no network.</exception>
    public async Task<IReadOnlyList<AddModelPreview>> PreviewAsync(
        AddModelRequest request, Func<PendingModelAdd, CancellationToken, Task> check, CancellationToken cancellation)
    {
        request = NameDataset(request);
        var policy = Validate(request).Policy;
        var requests = await Task.Run(() => AddModelPlan.SplitByModel(request), cancellation);
        var previews = new List<AddModelPreview>(requests.Count);
        foreach (var one in requests)
        {
            try
            {
                var plan = await PlanAsync(one, cancellation);
                plan.CheckFinished(request.Options.Force);
                previews.Add(new AddModelPreview(one.Path, plan, null)
                {
                    Inspection = plan.Served is not null
                        ? null : await Task.Run(() => plan.Inspect(request.Options.Force, cancellation), cancellation),
                    Related = plan.ReadRelated(),
                    Obstacle = await FindObstacleAsync(new PendingModelAdd(one, plan, policy, swarm.Network)),
                });
            }
            catch (CommandException e) when (requests.Count > 1)
            {
                previews.Add(new AddModelPreview(one.Path, null, e));
            }
        }
        var errors = await visibility.PredictErrorsAsync(
            previews.ConvertAll(preview => preview.Plan), request.Hub, cancellation);
        return [.. previews.Zip(errors, (one, error) => error is null ? one : new(one.Path, null, error))];

        async Task<CommandException?> FindObstacleAsync(PendingModelAdd add)
        {
            try
            {
                _ = ParseOrigin(add.Request);
                await check(add, cancellation);
                return null;
            }
            catch (CommandException e)
            {
                return e;
            }
        }
    }

    /// <summary>Names a dataset after its origin, because folders are otherwise taken for models.</summary>
    internal static AddModelRequest NameDataset(AddModelRequest request)
    {
        if (request.Provenance.Donation is not null || PublicOrigin.Parse(request.Origin) is not { } origin
            || DatasetName.ToSource(origin.Repository) is not { } source) return request;
        var (options, name) = (request.Options, DatasetName.ToCatalogueName(origin.Repository));
        if (options.Name.Length > 0 && DatasetName.ToCatalogueName(options.Name) != name) return request;
        var revision = options.Revision.Length > 0 ? options.Revision : origin.Commit;
        return request with
        {
            Options = options with { Name = name, Revision = revision },
            Provenance = request.Provenance with { RegistryName = source },
        };
    }

    private Charter Validate(AddModelRequest request)
    {
        request.Options.Validate();
        _ = AddModelPlan.CreateFilter(request.Options.Include, request.Options.Exclude);
        return swarm.RequireCharter();
    }

    private async Task<AddModelPlan> PlanAsync(AddModelRequest request, CancellationToken cancellation)
    {
        var plan = await request.ReadAsync(() => AddModelPlan.Create(request, cancellation), cancellation);
        await request.ReadAsync(() => permissions.Check(plan.Scan, request.Caller), cancellation);
        return await CompareWithCatalogueAsync(request, plan, cancellation);
    }

    private async Task<AddModelPlan> CompareWithCatalogueAsync(
        AddModelRequest request, AddModelPlan plan, CancellationToken cancellation)
    {
        if (request.Options.Licence.Length == 0) plan = await InheritLicenceAsync(plan, cancellation);
        if (await swarm.IsSubstituteAsync(plan.Revision, cancellation))
            plan = await DropSubstituteAsync(plan, cancellation);
        if (!request.Provenance.WasReviewed)
            plan = plan with
            {
                // The date of a file in a cache may be in the future.
                Aliases = plan.Aliases.WithTimes(one => Math.Min(one.SeenMs, clock.Now.UnixMs)),
            };
        plan = plan with
        {
            Served = await matcher.FindServedAsync(plan.Scan, cancellation),
            Candidates = await matcher.FindCandidatesAsync(plan.Name, plan.Revision, plan.Scan, cancellation),
        };
        return plan is { Name: null, Match: null } ? throw plan.CreateNoNameError() : plan;
    }

    /// <summary>Turns the files of a substitute ID into a plain folder, which must not take main.</summary>
    private async Task<AddModelPlan> DropSubstituteAsync(AddModelPlan plan, CancellationToken cancellation)
    {
        var files = plan.Scan.Files.Select(file => new CommitFile(file.Path, file.Bytes, "")).ToList();
        var sources = await matcher.FindSourcesAsync($"{plan.Name}", plan.Revision, files, cancellation);
        var name = plan.Name ?? (sources is [var first, ..] ? ModelName.Parse(first.Model, out _) : null);
        var named = ModelReferenceResolver.Find($"{name}", await swarm.ListEntriesAsync(cancellation));
        return plan with
        {
            Name = name,
            Revision = "",
            Substitute = plan.Revision,
            Source = sources.FirstOrDefault(),
            Aliases = named.IsEmpty ? ModelAliases.None : ModelAliases.None.WithoutMain(),
            Notes = [.. plan.Notes, "the revision is ignored: it is a WeightSwarm node's substitute ID, not a commit"],
        };
    }

    private async Task<AddModelPlan> InheritLicenceAsync(AddModelPlan plan, CancellationToken cancellation)
    {
        if (GitCommitProofVerifier.GetCommitId(plan.Revision) is null) return plan;
        var licence = await licences.ApplyAsync(plan.Declared, [$"{plan.Name}"], cancellation);
        return !licence.IsInherited ? plan : plan with
        {
            Licence = licence.Id,
            Notes = [.. plan.Notes.Except(LicenceDetector.WarnOfConflict(plan.Declared, given: ""))],
        };
    }

    private string ParseOrigin(AddModelRequest request)
    {
        if (request.Origin.Length == 0) return "";
        var origin = OriginUrl.Parse(request.Origin, out var fault);
        if (origin is not null) fault = origins.GetRejectionReason(origin);
        if (origin is not null && string.IsNullOrEmpty(fault)) return origin.ToString();
        throw new CommandException(
            ErrorCode.BadOrigin,
            $"the origin '{request.Origin}' {fault}; give the base URL of the files, such as " +
            "https://huggingface.co/ORG/MODEL/resolve/COMMIT/");
    }
}

/// <summary>The predicted result of adding one model.</summary>
/// <param name="Path">The model's own path, which may be inside the requested one.</param>
/// <param name="Plan">Name, licence and files; null if the model cannot be added.</param>
/// <param name="Problem">Why the model cannot be added; null if it can.</param>
public sealed record AddModelPreview(string Path, AddModelPlan? Plan, CommandException? Problem)
{
    /// <summary>The models that the model card and configuration refer to; null if <c>Problem</c> is set.</summary>
    public RelatedModels? Related { get; init; }

    /// <summary>The error that adding would fail with, although the files could be read; usually null.</summary>
    public CommandException? Obstacle { get; init; }

    /// <summary>The result of inspecting the files; null if the model is held or cannot be added.</summary>
    public ModelInspectionResult? Inspection { get; init; }
}
