using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Networking.HuggingFace;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>The result of fetching a model's metadata from Hugging Face or a mirror.</summary>
/// <param name="Plan">The files to add.</param>
/// <param name="Access">The server, token and proxy that were used; the token is omitted if it was rejected.</param>
internal sealed record HuggingFaceLookupResult(HuggingFaceAddPlan Plan, HuggingFaceConnection Access)
{
    /// <summary>The download job; null for a preview, or if the network already has the model.</summary>
    public DownloadJob? Download { get; init; }
}

/// <summary>Queries Hugging Face or a mirror and plans which model files to add. Downloads no weights.</summary>
internal sealed class HuggingFaceAddPlanner(
    DaemonOptions options, HttpServerPorts web, WebSeedRegistry origins, GitCommitCatalogueMatcher commits,
    ModelAdder adder, Clock clock)
{
    private const long RefsTimeoutMs = 5_000;

    /// <summary>Returns the model and the Hugging Face server that a request names, without network access.</summary>
    /// <exception cref="CommandException">The name is not a model, or the server is not allowed.</exception>
    public HuggingFaceModelReference Parse(HuggingFaceAddRequest request) =>
        HuggingFaceModelReference.Parse(request.Model, request.Hub, request.Endpoint, options, web.Loopback)
            .WithRevision(request.Revision);

    /// <summary>
    /// Fetches a model's metadata from Hugging Face or a mirror, and plans which files to add. For
    /// <paramref name="waitForRateLimit"/>, see <see cref="HuggingFaceClient.WaitForRateLimit"/>.
    /// </summary>
    /// <exception cref="CommandException">The model is unavailable or may not be added.</exception>
    public async Task<HuggingFaceLookupResult> LookUpAsync(
        HuggingFaceAddRequest request, Func<TimeSpan, CancellationToken, Task> waitForRateLimit,
        CancellationToken cancellation)
    {
        var choice = Parse(request);
        var access = new HuggingFaceConnection(choice.Hub.ToString(), choice.FilterToken(request.Token), request.Proxy);
        using var client = CreateClient(choice, access, waitForRateLimit);
        using var refsClient = CreateRefsClient(choice, access, waitForRateLimit);
        var reader = new HuggingFaceModelReader(client, choice, access.Token.Length > 0) { RefsClient = refsClient };
        var model = await reader.ReadAsync(cancellation);
        if (model.IsGated && client.IsTokenRejected) throw HuggingFaceErrors.GatedWithRejectedToken(choice);
        var inspector = new HuggingFaceModelInspector(client, choice, model);
        var plan = HuggingFaceAddPlan.Create(request, choice, model, await inspector.ListRequiredAsync(cancellation));
        if (!request.Force && request.Files.Count + choice.Path.Length == 0)
            await inspector.CheckHasWeightsAsync(reader, cancellation);
        if (model.IsGated) await CheckTermsAcceptedAsync(client, plan, cancellation);
        plan = await commits.CompareAsync(plan, cancellation);
        if (plan.Known is null)
            await adder.CheckNewAsync(plan.Name, plan.Licence, plan.LicenceProblem, cancellation);
        return !client.IsTokenRejected ? new HuggingFaceLookupResult(plan, access) : new HuggingFaceLookupResult(
            plan with { Notes = plan.Notes.Add(HuggingFaceErrors.FormatRejectedTokenNote(access.Hub)) },
            access with { Token = "" });
    }

    /// <summary>Adds notes about missing files to a plan, and finds the other models that it depends on.</summary>
    public async Task<(HuggingFaceAddPlan Plan, RelatedModels Related)> PreviewAsync(
        HuggingFaceLookupResult found, CancellationToken cancellation)
    {
        var plan = found.Plan;
        using var client = CreateClient(plan.Choice, found.Access, waitForRateLimit: null);
        var related = await new HuggingFaceDependencyReader(client, plan.Choice.Hub, clock)
            .ReadAsync(plan.Model, cancellation);
        try
        {
            var missing = await new HuggingFaceModelInspector(client, plan.Choice, plan.Model)
                .DescribeMissingAsync(cancellation);
            return (plan with { Notes = plan.Notes.AddRange(missing) }, related);
        }
        catch (CommandException e)
        {
            return (plan with { Notes = plan.Notes.Add($"not checked for missing files: {e.Message}") }, related);
        }
    }

    /// <summary>
    /// Checks that the user has accepted a gated model's terms, by requesting its largest file. The metadata, model
    /// card and licence are public, so access to them proves nothing.
    /// </summary>
    private static async Task CheckTermsAcceptedAsync(
        HuggingFaceClient client, HuggingFaceAddPlan plan, CancellationToken cancellation)
    {
        if (WebSeedUrl.Parse(plan.Choice.Hub.GetFilesUrl(plan.Model.Name, plan.Model.Commit), out _) is not { } origin)
            return;
        try
        {
            await client.CheckAccessAsync(
                origin.GetFileUrl(plan.Model.Files.MaxBy(file => file.Bytes)!.Path), cancellation);
        }
        catch (CommandException e) when (e.Code != "gated")
        {
            // The download retries other failures, and reports them.
        }
    }

    // A user is waiting, so a request gets one short attempt. A rate limit is still waited out: without the branches,
    // an old commit could become main.
    private HuggingFaceClient CreateRefsClient(
        HuggingFaceModelReference choice, HuggingFaceConnection access,
        Func<TimeSpan, CancellationToken, Task> waitForRateLimit) =>
        new(
            choice, access.Token, options.WithCallerProxy(access.Proxy),
            () => origins.Timings with { OriginStallMs = RefsTimeoutMs }, clock)
        {
            MaxAttempts = 1,
            WaitForRateLimit = waitForRateLimit,
        };

    private HuggingFaceClient CreateClient(
        HuggingFaceModelReference choice, HuggingFaceConnection access,
        Func<TimeSpan, CancellationToken, Task>? waitForRateLimit) =>
        new(choice, access.Token, options.WithCallerProxy(access.Proxy), () => origins.Timings, clock)
        {
            WaitForRateLimit = waitForRateLimit,
        };
}
