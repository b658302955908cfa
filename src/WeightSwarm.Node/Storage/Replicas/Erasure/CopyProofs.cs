using System.Collections.Concurrent;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Gossip.Admission;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Storage.Replicas.Erasure;

/// <summary>Asks other nodes for proofs of possession.</summary>
internal interface ICopyChallenger
{
    /// <summary>Whether a node proves in time that it holds a slice, and has not announced its release.</summary>
    Task<bool> ProvesSampleAsync(ReplicaKey copy, CancellationToken stopping);

    /// <summary>
    /// Whether a node has recently proved every piece of a slice; null if the proof is still running after
    /// <paramref name="wait"/>. It counts only together with a fresh sample.
    /// </summary>
    Task<bool?> ProvesEveryPieceAsync(ReplicaKey copy, TimeSpan wait, CancellationToken stopping);
}

/// <summary>
/// Collects fresh proofs that other nodes keep a slice. Gossip is not enough to erase one, because a node that has died
/// seems to be online for minutes. Any thread may call <see cref="Record"/>; the rest is for the replica loop.
/// </summary>
internal sealed class CopyProofs(ICopyChallenger challenger, SwarmHandle swarm, ReplicaWorkQueue queue, Clock clock)
{
    private const int HoldersPerRound = 3, MaxFailedRounds = 3, MaxBackoffPlans = 60, BatchSlices = 32;
    // Half of what a peer answers, which leaves the rest to audits and releases.
    private static readonly TokenBucketRate _roundRate = new(128, MilliPerSecond: 1_000);
    private static readonly TimeSpan _maxWait = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<ReplicaKey, (long AtMs, bool IsFull)> _proofs = new();
    private readonly Dictionary<(Hash256 Model, int Slice), Round> _rounds = [];
    private TokenBucket _budget;
    private long _noWaitUntilMs = long.MinValue, _pruneProofsAtMs = long.MinValue, _pruneRoundsAtMs = long.MinValue;

    /// <summary>One attempt to have a slice proved. <c>Number</c> counts from 1, and restarts after a proof.</summary>
    private sealed record Round(Task<bool> Result, int Number, long RetryAtMs)
    {
        public bool HasFailed => Result is { IsCompletedSuccessfully: true, Result: false };
    }

    private long NowMs => clock.Now.MonotonicMs;

    /// <summary>
    /// Records that a node has just proved a sample of a copy that it has not announced to release.
    /// <paramref name="isFull"/> says that it has also proved every piece.
    /// </summary>
    public void Record(ReplicaKey copy, bool isFull)
    {
        _proofs[copy] = (NowMs, isFull);
        if (NowMs < _pruneProofsAtMs) return;
        _pruneProofsAtMs = NowMs + swarm.Timings.ProofValidityMs;
        foreach (var old in _proofs.Where(proof => !IsFresh(proof.Value.AtMs))) _proofs.TryRemove(old);
    }

