using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Anywhere.Searching;
using WeightSwarm.Import.Downloads;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Anywhere.Jobs;

/// <summary>Handles <c>add ORG/MODEL@COMMIT --anywhere</c>. Its methods throw <see cref="CommandException"/>.</summary>
public sealed class AnywhereAdder(
    CommitSearches searches, PreservedCommits preserved, DownloadJobManager jobs, CatalogueService catalogue,
    SwarmHandle swarm)
{
    private const long SmallFilesBytes = 16 << 20;

    /// <summary>Describes the files that would be added, or this network's commit if it has them already.</summary>
    public async Task<AnywhereAddPlan> PreviewAsync(NameQuery query, AddOptions options, CancellationToken cancellation)
    {
        options.Validate();
        swarm.RequireCharter();
        if (await preserved.FindWholeAsync(query, cancellation) is { } whole) return AnywhereAddPlan.FromKnown(whole);
        var own = await preserved.ListAsync(query, cancellation);
        if (own.Find(copy => copy.Coverage.MissingWanted.IsEmpty) is { } enough)
            return AnywhereAddPlan.FromKnown(enough.Commit);

        await jobs.Started.WaitAsync(cancellation);
        var open = FindJob(query, plannedRevision: query.Globs.IsEmpty ? query.Commit : "");
        var canDoWithoutHolders = own.Count > 0 || open is not null;
        List<FoundCopy> copies;
        try
        {
            copies = await searches.ListAsync(query, cancellation);
        }
        catch (CommandException e)
            when (canDoWithoutHolders && (e.ExitCode is ExitCode.NotFound or ExitCode.Incomplete))
        {
            copies = [];
        }
        var plan = copies.Count + own.Count > 0 ? AnywhereAddPlan.Create(query, copies, own) : null;
        // The job may have files whose holder is offline.
        if (open is not null && plan is not { Known: null })
            return new(open.Model, open.Revision, open.Licence, Files: 0, open.Bytes);
        if (plan!.Known is null) await catalogue.CheckBudgetAsync(plan.Model, plan.ProvedBytes, cancellation);
        return plan;
    }

    /// <summary>
    /// Returns the job that added the files, or this network's commit if it has them already, and the files that are
    /// missing. The job goes on if the caller leaves. <paramref name="watch"/> must wait for its end.
    /// </summary>
    public async Task<(DownloadJob? Job, ModelCommit? Known, CommitShortfall? Shortfall)> AddAsync(
        NameQuery query, AddOptions options, Func<DownloadJob, Task> watch, CancellationToken cancellation)
    {
        var startedIn = swarm.Network;
        var plan = await PreviewAsync(query, options, cancellation);
        if (plan.Known is not null) return (null, plan.Known, plan.Shortfall);
        if (swarm.Network != startedIn) throw NetworkMembershipService.NetworkChanged(plan.Model);

        var stored = CreateJob(query, options, plan, FindJob(query, plan.Revision));
        var download = new DownloadPlan(stored, Access: null, plan.Held.ConvertAll(StoredFileReuser.Describe), folder =>
        {
            DiskFiles.CreateFolder(folder.Files);
            new SourceJournal(folder.SourceJournal).Record(plan.Copies.Select(SavedSource.From));
        });
        searches.HandOver(stored, plan.Copies);
        try
        {
            var job = await StartAsync(download, plan.ProvedBytes, cancellation);
            await watch(job);
            return (job, null, (job.Source as FoundCommitSource)?.Shortfall);
        }
        finally
        {
            _ = searches.Take(stored);
        }
    }

    /// <summary>Creates the job, which continues in the folder of <paramref name="open"/> if there is one.</summary>
    internal static StoredDownloadJob CreateJob(
        NameQuery query, AddOptions options, AnywhereAddPlan plan, FoundCommitJob? open)
    {
        var search = StoredCommitSearch.Create(query);
        var source = plan.Copies is [var first, ..] ? $"magnet:?xt=urn:btmh:1220{first.Commit.ModelId}" : "";
        var job = new FoundCommitJob(open?.Url ?? source)
        {
            Search = search with { FolderKey = open?.FolderKey ?? search.FolderKey },
        };
        return job.WithOptions(options) with
        {
            Model = open?.Model ?? plan.Model,
            Revision = plan.Revision,
            Licence = options.ParseLicence(),
            Bytes = plan.Bytes,
        };
    }

    private async Task<DownloadJob> StartAsync(DownloadPlan download, long provedBytes, CancellationToken cancellation)
    {
        var plausible = provedBytes + SmallFilesBytes;
        try
        {
            return await jobs.StartAsync(download, lookup: null, cancellation);
        }
        catch (CommandException e)
            when (e.Code == ErrorCode.NoRoom && provedBytes > 0 && plausible < download.Job.Bytes)
        {
            // A liar's sizes for lost files must not keep out the weights. Each transfer checks its own room.
            var smaller = download with { Job = download.Job with { Bytes = plausible } };
            return await jobs.StartAsync(smaller, lookup: null, cancellation);
        }
    }

    /// <summary>Finds a running or failed job for the same files. An older version's has only a revision.</summary>
    private FoundCommitJob? FindJob(NameQuery query, string plannedRevision)
    {
        var (model, patterns) = (DatasetName.ToCatalogueName(query.Repository), StoredCommitSearch.Create(query).Files);
        return jobs.List().Select(job => job.Stored).OfType<FoundCommitJob>()
            .Where(job => job.Outcome != JobOutcome.Succeeded && IsSameCommit(job) && IsSameSelection(job))
            .MaxBy(job => (!job.IsFinished, job.StartedMs));

        bool IsSameCommit(FoundCommitJob job) => job.Model.Equals(model, StringComparison.OrdinalIgnoreCase)
            && job.Revision.StartsWith(query.Commit, StringComparison.Ordinal);

        bool IsSameSelection(FoundCommitJob job) =>
            job.Search is { } search ? search.Files.SequenceEqual(patterns) : job.Revision == plannedRevision;
    }
}
