using System.Collections.Concurrent;
using WeightSwarm.Import.Anywhere.Searching;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Import.Anywhere.Jobs;

/// <summary>Runs the searches of <c>add --anywhere</c> and of its waiting jobs. Thread-safe.</summary>
public sealed class CommitSearches(TemporaryEngineFactory engines, Clock clock)
{
    // Each search has an engine and 32 connections, and one command may name hundreds of models. Jobs have a queue of
    // their own, so that they delay no command.
    private readonly AsyncLock _commands = new(), _jobs = new();
    private readonly ConcurrentDictionary<(string Model, string Folder), List<FoundCopy>> _handedOver = new();

    /// <inheritdoc cref="NameSearch.ListUsableAsync"/>
    internal Task<List<FoundCopy>> ListAsync(NameQuery query, CancellationToken cancellation) =>
        ListAsync(query, _commands, cancellation);

    /// <summary>Lists the usable copies; empty if there are none, or if this machine is offline.</summary>
    internal async Task<List<FoundCopy>> ListForJobAsync(NameQuery query, CancellationToken cancellation)
    {
        try
        {
            return await ListAsync(query, _jobs, cancellation);
        }
        catch (CommandException)
        {
            return [];
        }
    }

    /// <summary>Spares a new job its first search.</summary>
    internal void HandOver(StoredDownloadJob job, List<FoundCopy> copies) =>
        _handedOver[(job.Model, job.FolderKey)] = copies;

    /// <summary>Returns the copies that were handed over, once; otherwise null.</summary>
    internal List<FoundCopy>? Take(StoredDownloadJob job) =>
        _handedOver.TryRemove((job.Model, job.FolderKey), out var copies) ? copies : null;

    private async Task<List<FoundCopy>> ListAsync(NameQuery query, AsyncLock queue, CancellationToken cancellation)
    {
        using var turn = await queue.EnterAsync(cancellation);
        using var search = new NameSearch(query, engines, clock.Time);
        return await search.ListUsableAsync(cancellation);
    }
}
