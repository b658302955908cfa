using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads;

/// <summary>
/// Adds a model from Hugging Face or a mirror, or previews that. The lookup normally runs as part of the call. A
/// server's rate limit lasts minutes, so a lookup that hits one becomes a background job.
/// </summary>
public sealed class HuggingFaceAdder(
    DownloadJobManager jobs, HuggingFaceAddPlanner planner, GitCommitCatalogueMatcher matcher,
    CommitFetcher commits, GitCommitProofBuilder proofs, CatalogueService catalogue, ModelContentProvider contents,
    IStoredModelSource storedModels)
{
    /// <summary>Fetches a model's metadata only. Cancellation also stops the background lookup job, if any.</summary>
    /// <exception cref="CommandException">The model is unavailable or may not be added.</exception>
    public async Task<(HuggingFaceAddPlan Plan, RelatedModels Related)> PreviewAsync(
        HuggingFaceAddRequest request, CancellationToken cancellation)
    {
        HuggingFaceLookupResult found;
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
    /// Downloads and adds a model. Returns the finished job, or null if the network already stores the model.
    /// <paramref name="watch"/> reports a job's progress until it ends. Jobs survive cancellation.
    /// </summary>
    /// <exception cref="CommandException">The model is unavailable or may not be added.</exception>
    public async Task<(HuggingFaceAddPlan Plan, DownloadJob? Job)> AddAsync(
        HuggingFaceAddRequest request, Func<DownloadJob, Task> watch, CancellationToken cancellation)
    {
        var ((plan, access, _), job) = await StartAsync(request, watch, cancellation);
        if (job is null)
        {
            var note = await AddMissingProofAsync(plan.Known!, access, cancellation);
            return (note.Length == 0 ? plan : plan with { Notes = plan.Notes.Add(note) }, null);
        }
        await watch(job);
        await job.Done;
        // The job may have been started by another command, under another branch or tag.
        await matcher.RecordAliasesAsync(plan, job.Added!.Entry, cancellation);
        return (plan, job);
    }

    private async Task<(HuggingFaceLookupResult Found, DownloadJob? Job)> StartAsync(
        HuggingFaceAddRequest request, Func<DownloadJob, Task> watch, CancellationToken cancellation)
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
            return (job.Found!, job.Download);
        }
    }

    /// <summary>
    /// Adds a commit proof to this node's own entry if an older version, or an unavailable commit, left it without one.
    /// Returns a note for the user, or an empty string.
    /// </summary>
    private async Task<string> AddMissingProofAsync(
        CatalogueEntry entry, HuggingFaceConnection access, CancellationToken cancellation)
    {
        if (entry.ProofHash is not null || GitCommitProofVerifier.GetCommitId(entry.Revision) is null
            || !await catalogue.IsAuthorAsync(entry, cancellation)) return "";
        var (content, problem) = await contents.GetAsync(entry, cancellation);
        if (content is null) return GitCommitProofBuilder.None(problem).Note;
        // The resolver checks that the disk responds, so it is created after the fetch, just before the first read.
        Func<ManifestFile, string?>? resolve = null;
        var folder = GitCommitFetcher.CreateTemporaryFolder();
        var (hash, note) = await proofs.BuildAsync(
            entry.Revision, content.Manifest,
            (commit, paths, ended) =>
                commits.FetchAsync(access, entry.Repository, commit, paths, folder, _ => { }, ended),
            file => (resolve ??= LocalModelFileLocator.CreatePathResolver(storedModels, entry.ModelId))(file),
            isHashed: false, cancellation);
        if (hash is not null) await catalogue.TryAmendAsync(entry with { ProofHash = hash }, cancellation);
        return note;
    }

    private static Task ThrowRateLimit(TimeSpan wait, CancellationToken _) => throw new RateLimitedException(wait);

    /// <summary>
    /// Cancels and removes the metadata lookup jobs of earlier <c>add</c> commands for the same model. The new command
    /// replaces them, because it may name another mirror.
    /// </summary>
    private async Task RemoveLookupsAsync(HuggingFaceAddRequest request, DownloadJob? keep)
    {
        var earlier = jobs.List().Where(job => !job.IsPreview && (keep is null || job.Number < keep.Number));
        var lookup = StoredHuggingFaceLookup.Create(request);
        foreach (var job in earlier.Where(job => job.Stored is HubLookupJob other && lookup.IsSame(other.Lookup)))
        {
            await job.StopAsync(new CommandException(
                CommandExitCode.Failure, ErrorCode.Cancelled,
                $"this job was replaced by a later 'add' of {job.Stored.Model}"));
            jobs.Forget(job);
        }
    }

    /// <summary>Aborts a rate-limited lookup, which the caller then restarts as a background job.</summary>
    private sealed class RateLimitedException(TimeSpan wait) : Exception("the server's rate limit was reached")
    {
        public TimeSpan Wait => wait;
    }
}
