using Microsoft.Extensions.Hosting;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Downloads;
using WeightSwarm.Import.HuggingFace;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Import.Anywhere;

/// <summary>Handles <c>add ORG/MODEL@COMMIT --anywhere</c>. Its methods throw <see cref="CommandException"/>.</summary>
public sealed class AnywhereAdder(
    DaemonOptions network, DownloadJobManager jobs, CatalogueService catalogue, SwarmHandle swarm,
    IHostApplicationLifetime lifetime, Clock clock)
{
    private static readonly TimeSpan _trialTime = TimeSpan.FromMinutes(1);

    // Each search has an engine and 32 connections, and one command may name hundreds of models.
    private readonly AsyncLock _searching = new();

    /// <summary>Describes the files that would be added, or this network's commit if it has them already.</summary>
    public async Task<(ModelCommit Commit, int Files, long Bytes, bool IsPreserved)> PreviewAsync(
        NameQuery query, AddOptions options, CancellationToken cancellation)
    {
        var (known, copies) = await SearchAsync(query, options, cancellation);
        if (known is not null) return (known, known.Files, known.Bytes, true);
        var (files, bytes) = copies[0].Coverage.Wanted;
        return (copies[0].Commit, files, bytes, false);
    }

    /// <summary>
    /// Returns the job that added the files, or this network's commit if it has them already. Once the search is over,
    /// the daemon goes through the copies even if the caller leaves. <paramref name="watch"/> gets the jobs and the
    /// task that ends with the last one.
    /// </summary>
    public async Task<(DownloadJob? Job, ModelCommit? Known)> AddAsync(
        NameQuery query, AddOptions options, Func<FoundCommitJobs, Task, Task> watch, CancellationToken cancellation)
    {
        var startedIn = swarm.Network;
        var (known, copies) = await SearchAsync(query, options, cancellation);
        if (known is not null) return (null, known);
        var reader = new NameSearch(query, network, clock.Time);
        var download = new FoundCommitJobs(reader, options, jobs)
        {
            Stopping = lifetime.ApplicationStopping,
            IsInSameNetwork = () => swarm.Network == startedIn,
        };
        var added = DownloadAsync();
        await watch(download, added);
        return (await added, null);

        async Task<DownloadJob> DownloadAsync()
        {
            using (reader)
                return await new CopyTrials<DownloadJob>(download, _trialTime, clock.Time)
                    .RunAsync(copies, lifetime.ApplicationStopping);
        }
    }

    private async Task<(ModelCommit? Known, List<FoundCopy> Copies)> SearchAsync(
        NameQuery query, AddOptions options, CancellationToken cancellation)
    {
        options.Validate();
        swarm.RequireCharter();
        var preserved = await ListPreservedAsync(query, cancellation);
        if (preserved.Find(one => one.Completeness == ModelFileSetCompleteness.Commit) is { } whole) return (whole, []);
        using var turn = await _searching.EnterAsync(cancellation);
        using var search = new NameSearch(query, network, clock.Time);
        var copies = await search.ListUsableAsync(cancellation);
        var best = copies[0].Coverage;
        if (preserved.Find(one => one.ManifestHash == best.WantedManifest) is { } same) return (same, []);
        await catalogue.CheckBudgetAsync(copies[0].Commit.Model, best.ProvedBytes, cancellation);
        return (null, copies);
    }

    /// <summary>Lists this network's proved and available copies of the commit, whole or partial.</summary>
    private async Task<List<ModelCommit>> ListPreservedAsync(NameQuery query, CancellationToken cancellation)
    {
        var snapshot = await swarm.RequireSnapshotAsync(cancellation);
        return [.. (await swarm.ListEntriesAsync(cancellation)).ListCommits().Where(commit =>
            commit.ProofHash is not null && GitCommitProofVerifier.GetCommitId(commit.Revision) == query.Commit
            && commit.Repository.Equals(query.Repository, StringComparison.OrdinalIgnoreCase)
            && ModelSourceFinder.GetSlicesWithoutSource(snapshot, commit.ModelId).IsEmpty)];
    }
}
