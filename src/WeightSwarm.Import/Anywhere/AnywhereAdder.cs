using Microsoft.Extensions.Hosting;
using WeightSwarm.Core.Content.Models;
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

    /// <summary>Returns the whole, proved commit if this network has it already; otherwise null.</summary>
    public async Task<CatalogueEntry?> FindPreservedAsync(NameQuery query, CancellationToken cancellation)
    {
        var snapshot = await swarm.RequireSnapshotAsync(cancellation);
        return (await swarm.ListEntriesAsync(cancellation)).ListCommits().FirstOrDefault(commit =>
            commit is { Completeness: ModelFileSetCompleteness.Commit, ProofHash: not null }
            && commit.Revision == query.Commit
            && commit.Repository.Equals(query.Repository, StringComparison.OrdinalIgnoreCase)
            && ModelSourceFinder.GetSlicesWithoutSource(snapshot, commit.ModelId).IsEmpty);
    }

    /// <summary>Describes the wanted files of the copy that would be tried first.</summary>
    public async Task<CatalogueEntry> PreviewAsync(NameQuery query, AddOptions options, CancellationToken cancellation)
    {
        using var search = new NameSearch(query, network, clock.Time);
        var copy = (await SearchAsync(search, options, cancellation))[0];
        return copy.Commit with { Files = copy.Coverage.Wanted.Files, Bytes = copy.Coverage.Wanted.Bytes };
    }

    /// <summary>
    /// Searches for the commit, and starts to download it. From then on, the daemon goes through the copies even if the
    /// caller leaves. Returns the jobs, and a task that gives the one that added the model.
    /// </summary>
    public async Task<(FoundCommitJobs Jobs, Task<DownloadJob> Added)> StartAsync(
        NameQuery query, AddOptions options, CancellationToken cancellation)
    {
        var startedIn = swarm.Network;
        using var search = new NameSearch(query, network, clock.Time);
        var copies = await SearchAsync(search, options, cancellation);
        var reader = new NameSearch(query, network, clock.Time);
        var download = new FoundCommitJobs(reader, options, jobs)
        {
            Stopping = lifetime.ApplicationStopping,
            IsInSameNetwork = () => swarm.Network == startedIn,
        };
        return (download, DownloadAsync());

        async Task<DownloadJob> DownloadAsync()
        {
            using (reader)
                return await new CopyTrials<DownloadJob>(download, _trialTime, clock.Time)
                    .RunAsync(copies, lifetime.ApplicationStopping);
        }
    }

    private async Task<List<FoundCopy>> SearchAsync(
        NameSearch search, AddOptions options, CancellationToken cancellation)
    {
        options.Validate();
        swarm.RequireCharter();
        using var turn = await _searching.EnterAsync(cancellation);
        var copies = await search.ListUsableAsync(cancellation);
        await catalogue.CheckBudgetAsync(copies[0].Commit.Model, copies[0].Coverage.ProvedBytes, cancellation);
        return copies;
    }
}