    /// <summary>
    /// Returns those of the slices of which two other nodes have proved a sample, or one every piece. Waits up to 3 s
    /// for new proofs; slower ones count in a later call.
    /// </summary>
    public async Task<SliceSet> ProveAsync(CatalogueEntry entry, SliceSet slices, CancellationToken stopping)
    {
        if (await swarm.GetViewAsync(stopping) is not { } view) return SliceSet.Empty;
        PruneRounds();
        var proved = FindProved(view, entry, slices);
        // Every erasure reloads the torrent, so a long one proceeds in batches.
        if (!_budget.Has(_roundRate, Math.Min(slices.Count - proved.Count, BatchSlices), NowMs)) return proved;
        var started = slices.Except(proved).Slices.Select(slice => TryStartRound(view, entry, slice, stopping))
            .OfType<Task<bool>>().ToList();
        if (started.Count == 0 || NowMs < _noWaitUntilMs) return FindProved(view, entry, slices);

        Task answered = Task.WhenAll(started);
        await answered.WaitAsync(_maxWait, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // A silent holder must not hold up the replica loop once for each of its models.
        if (!started.TrueForAll(round => round is { IsCompletedSuccessfully: true, Result: true }))
            _noWaitUntilMs = NowMs + swarm.Timings.ProofValidityMs;
        return proved.Union(FindProved(view, entry, slices));
    }

    /// <summary>Whether no online node keeps a slice, or its holders have repeatedly failed to prove it.</summary>
    public bool IsUnprovable(SwarmView view, CatalogueEntry entry, int slice) =>
        ListKeepers(view, entry, slice).Count == 0
        || _rounds.GetValueOrDefault((entry.ModelId, slice)) is { Number: > MaxFailedRounds }
            or { Number: MaxFailedRounds, HasFailed: true };

    /// <summary>Forgets the failed attempts for a slice that has left the trash.</summary>
    public void Forget(Hash256 model, int slice) => _rounds.Remove((model, slice));

    private void PruneRounds()
    {
        if (NowMs < _pruneRoundsAtMs) return;
        _pruneRoundsAtMs = NowMs + swarm.Timings.PlanMs;
        var oldestMs = NowMs - MaxBackoffPlans * swarm.Timings.PlanMs;
        foreach (var (key, _) in _rounds.Where(round => round.Value.RetryAtMs < oldestMs)) _rounds.Remove(key);
    }

    private static List<ReplicaKey> ListKeepers(SwarmView view, CatalogueEntry entry, int slice)
    {
        if (view.Find(entry.ModelId) is not { } model || !LocalCatalogueEntryStore.HaveSameSlices(model.Entry, entry))
            return [];
        return [.. view.GetOtherHolders(model, [slice], ReplicaAvailability.Staying)
            .Select(holder => new ReplicaKey(holder.Node, entry.ModelId, slice))];
    }

    private bool IsFresh(long provedAtMs) => NowMs - provedAtMs <= swarm.Timings.ProofValidityMs;

    private SliceSet FindProved(SwarmView view, CatalogueEntry entry, SliceSet slices) =>
        SliceSet.Create(slices.Slices.Where(slice => ListFresh(view, entry, slice) is [_, _, ..] or [(_, true)]));

    private List<(long AtMs, bool IsFull)> ListFresh(SwarmView view, CatalogueEntry entry, int slice)
    {
        List<(long, bool)> fresh = [];
        foreach (var copy in ListKeepers(view, entry, slice))
            if (_proofs.TryGetValue(copy, out var proof) && IsFresh(proof.AtMs))
                fresh.Add(proof);
        return fresh;
    }

    private Task<bool>? TryStartRound(SwarmView view, CatalogueEntry entry, int slice, CancellationToken stopping)
    {
        var last = _rounds.GetValueOrDefault((entry.ModelId, slice));
        if (last is { Result.IsCompleted: false }) return null;
        if (last is { HasFailed: true } && NowMs < last.RetryAtMs) return null;
        var keepers = ListKeepers(view, entry, slice);
        if (keepers.Count == 0 || !_budget.TryTake(_roundRate, 1, NowMs)) return null;

        var failures = last is { HasFailed: true } ? last.Number : 0;
        var asked = Enumerable.Range(failures * HoldersPerRound, HoldersPerRound)
            .Select(index => keepers[index % keepers.Count]).Distinct();
        var result = RunRoundAsync(asked, stopping);
        queue.Watch(result, needsPeers: true);
        var planMs = swarm.Timings.PlanMs;
        _rounds[(entry.ModelId, slice)] =
            new Round(result, failures + 1, NowMs + Backoff.Compute(planMs, failures, MaxBackoffPlans * planMs));
        return result;
    }

    /// <summary>Returns false if the holders failed. A full proof that is still running is no failure.</summary>
    private async Task<bool> RunRoundAsync(IEnumerable<ReplicaKey> copies, CancellationToken stopping)
    {
        var samples = copies.Select(async copy => (Copy: copy, IsProved: await SampleAsync(copy, stopping)));
        List<ReplicaKey> sampled = [];
        await foreach (var sample in Task.WhenEach(samples))
        {
            if (await sample is (var copy, true)) sampled.Add(copy);
            if (sampled.Count == 2) return true;
        }
        if (sampled is not [var only]) return false;

        // The round ends after this long, because a second holder may have woken up.
        var wait = TimeSpan.FromMilliseconds(MaxBackoffPlans * swarm.Timings.PlanMs);
        if (await challenger.ProvesEveryPieceAsync(only, wait, stopping) is not { } isProved) return true;
        if (!isProved) return false;
        if (_proofs.TryGetValue(only, out var proof) && IsFresh(proof.AtMs)) _proofs[only] = (proof.AtMs, true);
        else if (await challenger.ProvesSampleAsync(only, stopping)) Record(only, isFull: true);
        else return false;
        return true;
    }

    private async Task<bool> SampleAsync(ReplicaKey copy, CancellationToken stopping)
    {
        if (!await challenger.ProvesSampleAsync(copy, stopping)) return false;
        Record(copy, isFull: false);
        return true;
    }
}
