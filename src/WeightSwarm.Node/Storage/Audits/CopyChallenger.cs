using System.Collections.Concurrent;
using System.Security.Cryptography;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Erasure;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Node.Storage.Audits;

/// <summary>
/// Has other nodes prove their copies before this node gives up its own: a sample, or every piece. A full proof reads
/// the slice, so it runs in the background, one slice per holder at a time, and is remembered. Thread-safe.
/// </summary>
internal sealed partial class CopyChallenger(
    PeerChallenger challenger, MerkleLeafMapCache layouts, SwarmHandle swarm, Clock clock, ILogger<CopyChallenger> log)
    : ICopyChallenger
{
    private const int MaxUnanswered = 3;

    private readonly Lock _lock = new();
    private readonly Dictionary<ReplicaKey, FullProof> _proofs = [];
    private readonly ConcurrentDictionary<NodeId, AsyncLock> _turns = new();
    private long _pruneAtMs = long.MinValue;

    private long NowMs => clock.Now.MonotonicMs;

    // A release whose proof came too late must still find it after its backoff. A day in production.
    private long ValidityMs => 4 * swarm.Timings.ReleaseBackoffMs;

    public async Task<bool> ProvesSampleAsync(ReplicaKey copy, CancellationToken stopping)
    {
        var challenge = new PossessionChallenge(CreateNonce(), copy.Model, copy.Slice, Leaves: 1);
        return await SendAsync(copy, challenge, stopping) is { Outcome: StorageChallengeOutcome.Proven, TicketMs: 0 };
    }

    public async Task<bool?> ProvesEveryPieceAsync(ReplicaKey copy, TimeSpan wait, CancellationToken stopping)
    {
        var result = StartFullProof(copy, NowMs + (long)wait.TotalMilliseconds, stopping).Result;
        await ((Task)result).WaitAsync(wait, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return result.IsCompleted ? await result : null;
    }

    private FullProof StartFullProof(ReplicaKey copy, long awaitedMs, CancellationToken stopping)
    {
        lock (_lock)
        {
            if (NowMs >= _pruneAtMs)
            {
                _pruneAtMs = NowMs + swarm.Timings.ReleaseWaitMs;
                foreach (var (key, _) in _proofs.Where(each => HasLapsed(each.Value))) _proofs.Remove(key);
            }
            if (_proofs.TryGetValue(copy, out var proof) && !HasLapsed(proof)) proof.AwaitedUntilMs = awaitedMs;
            else
            {
                _proofs[copy] = proof = new FullProof { AwaitedUntilMs = awaitedMs };
                proof.Result = Task.Run(() => RunAsync(copy, proof, stopping), stopping);
            }
            return proof;
        }
    }

    private bool HasLapsed(FullProof proof) =>
        proof.Result.IsCompleted && (proof.ProvedMs is not { } provedMs || NowMs - provedMs > ValidityMs);

    private async Task<bool> RunAsync(ReplicaKey copy, FullProof proof, CancellationToken stopping)
    {
        using var turn = await _turns.GetOrAdd(copy.Holder, _ => new AsyncLock()).EnterAsync(stopping);
        var isAbandoned = NowMs - proof.AwaitedUntilMs > ValidityMs;
        if (isAbandoned || await layouts.GetAsync(copy.Model, stopping) is not { } layout) return false;
        var coverage = new PieceCoverage(layout, copy.Model, copy.Slice);
        // Callers also need a fresh sample, which covers the only piece.
        if (coverage.PiecesLeft == 1) return true;

        var unanswered = 0;
        while (coverage.FindNext(CreateNonce) is { } challenge)
        {
            var verdict = await SendAsync(copy, challenge, stopping);
            if (verdict.Outcome == StorageChallengeOutcome.Proven)
            {
                coverage.OnProved(challenge);
                unanswered = 0;
            }
            else if (verdict.Outcome != StorageChallengeOutcome.Offline || ++unanswered == MaxUnanswered)
            {
                LogNotProved(copy.Holder.ShortId, copy.Slice, copy.Model, verdict.Outcome, verdict.Fault);
                return false;
            }
        }
        proof.ProvedMs = NowMs;
        return true;
    }

    private async Task<ChallengeVerdict> SendAsync(
        ReplicaKey copy, PossessionChallenge challenge, CancellationToken stopping)
    {
        var timeout = TimeSpan.FromMilliseconds(swarm.Timings.ProofValidityMs);
        return (await challenger.ChallengeAsync(copy.Holder, challenge, timeout, stopping)).Verdict;
    }

    private static Nonce CreateNonce() => new(BitConverter.ToUInt128(RandomNumberGenerator.GetBytes(Nonce.Size)));

    [LoggerMessage(3011, LogLevel.Information,
        "{Holder} did not prove every piece of slice {Slice} of {Model} ({Outcome}) {Fault}")]
    private partial void LogNotProved(
        string holder, int slice, Hash256 model, StorageChallengeOutcome outcome, string fault);

    /// <summary>A running or finished proof of every piece. Times are monotonic.</summary>
    private sealed class FullProof
    {
        public Task<bool> Result { get; set; } = Task.FromResult(false);

        public long AwaitedUntilMs { get; set; }

        public long? ProvedMs { get; set; }
    }
}
