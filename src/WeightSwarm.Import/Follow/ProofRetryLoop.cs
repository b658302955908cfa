using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Downloads;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Follow;

/// <summary>
/// Fetches the commit proofs that a hub did not serve when this node downloaded their models: for as long as a rule
/// lists the repository, or the job is listed.
/// </summary>
internal sealed partial class ProofRetryLoop(
    FollowStore rules, DownloadJobManager jobs, MissingProofFetcher proofs, WorkPauseGate gate, SwarmHandle swarm,
    Clock clock, ILogger<ProofRetryLoop> log) : PeriodicLoop(clock)
{
    private const long MaxRetryMs = 7 * 86_400_000L;

    private readonly Dictionary<(Hash256 Model, string Revision), (int Failures, long DueMs)> _attempts = [];

    protected override long IntervalMs => swarm.PollTimings.FollowMs;

    protected override bool WaitsFirst => true;

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        var sources = ListSources().ToLookup(source => source.Repository, source => source.Access);
        if (sources.Count == 0 || gate.Fetches.IsPaused) return;
        if (await swarm.GetViewAsync(stopping) is not { } view) return;
        var due = view.Models.OrderByDescending(model => model.AddedMs).SelectMany(model => model.Entry.ListCommits())
            .Where(entry => entry.ProofHash is null && sources.Contains(entry.Model))
            .Where(entry => _attempts.GetValueOrDefault((entry.ModelId, entry.Revision)).DueMs <= Clock.Now.MonotonicMs)
            .OrderBy(entry => _attempts.GetValueOrDefault((entry.ModelId, entry.Revision)).Failures).ToList();
        // One failure ends the round, because a mirror without Git would otherwise be asked for every model.
        foreach (var entry in due)
        {
            if (await TryAddAsync(entry, sources[entry.Model].First(), stopping)) continue;
            var failures = _attempts.GetValueOrDefault((entry.ModelId, entry.Revision)).Failures;
            _attempts[(entry.ModelId, entry.Revision)] =
                (failures + 1, Clock.Now.MonotonicMs + Backoff.Compute(IntervalMs / 2, failures, MaxRetryMs));
            return;
        }
    }

    private IEnumerable<(string Repository, HuggingFaceConnection Access)> ListSources()
    {
        foreach (var follower in rules.All.Where(follower => follower.Rule.Site is null))
            foreach (var repository in follower.State.Repositories.Values.Where(one => !one.IsGone))
                yield return (repository.Key, follower.Access with { Token = "" });
        foreach (var job in jobs.List())
            if (job is { IsFinished: true, FinalProofError: null, Stored: HubDownloadJob { Exit: 0 } })
                yield return (job.Stored.Model, job.Access with { Token = "" });
    }

    /// <summary>Returns false if this node's entry still lacks its proof.</summary>
    private async Task<bool> TryAddAsync(CatalogueEntry entry, HuggingFaceConnection access, CancellationToken stopping)
    {
        try
        {
            if (await proofs.AddAsync(entry, access, stopping) is not { Length: > 0 } note) return true;
            LogResult(entry.Model, note);
            var updated = (await swarm.GetViewAsync(stopping))?.Find(entry.ModelId)?.Entry;
            return updated?.FindCommit(entry.Model, entry.Revision)?.ProofHash is not null;
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            // The input is untrusted, and a missing proof is no reason to stop the daemon.
            LogResult(entry.Model, e.Message);
            return false;
        }
    }

    [LoggerMessage(2321, LogLevel.Information, "{Model}: {Result}")]
    private partial void LogResult(string model, string result);
}
