using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Import.Downloads;
using WeightSwarm.Import.Downloads.Hub;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Follow;

/// <summary>
/// Fetches the commit proofs that this node's entries lack, while a hub still has them. Asks the hub of a rule or job
/// that lists the repository, and for a model that this node holds, those of <see cref="ProofHubSelector"/>. The same
/// hubs are asked whether a commit is public.
/// </summary>
internal sealed partial class ProofRetryLoop(
    ChosenHubs chosen, DownloadJobManager jobs, MissingProofFetcher proofs, WorkPauseGate gate, SwarmHandle swarm,
    ProofHubSelector hubs, PublicCommitRecorder publicCommits, CatalogueService catalogue, Clock clock,
    ILogger<ProofRetryLoop> log) : PeriodicLoop(clock)
{
    private const long MaxRetryMs = 7 * 86_400_000L;

    // For each hub and round. They spare its rate limit, and a mirror without Git is not asked for every model.
    private const int MaxFetches = 50, MaxFailures = 5;

    private readonly Dictionary<(Hash256 Model, string Revision), (int Count, long DueMs)> _attempts = [];

    protected override long IntervalMs => swarm.PollTimings.FollowMs;

    protected override bool WaitsFirst => true;

    protected override Task WaitAsync(CancellationToken stopping) => hubs.Adopted.WaitAsync(base.WaitAsync(stopping));

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        if (await swarm.GetSnapshotAsync(stopping) is not { View: { } view } snapshot) return;
        var sources = chosen.ListByModel();
        if (sources.Count == 0 && !hubs.IsEnabled) return;
        // These jobs fetch their own proofs, or failed permanently, for example because git is not installed.
        var leftToJobs = jobs.List()
            .Where(job => !job.IsFinished || job.Source is HubDownloadSource { FinalProofError.IsFinal: true })
            .Select(job => (job.Stored.Model, job.Stored.Revision)).ToHashSet();
        var asked = new Dictionary<string, (int Fetches, int Failures)>();
        foreach (var commit in ListDue(view))
        {
            if (gate.Fetches.IsPaused || swarm.Network != snapshot.Network) return;
            var candidates = sources[commit.Model].Take(1).ToList();
            if (snapshot.Held.ContainsKey(commit.ModelId) && !leftToJobs.Contains((commit.Model, commit.Revision)))
                candidates.AddRange(hubs.List(commit, view.Policy));
            var usable = candidates.DistinctBy(access => access.Hub).Where(MayAsk)
                .Where(access => commit.ProofHash is null || publicCommits.ShouldAsk(commit, access)).ToList();
            if (usable.Count == 0) continue;
            Postpone(commit);
            if (!await catalogue.IsAuthorAsync(commit, stopping)) continue;
            foreach (var access in usable)
            {
                var isProved = await TryAddAsync(commit, access, stopping);
                var (fetches, failures) = asked.GetValueOrDefault(access.Hub);
                asked[access.Hub] = (fetches + 1, isProved ? failures : failures + 1);
                if (isProved) break;
            }
        }

        bool MayAsk(HubConnection access) =>
            asked.GetValueOrDefault(access.Hub) is { Fetches: < MaxFetches, Failures: < MaxFailures };
    }

    /// <summary>
    /// Lists the commits that are due: the least tried first, then the unproved and newest publications.
    /// </summary>
    private List<ModelCommit> ListDue(SwarmView view) =>
    [
        .. view.Models.OrderByDescending(model => model.AddedMs).SelectMany(model => model.Entry.ListCommits())
            .Where(commit => commit.ProofHash is null || !commit.IsKnownPublic())
            .Where(commit => GitCommitProofVerifier.GetCommitId(commit.Revision) is not null)
            .Where(commit => GetAttempts(commit).DueMs <= Clock.Now.MonotonicMs)
            .OrderBy(commit => (GetAttempts(commit).Count, commit.IsHistory, commit.ProofHash is not null)),
    ];

    private (int Count, long DueMs) GetAttempts(ModelCommit commit) =>
        _attempts.GetValueOrDefault((commit.ModelId, commit.Revision));

    private void Postpone(ModelCommit commit)
    {
        var count = GetAttempts(commit).Count;
        _attempts[(commit.ModelId, commit.Revision)] =
            (count + 1, Clock.Now.MonotonicMs + Backoff.Compute(IntervalMs / 2, count, MaxRetryMs));
    }

    /// <summary>Returns false if this node's entry still lacks its proof, or the hub fails.</summary>
    private async Task<bool> TryAddAsync(ModelCommit commit, HubConnection access, CancellationToken stopping)
    {
        try
        {
            if (await proofs.AddAsync(commit, access, stopping) is { Length: > 0 } note)
            {
                LogResult(commit.Model, note);
                var updated = (await swarm.GetViewAsync(stopping))?.Find(commit.ModelId)?.Entry;
                if (updated?.FindCommit(commit.Model, commit.Revision)?.ProofHash is null) return false;
            }
            if (publicCommits.ShouldAsk(commit, access)) await publicCommits.RecordAsync(commit, access, stopping);
            return true;
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            // The input is untrusted, and a missing proof is no reason to stop the daemon.
            LogResult(commit.Model, e.Message);
            return false;
        }
    }

    [LoggerMessage(2321, LogLevel.Information, "{Model}: {Result}")]
    private partial void LogResult(string model, string result);
}
