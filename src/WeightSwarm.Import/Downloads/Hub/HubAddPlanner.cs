using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads.Hub;

/// <summary>Queries Hugging Face or a mirror and plans which model files to add. Downloads no weights.</summary>
public sealed class HubAddPlanner(
    HubClientFactory clients, GitCommitCatalogueMatcher matcher, CatalogueService catalogue,
    HubCommitAttacher attacher, NetworkRoom room, LicenceInheritance licences, HistoryRequests history,
    WeightBranchFinder branches, SwarmHandle swarm, NodeStore store, Clock clock)
{
    private const int MaxNamedFiles = 20;

    /// <summary>Describes the job that looks a model up in the background.</summary>
    internal (StoredDownloadJob Job, HubConnection Access) PlanLookup(HubAddRequest request)
    {
        var (choice, access) = clients.Parse(request);
        var job = new HubLookupJob(access.Hub, access.StorableProxy, StoredHubLookup.Create(request))
            .WithOptions(request.Options with { Name = choice.Model, Revision = choice.Revision });
        return (job with { StartedMs = clock.Now.UnixMs }, access);
    }

    /// <summary>Looks a model up for a background job, and shows each wait in the job's progress.</summary>
    internal async Task<HubAddPlan> LookUpAsync(
        DownloadJob job, HubConnection access, HubAddRequest request, TimeSpan firstWait,
        CancellationToken cancellation)
    {
        job.Progress.Set(AddPhase.Resolving, 0, 0);
        if (firstWait > TimeSpan.Zero) await WaitAsync(firstWait, cancellation);
        // After a start, it takes a while to receive the network rules from another node.
        while (access.IsRestored && swarm.Charter is null)
        {
            job.Progress.Wait(JobWaitKind.Rules, "this node has not received its network's rules yet");
            await Task.Delay(TimeSpan.FromSeconds(1), clock.Time, cancellation);
        }
        return await LookUpAsync(request, job.IsPreview, WaitAsync, cancellation);

        async Task WaitAsync(TimeSpan wait, CancellationToken ended)
        {
            job.Progress.WaitForHub($"reached the rate limit of {job.Stored.Url}", clock.Time.GetLocalNow() + wait);
            await Task.Delay(wait, clock.Time, ended);
            job.Progress.Resume();
        }
    }

    /// <summary>
    /// Fetches a model's metadata from Hugging Face or a mirror, and plans which files to add. Unless it is a
    /// preview, also records what was learnt in existing catalogue entries, and attaches a small commit. For
    /// <paramref name="waitForRateLimit"/>, see <see cref="HubClient.WaitForRateLimit"/>.
    /// </summary>
    /// <exception cref="CommandException">The model is unavailable or may not be added.</exception>
    internal async Task<HubAddPlan> LookUpAsync(
        HubAddRequest request, bool isPreview, Func<TimeSpan, CancellationToken, Task> waitForRateLimit,
        CancellationToken cancellation)
    {
        var (choice, access) = clients.Parse(request);
        choice = choice with { IsKnownGated = store.Values.GatedRepository(choice.Model).Get() };
        using var client = clients.Create(choice, access, waitForRateLimit, request.Options.Trigger);
        // A user is waiting, but without the branches an old commit could become main.
        using var refsClient = clients.CreateQuick(choice, access, waitForRateLimit);
        var reader = new HubModelReader(client, choice, access.Token.Length > 0) { RefsClient = refsClient };
        var model = await reader.ReadAsync(cancellation);
        if (model.IsGated && request.SkipsGated)
            throw new CommandException(
                ErrorCode.Gated,
                "it is gated; if its terms allow redistribution, add it by name, or use --gated with --with-needed");
        await swarm.CheckNotSubstituteAsync(model.Name, model.Commit, cancellation);
        if (model.IsGated && !isPreview) store.Values.GatedRepository(model.Name).SaveIfChanged(true);
        if (model.IsGated && client.IsTokenRejected)
            throw HubErrors.GatedWithRejectedToken(choice, client.TokenRejectionReason);
        if (request.Options.Licence.Length == 0 && model.Licence is { } read)
            model = model with { Licence = await licences.ApplyAsync(read, [model.Name, choice.Model], cancellation) };
        var inspector = new HubModelInspector(client, choice, model);
        var plan = HubAddPlan.Create(request, choice, model, await inspector.ListRequiredAsync(cancellation));
        if (!request.Options.Force && request.Files.Count + choice.Path.Length == 0)
            await inspector.CheckHasWeightsAsync(reader, cancellation);
        if (model.IsGated) await CheckAccessAsync(client, plan, cancellation);
        await matcher.CheckOwnerAsync(request, plan, cancellation);
        // The download scans every file. These are scanned now, to preview them and to recognise an earlier download.
        var omitted = await matcher.ListOmittedAsync(plan, cancellation);
        bool IsSuspect(HubFile file) =>
            omitted.Contains(file.Path) || (isPreview && ModelFileFilter.IsSecret(file.Path, file.Bytes));
        plan = plan.WithoutSecrets(await inspector.FindSecretsAsync(plan, IsSuspect, cancellation));
        plan = await matcher.CompareAsync(plan, model.Files, cancellation);
        if (request.Confirm is { } confirm) await confirm(plan);
        if (client.IsTokenRejected)
        {
            plan = plan with { Notes = plan.Notes.Add(HubErrors.FormatRejectedTokenNote(access.Hub)) };
            access = access with { Token = "" };
        }
        if (client.IsTokenWithheld && !model.IsGated && !await AsksForTokenAsync(refsClient, plan, cancellation))
            access = access with { Token = "" };
        plan = plan with { Access = access };
        if (plan.SharedWeights is not null && !isPreview) plan = await attacher.AttachAsync(plan, client, cancellation);
        if (plan.SharedWeights is { } shared)
            plan = plan with { Notes = plan.Notes.AddRange(DescribeAttachment(plan, shared, isPreview)) };
        else if (plan.Known is null)
            await catalogue.CheckNewAsync(plan.Name, plan.Model.Bytes, plan.Licence, plan.LicenceProblem, cancellation);
        // A commit that is catalogued already is added without a preview.
        var isCatalogued = plan.Known is not null && !plan.IsNewCommit;
        if ((isPreview || isCatalogued) && history.LeadsToHistory(plan))
            plan = plan with { Notes = plan.Notes.Add(HistoryRequests.Note) };
        var isModelHead = !choice.IsDataset && GitRef.Shorten(choice.Revision) is "" or GitRef.Main;
        var leftOut = isModelHead
            ? await branches.DescribeAsync(model, access, request.Options.Trigger, cancellation) : "";
        if (leftOut.Length > 0) plan = plan with { Notes = plan.Notes.Add(leftOut), BranchNote = leftOut };
        var placement = plan.Download is { } download ? await room.CheckAsync(plan, download, cancellation) : [];
        if (isPreview) return plan with { Notes = plan.Notes.AddRange(placement) };
        plan = await matcher.RecordAsync(plan, cancellation);
        history.Record(plan);
        return plan;
    }

    /// <summary>Adds notes about missing files to a plan, and finds the other models that it depends on.</summary>
    internal async Task<(HubAddPlan Plan, RelatedModels Related)> PreviewAsync(
        HubAddPlan plan, CancellationToken cancellation)
    {
        using var client = clients.Create(plan.Choice, plan.Access, waitForRateLimit: null);
        var inspector = new HubModelInspector(client, plan.Choice, plan.Model);
        var related = await inspector.ReadRelatedAsync(clock, cancellation);
        try
        {
            var missing = await inspector.DescribeMissingAsync(cancellation);
            return (plan with { Notes = plan.Notes.AddRange(missing) }, related);
        }
        catch (CommandException e)
        {
            return (plan with { Notes = plan.Notes.Add($"not checked for missing files: {e.Message}") }, related);
        }
    }

    private static IEnumerable<string> DescribeAttachment(HubAddPlan plan, ModelContent shared, bool isPreview)
    {
        yield return CommitAttacher.FormatNote(shared.Entry);
        if (!isPreview || plan.Known is not null) yield break;
        // A preview's list of files does not show which ones are new.
        var others = AttachmentRule.ListChanged(plan.Commit.Files, shared.Manifest.Files).Select(file => file.Path)
            .Where(path => !LoaderFiles.IsKnownName(path)).ToList();
        if (others.Count > 0)
            yield return "besides cards, licences, configurations, tokenizers and templates, it differs in " +
                SentenceFormatter.JoinFirst(others, MaxNamedFiles);
    }

    /// <summary>Whether a server that has described a model to anyone wants a token for its files.</summary>
    private static async Task<bool> AsksForTokenAsync(HubClient client, HubAddPlan plan, CancellationToken cancellation)
    {
        try
        {
            await CheckAccessAsync(client, plan, cancellation);
        }
        catch (CommandException)
        {
            // The download will report why the file is unavailable.
        }
        return !client.IsTokenWithheld;
    }

    /// <summary>
    /// Checks that the user's token can read a gated model, by requesting its largest file. The metadata, model card
    /// and licence are public, so access to them proves nothing.
    /// </summary>
    /// <exception cref="CommandException">The hub denies access.</exception>
    private static async Task CheckAccessAsync(HubClient client, HubAddPlan plan, CancellationToken cancellation)
    {
        if (OriginUrl.Parse(plan.Choice.Hub.GetFilesUrl(plan.Model.Name, plan.Model.Commit), out _) is not { } origin)
            return;
        try
        {
            await client.CheckAccessAsync(
                origin.GetFileUrl(plan.Model.Files.MaxBy(file => file.Bytes)!.Path), cancellation);
        }
        catch (CommandException e) when (e.Code == ErrorCode.HubUnreachable)
        {
            // The download waits for the end of an outage.
        }
    }
}
