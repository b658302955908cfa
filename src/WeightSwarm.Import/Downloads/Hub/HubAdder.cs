using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads.Hub;

/// <summary>
/// Adds a model from Hugging Face or a mirror, or previews that. The lookup normally runs as part of the call. A
/// server's rate limit lasts minutes, so a lookup that hits one becomes a background job.
/// </summary>
public sealed class HubAdder(
    DownloadJobManager jobs, HubAddPlanner planner, GitCommitCatalogueMatcher matcher,
    MissingProofFetcher proofs)
{
    /// <summary>Fetches a model's metadata only. Cancellation also stops the background lookup job, if any.</summary>
    /// <exception cref="CommandException">The model is unavailable or may not be added.</exception>
    public async Task<(HubAddPlan Plan, RelatedModels Related)> PreviewAsync(
        HubAddRequest request, CancellationToken cancellation)
    {
        HubAddPlan found;
        try
        {
            found = await planner.LookUpAsync(request, isPreview: true, ThrowRateLimit, cancellation);
        }
        catch (RateLimitedException limit)
        {
            var job = await jobs.StartLookupAsync(request, limit.Wait, isPreview: true, cancellation);
            try
            {
                await job.Done.WaitAsync(cancellation);
                found = GetLookup(job).Found!;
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
    /// Downloads and adds a model. Returns the finished job, or null if the network already stores the model.
    /// <paramref name="watch"/> reports a job's progress until it ends. Jobs survive cancellation.
    /// </summary>
    /// <exception cref="CommandException">The model is unavailable or may not be added.</exception>
    public async Task<(HubAddPlan Plan, DownloadJob? Job)> AddAsync(
        HubAddRequest request, Func<DownloadJob, Task> watch, CancellationToken cancellation)
    {
        var (plan, job) = await StartAsync(request, watch, cancellation);
        if (job is null)
        {
            var note = plan.SharedWeights is not null
                ? "" : await proofs.AddAsync(plan.Known!, plan.Access, cancellation);
            return (note.Length == 0 ? plan : plan with { Notes = plan.Notes.Add(note) }, null);
        }
        await watch(job);
        await job.Done;
        // The job may have been started by another command, under another branch or tag.
        await matcher.RecordAliasesAsync(plan, job.Added!.Commit, cancellation);
        return (plan, job);
    }

    private async Task<(HubAddPlan Found, DownloadJob? Job)> StartAsync(
        HubAddRequest request, Func<DownloadJob, Task> watch, CancellationToken cancellation)
    {
        try
        {
            var found = await planner.LookUpAsync(request, isPreview: false, ThrowRateLimit, cancellation);
            await RemoveLookupsAsync(request, keep: null);
            return (found, found.Download is { } plan ? await jobs.StartAsync(plan, lookup: null, cancellation) : null);
        }
        catch (RateLimitedException limit)
        {
            var job = await jobs.StartLookupAsync(request, limit.Wait, isPreview: false, cancellation);
            await RemoveLookupsAsync(request, keep: job);
            await watch(job);
            await job.Done;
            return (GetLookup(job).Found!, GetLookup(job).Download);
        }
    }

    private static HubLookupSource GetLookup(DownloadJob job) => (HubLookupSource)job.Source;

    private static Task ThrowRateLimit(TimeSpan wait, CancellationToken _) => throw new RateLimitedException(wait);

    /// <summary>
    /// Cancels and removes the metadata lookup jobs of earlier <c>add</c> commands for the same model. The new command
    /// replaces them, because it may name another mirror.
    /// </summary>
    private async Task RemoveLookupsAsync(HubAddRequest request, DownloadJob? keep)
    {
        var earlier = jobs.List().Where(job => !job.IsPreview && (keep is null || job.Number < keep.Number));
        var lookup = StoredHubLookup.Create(request);
        foreach (var job in earlier.Where(job => job.Stored is HubLookupJob other && lookup.IsSame(other.Lookup)))
        {
            await job.StopAsync(new CommandException(
                ErrorCode.Cancelled, $"this job was replaced by a later 'add' of {job.Stored.Model}"));
            jobs.Forget(job);
        }
    }

    /// <summary>Aborts a rate-limited lookup, which the caller then restarts as a background job.</summary>
    private sealed class RateLimitedException(TimeSpan wait) : Exception("the server's rate limit was reached")
    {
        public TimeSpan Wait => wait;
    }
}
