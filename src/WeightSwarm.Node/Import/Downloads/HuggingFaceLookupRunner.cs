using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>
/// Fetches a model's metadata from Hugging Face or a mirror and starts the download. The lookup normally runs as part
/// of the command. A server's rate limit lasts minutes, so a lookup that hits one becomes a background job. The
/// download then keeps that job's number.
/// </summary>
internal sealed class HuggingFaceLookupRunner(
    DownloadJobManager jobs, HuggingFaceAddPlanner planner, DownloadStorageSelector donations,
    GitCommitCatalogueMatcher commits, SwarmHandle swarm, Clock clock)
{
    /// <summary>Fetches a model's metadata only. Cancellation also stops the background lookup job, if any.</summary>
    /// <exception cref="CommandException">The model is unavailable or may not be added.</exception>
    internal async Task<(HuggingFaceAddPlan Plan, RelatedModels Related)> PreviewAsync(
        HuggingFaceAddRequest request, CancellationToken cancellation)
    {
        HuggingFaceLookupResult found;
        try
        {
            found = await LookUpAsync(request, ThrowRateLimit, cancellation);
        }
        catch (RateLimitedException limit)
        {
            var job = await StartLookupAsync(request, limit.Wait, isPreview: true, cancellation);
            try
            {
                await job.Done.WaitAsync(cancellation);
                found = job.Found!;
            }
            finally
            {
                await job.StopAsync(reason: null);
                jobs.Forget(job);
            }
        }
        return await planner.PreviewAsync(found, cancellation);
    }

    /// <summary>
    /// Fetches a model's metadata and starts the download, unless the network already stores the model. A rate-limited
    /// lookup becomes a background job, which survives cancellation; <paramref name="watch"/> reports its progress.
    /// </summary>
    /// <exception cref="CommandException">The model is unavailable or may not be added.</exception>
    internal async Task<HuggingFaceLookupResult> AddAsync(
        HuggingFaceAddRequest request, Func<DownloadJob, Task> watch, CancellationToken cancellation)
    {
        try
        {
            var found = await LookUpAsync(request, ThrowRateLimit, cancellation);
            await RemoveLookupsAsync(request, keep: null);
            return await StartDownloadAsync(found, request, lookup: null, cancellation);
        }
        catch (RateLimitedException limit)
        {
            var job = await StartLookupAsync(request, limit.Wait, isPreview: false, cancellation);
            await RemoveLookupsAsync(request, keep: job);
            await watch(job);
            await job.Done;
            return job.Found!;
        }
    }

    private static Task ThrowRateLimit(TimeSpan wait, CancellationToken _) => throw new RateLimitedException(wait);

    private static StoredHuggingFaceLookup ToStoredLookup(HuggingFaceAddRequest request) =>
        new(request.Model, request.Revision, [.. request.Files]) { Exclude = [.. request.Exclude] };

    private static StoredDownloadJob CreateStoredJob(HuggingFaceAddPlan plan, HuggingFaceAddRequest request) => new(
        0, plan.Name.ToString(), plan.Revision, plan.Choice.Hub.ToString(), plan.Licence, request.Copies, request.Force,
        Guid.Empty, plan.Model.Bytes, 0);

    private async Task<HuggingFaceLookupResult> LookUpAsync(
        HuggingFaceAddRequest request, Func<TimeSpan, CancellationToken, Task> waitForRateLimit,
        CancellationToken cancellation)
    {
        var found = await planner.LookUpAsync(request, waitForRateLimit, cancellation);
        if (!found.Plan.IsPreserved)
            donations.Choose(CreateStoredJob(found.Plan, request), found.Plan.Model.Files, earlier: null);
        return found;
    }

    private async Task<HuggingFaceLookupResult> StartDownloadAsync(
        HuggingFaceLookupResult found, HuggingFaceAddRequest request, DownloadJob? lookup,
        CancellationToken cancellation)
    {
        var plan = await commits.RecordAsync(found.Plan, cancellation);
        return found with
        {
            Plan = plan,
            Download = plan is { IsPreserved: true, Known: not null } ? null : await jobs.StartAsync(
                CreateStoredJob(plan, request).WithAccess(found.Access), plan.Model.Files,
                folder => folder.Prepare(plan.Model), found.Access, lookup, cancellation),
        };
    }

    private Task<DownloadJob> StartLookupAsync(
        HuggingFaceAddRequest request, TimeSpan wait, bool isPreview, CancellationToken cancellation)
    {
        var choice = planner.Parse(request);
        var access = new HuggingFaceConnection(choice.Hub.ToString(), choice.FilterToken(request.Token), request.Proxy);
        var wanted = new StoredDownloadJob(
            0, choice.Model, choice.Revision, access.Hub, request.Licence, request.Copies, request.Force, Guid.Empty,
            0, clock.Now.UnixMs)
        { Lookup = ToStoredLookup(request) }.WithAccess(access);
        return jobs.StartLookupAsync(
            wanted, access, isPreview, (job, ended) => RunLookupAsync(job, request, wait, ended), cancellation);
    }

    /// <summary>
    /// Cancels and removes the metadata lookup jobs of earlier <c>add</c> commands for the same model. The new command
    /// replaces them, because it may name another mirror.
    /// </summary>
    private async Task RemoveLookupsAsync(HuggingFaceAddRequest request, DownloadJob? keep)
    {
        var earlier = jobs.List().Where(job => !job.IsPreview && (keep is null || job.Number < keep.Number));
        foreach (var job in earlier.Where(job => ToStoredLookup(request).IsSame(job.Stored.Lookup)))
        {
            await job.StopAsync(new CommandException(
                CommandExitCode.Failure, "cancelled", $"this job was replaced by a later 'add' of {job.Stored.Model}"));
            jobs.Forget(job);
        }
    }

    internal Task ResumeAsync(DownloadJob job, StoredHuggingFaceLookup lookup, CancellationToken cancellation)
    {
        var stored = job.Stored;
        var request = new HuggingFaceAddRequest(
            lookup.Model, lookup.Revision, stored.Hub, Endpoint: "", lookup.Files, stored.Licence, stored.Copies,
            stored.Force, Token: "")
        { Proxy = job.Access.Proxy, Exclude = lookup.Exclude ?? [] };
        return RunLookupAsync(job, request, TimeSpan.Zero, cancellation);
    }

    private async Task RunLookupAsync(
        DownloadJob job, HuggingFaceAddRequest request, TimeSpan firstWait, CancellationToken cancellation)
    {
        job.Progress.Set("resolving", 0, 0);
        if (firstWait > TimeSpan.Zero) await WaitAsync(firstWait, cancellation);
        // After a start, it takes a while to receive the network rules from another node.
        while (job.Access.IsRestored && !await swarm.QueryAsync(core => core?.Charter is not null, cancellation))
        {
            job.Progress.SetWaiting("this node has not received its network's rules yet");
            await Task.Delay(TimeSpan.FromSeconds(1), clock.Time, cancellation);
        }
        var found = await LookUpAsync(request, WaitAsync, cancellation);
        job.Found = job.IsPreview ? found : await StartDownloadAsync(found, request, job, cancellation);
        if (job.Found.Download is null)
            jobs.SaveResult(
                job, stored => stored with { Model = $"{found.Plan.Name}", Revision = found.Plan.Revision });

        async Task WaitAsync(TimeSpan wait, CancellationToken ended)
        {
            job.Progress.SetWaiting($"reached the rate limit of {job.Stored.Hub}", clock.Time.GetLocalNow() + wait);
            await Task.Delay(wait, clock.Time, ended);
            job.Progress.SetWaiting("");
        }
    }

    /// <summary>Aborts a rate-limited lookup, which the caller then restarts as a background job.</summary>
    private sealed class RateLimitedException(TimeSpan wait) : Exception("the server's rate limit was reached")
    {
        public TimeSpan Wait => wait;
    }
}
